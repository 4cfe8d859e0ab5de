package io.lumeo.benchmarks.overload;

import java.util.List;

/// A pattern of writes to a volume of its own.
public enum WriteWorkload {
  STREAM("1 MiB writes at depth 32", 2048, "--rw=write --bs=1m --iodepth=32"),
  FLUSHED("flushed 4 KiB writes", 256, "--rw=randwrite --bs=4k --fsync=1"),
  RANDOM("4 KiB random writes at depth 32", 1024, "--rw=randwrite --bs=4k --iodepth=32");

  private final String title;
  private final long volumeBytes;
  private final String options;

  WriteWorkload(String title, long volumeMebibytes, String options) {
    this.title = title;
    this.volumeBytes = volumeMebibytes << 20;
    this.options = options;
  }

  String title() {
    return title;
  }

  long volumeBytes() {
    return volumeBytes;
  }

  List<String> fioOptions() {
    return List.of(options.split(" ", -1));
  }
}
