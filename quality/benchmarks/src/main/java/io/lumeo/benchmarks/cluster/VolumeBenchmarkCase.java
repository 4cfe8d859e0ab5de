package io.lumeo.benchmarks.cluster;

import io.lumeo.benchmarks.measurement.BenchmarkCase;

/// The volume measurements, in execution order. High queue depths come first, because they warm up
/// a JVM sooner. The cases from `START` on use a new cluster; the last ones kill nodes, which are
/// not restarted.
enum VolumeBenchmarkCase implements BenchmarkCase {
  FIRST_GIB("first GiB after a start, beside a warm peer", Kind.ONCE, "%,.0f MiB/s"),
  STREAM_WRITE("512 MiB streamed and flushed", Kind.THROUGHPUT, "%,.0f MiB/s"),
  STREAM_READ("512 MiB read as a stream", Kind.THROUGHPUT, "%,.0f MiB/s"),
  STREAM_OVERWRITE("512 MiB overwritten and flushed", Kind.THROUGHPUT, "%,.0f MiB/s"),
  READ_16("4 KiB random read, depth 16", Kind.RATE, "%,.0f/s"),
  READ_1("4 KiB random read, depth 1", Kind.RATE, "%,.0f/s"),
  WRITE_16("4 KiB random write, no flush, depth 16", Kind.RATE, "%,.0f/s"),
  WRITE_1("4 KiB random write, no flush, depth 1", Kind.RATE, "%,.0f/s"),
  FLUSHED_16("4 KiB random write, each flushed, depth 16", Kind.RATE, "%,.0f/s"),
  FLUSHED_1("4 KiB random write, each flushed, depth 1", Kind.RATE, "%,.0f/s"),
  AFTER_SNAPSHOT_16(
      "4 KiB random write, each flushed, depth 16, just after a snapshot", Kind.RATE, "%,.0f/s"),
  AFTER_SNAPSHOT_1(
      "4 KiB random write, each flushed, depth 1, just after a snapshot", Kind.RATE, "%,.0f/s"),
  DISK_BYTES_FIRST_WRITE("written to disk per GiB streamed, first write", Kind.ONCE, "%,.2f GiB"),
  DISK_BYTES_OVERWRITE("written to disk per GiB streamed, overwrite", Kind.ONCE, "%,.2f GiB"),
  MEMORY_OF_DATANODE("memory of a datanode", Kind.ONCE, "%,.0f MiB"),
  MEMORY_OF_MASTER("memory of a master", Kind.ONCE, "%,.0f MiB"),
  MEMORY_OF_ALL("memory of all nodes", Kind.ONCE, "%,.0f MiB"),
  START("start of a new cluster", Kind.ONCE, "%,.1f s"),
  SNAPSHOT("snapshot of a full volume", Kind.TIME, "%,.1f ms"),
  CLONE("clone of a full volume", Kind.TIME, "%,.1f ms"),
  REPAIR("1 GiB whole again after a datanode is killed", Kind.ONCE, "%,.1f s"),
  REPAIR_AFTER_DETECTION("1 GiB whole again, without the detection", Kind.ONCE, "%,.1f s"),
  LEADER_KILLED("longest pause, leader killed, overwriting", Kind.ONCE, "%,.0f ms"),
  LEADER_KILLED_GROWING(
      "longest pause, leader killed, entering new extents", Kind.ONCE, "%,.0f ms"),
  DATANODE_KILLED("longest pause, datanode killed", Kind.ONCE, "%,.0f ms");

  private final String title;
  private final Kind kind;
  private final String format;

  VolumeBenchmarkCase(String title, Kind kind, String format) {
    this.title = title;
    this.kind = kind;
    this.format = format;
  }

  @Override
  public String title() {
    return title;
  }

  @Override
  public Kind kind() {
    return kind;
  }

  @Override
  public String text(double value) {
    return format.formatted(value);
  }
}
