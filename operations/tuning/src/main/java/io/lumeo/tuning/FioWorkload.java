package io.lumeo.tuning;

/// The benchmark workloads. Their names appear in results and documents.
enum FioWorkload {
  /// 4 KiB writes all over a thin volume that has nothing yet: each new chunk is provisioned.
  FIRST_WRITE_RANDOM("first-write-random", "randwrite", 4096, 16),
  /// 256 KiB writes through an empty volume from its beginning to its end.
  FIRST_WRITE_SEQUENTIAL("first-write-sequential", "write", 256 << 10, 4),
  /// Random 4 KiB overwrites of existing data.
  OVERWRITE_RANDOM("overwrite-random", "randwrite", 4096, 16),
  /// Random overwrites right after a snapshot, which trigger copy-on-write.
  WRITE_AFTER_SNAPSHOT("write-after-snapshot", "randwrite", 4096, 16),
  /// Rewrites of the same blocks, which need no further copy-on-write.
  WRITE_AGAIN("write-again", "randwrite", 4096, 16),
  WRITE_SEQUENTIAL("write-sequential", "write", 256 << 10, 4),
  READ_RANDOM("read-random", "randread", 4096, 16),
  READ_SEQUENTIAL("read-sequential", "read", 256 << 10, 4);

  private final String label;
  private final String pattern;
  private final int blockBytes;
  private final int depth;

  FioWorkload(String label, String pattern, int blockBytes, int depth) {
    this.label = label;
    this.pattern = pattern;
    this.blockBytes = blockBytes;
    this.depth = depth;
  }

  String label() {
    return label;
  }

  /// The value of fio's `--rw` option.
  String pattern() {
    return pattern;
  }

  int blockBytes() {
    return blockBytes;
  }

  /// The queue depth.
  int depth() {
    return depth;
  }

  boolean writes() {
    return pattern.endsWith("write");
  }
}
