package io.lumeo.copies;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Cancelled;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.content.ReadAhead;
import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import java.util.Arrays;
import java.util.List;

/// Transfers a delta to a copy in batches. After an interruption, checksums show how much has
/// arrived. [SnapshotCopyVerifier] checks the result.
///
/// @param snapshot the UUID of the snapshot on `source`
/// @param copy the UUID of the copy on `target`
/// @param targetSpace checks free space
record DeltaTransfer(
    StorageSystem source,
    String snapshot,
    StorageSystem target,
    String copy,
    TargetSpaceChecker targetSpace,
    ProgressMonitor progress) {
  /// The precision with which an interrupted transfer is resumed.
  private static final long RESUME_BYTES = VolumeRangeChannel.MAX_IO_BYTES;

  /// Transfers the missing batches and reports progress.
  ///
  /// @param resuming whether an earlier attempt may have transferred some batches
  /// @return bytes transferred
  long transfer(SnapshotDelta delta, boolean resuming) throws StorageException {
    for (var batch : VolumeRange.batches(delta.emptied())) {
      try (var to = target.data().open(copy, batch, true)) {
        to.zero();
      }
    }
    long transferred = 0;
    long done = 0;
    boolean alreadyCopied = resuming;
    for (var batch : VolumeRange.batches(delta.written())) {
      long sizeBytes = VolumeRange.totalBytes(batch);
      long arrivedBytes = alreadyCopied ? arrivedBytes(batch) : 0;
      // Data goes in order, so after the first missing byte no checksum needs to be read.
      alreadyCopied = arrivedBytes == sizeBytes;
      if (!alreadyCopied) {
        var missing = VolumeRange.slice(batch, arrivedBytes, sizeBytes);
        try (var from = source.data().open(snapshot, missing, false);
            var to = target.data().open(copy, missing, true)) {
          targetSpace.checkNow(missing);
          transfer(from, to, done + arrivedBytes, delta.bytes());
        }
        transferred += sizeBytes - arrivedBytes;
      }
      done += sizeBytes;
    }
    progress.report("copy", done, delta.bytes());
    return transferred;
  }

  /// Finds how much of the start of a batch is equal on both sides, by bisection. That reads the
  /// batch at most twice, and lets a link that often breaks make progress.
  private long arrivedBytes(List<VolumeRange> batch) throws StorageException {
    long different = VolumeRange.totalBytes(batch);
    if (isEqual(batch)) {
      return different;
    }
    long equal = 0;
    while (different - equal >= 2 * RESUME_BYTES) {
      long middle = equal + (different - equal) / 2 / RESUME_BYTES * RESUME_BYTES;
      if (isEqual(VolumeRange.slice(batch, equal, middle))) {
        equal = middle;
      } else {
        different = middle;
      }
    }
    return equal;
  }

  private boolean isEqual(List<VolumeRange> ranges) throws StorageException {
    try (var from = source.data().open(snapshot, ranges, false);
        var to = target.data().open(copy, ranges, true)) {
      return Arrays.equals(from.digest(), to.digest());
    }
  }

  /// Reads the next buffer while the current one is written.
  private void transfer(VolumeRangeChannel from, VolumeRangeChannel to, long before, long total)
      throws StorageException {

    try (var buffers = ReadAhead.of(from)) {
      for (long at = 0; buffers.hasNext(); ) {
        progress.report("copy", before + at, total);
        if (progress.isCancelled()) {
          throw new Cancelled(
              "the copy was cancelled after %s of %s; the next attempt resumes it"
                  .formatted(HumanFormat.bytes(before + at), HumanFormat.bytes(total)));
        }
        var buffer = buffers.next();
        int lengthBytes = buffer.remaining();
        to.write(at, buffer);
        at += lengthBytes;
      }
    }
  }
}
