package io.lumeo.copies;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.Cancelled;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.content.Delta;
import io.lumeo.storage.content.Extent;
import io.lumeo.storage.content.VolumeParts;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/// Transfers a delta to a copy in batches. After an interruption, checksums show which batches have
/// arrived. [CopyVerifier] checks the result.
///
/// @param snapshot the UUID of the snapshot on `source`
/// @param copy the UUID of the copy on `target`
/// @param room checks free space
record Transfer(
    StorageSystem source,
    String snapshot,
    StorageSystem target,
    String copy,
    TargetSpace room,
    ProgressMonitor progress) {
  /// The largest batch: the unit of verification and retransmission.
  static final long BATCH_BYTES = 1L << 30;

  /// The maximum number of extents per batch, which a host maps as one temporary device.
  static final int BATCH_EXTENTS = 2048;

  /// Transfers the missing batches and reports progress.
  ///
  /// @param resumes whether an earlier attempt may have transferred some batches
  /// @return bytes transferred
  long transfer(Delta delta, boolean resumes) throws StorageFailure {
    for (var batch : batches(delta.emptied())) {
      try (var to = target.open(copy, batch, true)) {
        to.empty();
      }
    }
    long carried = 0;
    long done = 0;
    boolean mayBeThere = resumes;
    for (var batch : batches(delta.written())) {
      try (var from = source.open(snapshot, batch, false);
          var to = target.open(copy, batch, true)) {
        // Batches go in order, so after the first missing one no checksum needs to be read.
        mayBeThere = mayBeThere && Arrays.equals(from.digest(), to.digest());
        if (!mayBeThere) {
          room.checkNow(batch);
          transfer(from, to, done, delta.bytes());
          carried += from.sizeBytes();
        }
        done += from.sizeBytes();
      }
    }
    progress.report("copy", done, delta.bytes());
    return carried;
  }

  /// Reads the next buffer while the current one is written.
  private void transfer(VolumeParts from, VolumeParts to, long before, long total)
      throws StorageFailure {

    try (var reader = Executors.newSingleThreadExecutor(Thread.ofVirtual().factory())) {
      var next = reader.submit(() -> read(from, 0));
      for (long at = 0; at < from.sizeBytes(); ) {
        progress.report("copy", before + at, total);
        if (progress.isCancelled()) {
          throw new Cancelled(
              ("the copy was cancelled after %s of %s; the next attempt resumes from the"
                  + " last complete batch of up to %s")
                  .formatted(
                      HumanFormat.bytes(before + at), HumanFormat.bytes(total), HumanFormat.bytes(BATCH_BYTES)));
        }
        var piece = await(next);
        long behind = at + piece.remaining();
        if (behind < from.sizeBytes()) {
          next = reader.submit(() -> read(from, behind));
        }

        to.write(at, piece);
        at = behind;
      }
    }
  }

  private static ByteBuffer read(VolumeParts from, long at) throws StorageFailure {
    return from.read(at, (int) Math.min(VolumeParts.MOST_BYTES, from.sizeBytes() - at));
  }

  static <T> T await(Future<T> result) throws StorageFailure {
    try {
      return result.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof StorageFailure failure) {
        throw failure;
      }
      throw new IllegalStateException(e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new Cancelled("the copy was interrupted; the next attempt resumes it");
    }
  }

  /// Batches the extents.
  static List<List<Extent>> batches(List<Extent> extents) {
    var batches = new ArrayList<List<Extent>>();
    var batch = new ArrayList<Extent>();
    long room = BATCH_BYTES;
    for (var extent : extents) {
      for (long at = extent.offset(); at < extent.end(); ) {
        var part = new Extent(at, Math.min(room, extent.end() - at));
        batch.add(part);
        room -= part.lengthBytes();
        at = part.end();
        if (room == 0 || batch.size() == BATCH_EXTENTS) {
          batches.add(List.copyOf(batch));
          batch.clear();
          room = BATCH_BYTES;
        }
      }
    }
    if (!batch.isEmpty()) {
      batches.add(List.copyOf(batch));
    }
    return batches;
  }
}
