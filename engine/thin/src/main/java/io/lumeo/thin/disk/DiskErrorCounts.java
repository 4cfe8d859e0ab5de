package io.lumeo.thin.disk;

/// The failed operations on a pool's data and metadata since the counts were last cleared.
///
/// @param last the message of the latest; empty if there is none
public record DiskErrorCounts(long reads, long writes, long flushes, String last) {
  public static final DiskErrorCounts NONE = new DiskErrorCounts(0, 0, 0, "");

  enum Operation {
    READ,
    WRITE,
    FLUSH
  }

  DiskErrorCounts plus(Operation operation, String message) {
    return switch (operation) {
      case READ -> new DiskErrorCounts(reads + 1, writes, flushes, message);
      case WRITE -> new DiskErrorCounts(reads, writes + 1, flushes, message);
      case FLUSH -> new DiskErrorCounts(reads, writes, flushes + 1, message);
    };
  }
}
