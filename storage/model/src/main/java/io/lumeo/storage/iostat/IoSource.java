package io.lumeo.storage.iostat;

import io.lumeo.block.stats.IoCounters;

/// The counters of one volume, pool, disk or job, from one place.
///
/// @param uuid that of the volume; for the other kinds that of the pool
/// @param name the name of a disk, or the type of a job, such as `backup`; otherwise empty
/// @param detail the node that counts, or the subject of a job; may be empty
public record IoSource(Kind kind, String uuid, String name, String detail, IoCounters counters) {

  /// What is counted, in the order of a report.
  public enum Kind {
    POOL,
    VOLUME,
    DISK,
    JOB
  }

  /// Returns the counters of a volume that only one place counts.
  public static IoSource ofVolume(String uuid, IoCounters counters) {
    return new IoSource(Kind.VOLUME, uuid, "", "", counters);
  }
}
