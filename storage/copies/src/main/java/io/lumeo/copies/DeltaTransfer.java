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

/// Transfers a delta to a copy in batches. After an interruption, checksums show which batches have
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
      try (var from = source.data().open(snapshot, batch, false);
          var to = target.data().open(copy, batch, true)) {
        // Batches go in order, so after the first missing one no checksum needs to be read.
        alreadyCopied = alreadyCopied && Arrays.equals(from.digest(), to.digest());
        if (!alreadyCopied) {
          targetSpace.checkNow(batch);
          transfer(from, to, done, delta.bytes());
          transferred += from.sizeBytes();
        }
        done += from.sizeBytes();
      }
    }
    progress.report("copy", done, delta.bytes());
    return transferred;
  }

  /// Reads the next buffer while the current one is written.
  private void transfer(VolumeRangeChannel from, VolumeRangeChannel to, long before, long total)
      throws StorageException {

    try (var buffers = ReadAhead.of(from)) {
      for (long at = 0; buffers.hasNext(); ) {
        progress.report("copy", before + at, total);
        if (progress.isCancelled()) {
          throw new Cancelled(
              ("the copy was cancelled after %s of %s; the next attempt resumes from the"
                      + " last complete batch (data is sent in batches of up to %s)")
                  .formatted(
                      HumanFormat.bytes(before + at),
                      HumanFormat.bytes(total),
                      HumanFormat.bytes(VolumeRange.BATCH_BYTES)));
        }
        var buffer = buffers.next();
        int lengthBytes = buffer.remaining();
        to.write(at, buffer);
        at += lengthBytes;
      }
    }
  }
}
