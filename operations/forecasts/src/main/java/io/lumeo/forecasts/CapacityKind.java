package io.lumeo.forecasts;

/// The kinds of capacity that can run out.
public enum CapacityKind {
  /// Pool data at its current size. With auto-extend, this is the deadline for the next extension.
  DATA(SeriesMetric.DATA_USED),
  /// The pool's data after every extension that the group's free space, the cap and the reserve
  /// allow.
  DATA_WITH_GROUP(SeriesMetric.DATA_USED),
  METADATA(SeriesMetric.METADATA_USED),
  FILE_SYSTEM(SeriesMetric.FILE_SYSTEM_USED),
  /// A classic snapshot's store: the snapshot is lost then.
  SNAPSHOT_STORE(SeriesMetric.DATA_USED);

  private final SeriesMetric used;

  CapacityKind(SeriesMetric used) {
    this.used = used;
  }

  /// The series that measures its usage.
  public SeriesMetric used() {
    return used;
  }
}
