package io.lumeo.forecasts;

/// The kinds of capacity that can run out.
public enum Full {
  /// Pool data at its current size. With auto-extend, this is the deadline for the next extension.
  DATA(Measure.DATA_USED),
  /// The pool's data after every extension that the group's free space, the cap and the reserve
  /// allow.
  DATA_WITH_GROUP(Measure.DATA_USED),
  METADATA(Measure.METADATA_USED),
  FILE_SYSTEM(Measure.FILE_SYSTEM_USED),
  /// A classic snapshot's store: the snapshot is lost then.
  SNAPSHOT_STORE(Measure.DATA_USED);

  private final Measure used;

  Full(Measure used) {
    this.used = used;
  }

  /// The series that measures its usage.
  public Measure used() {
    return used;
  }
}
