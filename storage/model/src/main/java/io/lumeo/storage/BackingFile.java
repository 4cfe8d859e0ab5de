package io.lumeo.storage;

import io.lumeo.common.text.HumanFormat;

/// A file that stores a pool's data or metadata, and the disk (the host's file system) that it is
/// on.
///
/// @param disk identifies the disk on its host; files with the same value share their free space
/// @param allocatedBytes the disk space that the file occupies; less than its size if it is sparse
/// @param maximumBytes the size up to which the pool extends the file by itself, or 0
/// @param copyOnWrite whether Btrfs needs new space for each overwrite
public record BackingFile(
    String path,
    String disk,
    long diskSizeBytes,
    long diskFreeBytes,
    long allocatedBytes,
    long maximumBytes,
    boolean copyOnWrite) {
  /// The space that the file really offers, counting its disk and automatic extension.
  ///
  /// @param file the file's size, and how much of it the pool uses
  public SpaceUsage capacity(SpaceUsage file) {
    return new SpaceUsage(Math.min(wantedBytes(file), diskLimitBytes(file)), file.usedBytes());
  }

  /// The most that the disk lets the pool store in this file, however far it is extended.
  ///
  /// Allocated but unused parts of the file count only if the disk can fill all holes, because the
  /// next write may go to either.
  public long diskLimitBytes(SpaceUsage file) {
    long withAllocated =
        Math.clamp(allocatedBytes, file.usedBytes(), file.sizeBytes()) + diskFreeBytes;
    return withAllocated >= file.sizeBytes() ? withAllocated : file.usedBytes() + diskFreeBytes;
  }

  /// Whether the disk will be full before the file is.
  public boolean isLimitedByDisk(SpaceUsage file) {
    return diskLimitBytes(file) < wantedBytes(file);
  }

  /// Says how much space the disk has left.
  public String describeDisk() {
    return "the disk that holds %s has only %s free"
        .formatted(path, HumanFormat.bytes(diskFreeBytes));
  }

  /// Whether overwrites need free space, even if the file is preallocated.
  public boolean needsSpaceToOverwrite() {
    return copyOnWrite;
  }

  /// How full the disk is, 0 to 1. Free space is compared with the file's size if that is smaller
  /// than the disk's: 5 % of a large disk is plenty for a small pool.
  double diskUsedRatio(SpaceUsage file) {
    long scaleBytes = Math.max(1, Math.min(diskSizeBytes, file.sizeBytes()));
    return Math.max(0, 1 - (double) diskFreeBytes / scaleBytes);
  }

  private long wantedBytes(SpaceUsage file) {
    return Math.max(file.sizeBytes(), maximumBytes);
  }
}
