package io.lumeo.forecasts;

/// The metric that a series holds. Names are stored, so they must not change.
public enum SeriesMetric {
  /// Used data: a pool's blocks, a volume group's allocated extents, a thin volume's mapped bytes,
  /// a classic snapshot's store.
  DATA_USED(Unit.BYTES),
  DATA_SIZE(Unit.BYTES),
  METADATA_USED(Unit.BYTES),
  METADATA_SIZE(Unit.BYTES),
  FILE_SYSTEM_USED(Unit.BYTES),
  FILE_SYSTEM_SIZE(Unit.BYTES),
  READ_RATE(Unit.BYTES_PER_SECOND),
  WRITE_RATE(Unit.BYTES_PER_SECOND),
  READ_IOPS(Unit.PER_SECOND),
  WRITE_IOPS(Unit.PER_SECOND),
  READ_LATENCY(Unit.SECONDS),
  WRITE_LATENCY(Unit.SECONDS),
  /// The mean number of requests in flight.
  QUEUE_DEPTH(Unit.COUNT),
  FLUSH_LATENCY(Unit.SECONDS),
  /// How long a request has been hanging. It has values only while one does.
  STALL_TIME(Unit.SECONDS),
  /// The mean latency of a pool's slowest disk.
  DISK_LATENCY(Unit.SECONDS);

  /// The unit of a metric.
  public enum Unit {
    BYTES,
    BYTES_PER_SECOND,
    PER_SECOND,
    SECONDS,
    COUNT
  }

  private final Unit unit;

  SeriesMetric(Unit unit) {
    this.unit = unit;
  }

  public Unit unit() {
    return unit;
  }

  /// Whether it measures I/O, as opposed to space.
  boolean isIo() {
    return unit != Unit.BYTES;
  }
}
