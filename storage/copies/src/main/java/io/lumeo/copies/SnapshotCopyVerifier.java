package io.lumeo.copies;

import static io.lumeo.storage.content.VolumeRange.subtract;
import static io.lumeo.storage.content.VolumeRange.union;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.Sha256;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.content.VolumeDamage;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.VolumeTags;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;

/// Compares copies with their source snapshots by checksums that each system computes itself.
///
/// A range is skipped only if block mappings show it equal: it is a hole on both sides, or both
/// sides still share it with a pair that is known to be equal. A copy may be larger than its
/// source, as some systems round sizes up; the excess must read as zeroes.
record SnapshotCopyVerifier(
    StorageSystem source, StorageSystem target, VerificationDepth depth, ProgressMonitor progress) {

  /// Whether a copy equals its source.
  ///
  /// @param equal a pair of the same volume that is known to be equal; without one, all data is
  ///   read
  boolean matches(SnapshotCopyPair pair, Optional<SnapshotCopyPair> equal) throws StorageException {
    try {
      return matches(pair, equal, List.of());
    } catch (StorageException.CommandFailed failure) {
      // A pool fails the read of a copy that does not match its checksums, and records the damage.
      var copy = target.basicInventory().volume(pair.copy().uuid());
      if (copy.map(VolumeDamage::rangesOf).orElse(List.of()).isEmpty()) {
        throw failure;
      }
      return false;
    }
  }

  /// @param unmodified further ranges that are known to be equal
  private boolean matches(
      SnapshotCopyPair pair, Optional<SnapshotCopyPair> base, List<VolumeRange> unmodified)
      throws StorageException {
    var snapshot = pair.snapshot();
    var copy = pair.copy();
    if (!sizesMatch(pair)) {
      return false;
    }
    int sectorBytes = target.data().sectorBytes(copy.pool());
    var onSource =
        source
            .data()
            .delta(snapshot.uuid(), base.map(it -> it.snapshot().uuid()).orElse(null))
            .alignedTo(sectorBytes, snapshot.sizeBytes());
    var onTarget = changesOf(copy, base).alignedTo(sectorBytes, copy.sizeBytes());

    // Where only the copy has changed, as in the rest of a larger block, it must equal its base.
    var onlyOnTarget =
        subtract(
            union(onTarget.written(), onTarget.emptied()),
            union(onSource.written(), onSource.emptied()));
    var asBase =
        VolumeRange.normalize(onlyOnTarget, base.map(it -> it.copy().sizeBytes()).orElse(0L));
    var zeroes =
        subtract(union(onSource.emptied(), subtract(onlyOnTarget, asBase)), onTarget.emptied());
    return checksumsMatch(source, snapshot, copy, subtract(onSource.written(), unmodified))
        && (base.isEmpty() || checksumsMatch(target, base.get().copy(), copy, asBase))
        && ZeroRangeVerifier.readsAsZeroes(target, copy.uuid(), subtract(zeroes, unmodified));
  }

  /// A copy may be rounded up by less than one allocation unit of its pool or volume group.
  private boolean sizesMatch(SnapshotCopyPair pair) throws StorageException {
    long excessBytes = pair.copy().sizeBytes() - pair.snapshot().sizeBytes();
    if (excessBytes <= 0) {
      return excessBytes == 0;
    }
    var onTarget = target.basicInventory();
    var pool = onTarget.pool(pair.copy().pool());
    return Stream.concat(pool.stream(), pool.map(Pool::parent).flatMap(onTarget::pool).stream())
        .anyMatch(level -> excessBytes < level.unitBytes());
  }

  private SnapshotDelta changesOf(Volume copy, Optional<SnapshotCopyPair> base)
      throws StorageException {
    try {
      return target.data().delta(copy.uuid(), base.map(it -> it.copy().uuid()).orElse(null));
    } catch (StorageException.Refused _) {
      // LVM refuses while its metadata is nearly full. Reading everything gives the same result.
      return new SnapshotDelta(List.of(new VolumeRange(0, copy.sizeBytes())), List.of());
    }
  }

  /// Whether a pair that was equal when the copy was completed still is. Finds every write and
  /// discard on either side, but not damage below the storage system.
  boolean stillMatches(SnapshotCopyPair pair) throws StorageException {
    var onSource = source.data().unmodifiedExtents(pair.snapshot().uuid());
    var onTarget = target.data().unmodifiedExtents(pair.copy().uuid());
    var recorded = VolumeTags.fingerprintIn(pair.copy().tags());
    if (covers(onSource, pair.snapshot())) {
      if (onSource.equals(onTarget) && covers(onTarget, pair.copy())) {
        return true;
      }
      if (recorded.isPresent() && recorded.get().equals(fingerprint(pair, onTarget))) {
        return true;
      }
    }
    return matches(pair, Optional.empty(), VolumeRange.intersect(onSource, onTarget));
  }

  /// A checksum of a sealed copy with which [#stillMatches] need not read an immutable source
  /// again. Ceph would stream a whole image for a few ranges. Empty unless only the copy can be
  /// modified.
  Optional<String> fingerprint(SnapshotCopyPair pair) throws StorageException {
    if (!covers(source.data().unmodifiedExtents(pair.snapshot().uuid()), pair.snapshot())) {
      return Optional.empty();
    }
    var unmodified = target.data().unmodifiedExtents(pair.copy().uuid());
    return covers(unmodified, pair.copy())
        ? Optional.empty()
        : Optional.of(fingerprint(pair, unmodified));
  }

  /// Unmodified ranges can only shrink, so their total length identifies them.
  private String fingerprint(SnapshotCopyPair pair, List<VolumeRange> unmodified)
      throws StorageException {
    var copy = pair.copy();
    var digest = Sha256.newDigest();
    digest.update(
        bytes(pair.snapshot().sizeBytes(), copy.sizeBytes(), VolumeRange.totalBytes(unmodified)));
    for (var batch :
        VolumeRange.batches(
            subtract(target.data().delta(copy.uuid(), null).written(), unmodified))) {
      checkNotCancelled(copy);
      batch.forEach(range -> digest.update(bytes(range.offset(), range.end())));
      try (var parts = target.data().open(copy.uuid(), batch, false)) {
        digest.update(parts.digest());
      }
    }
    return HexFormat.of().formatHex(digest.digest());
  }

  private static ByteBuffer bytes(long... values) {
    var bytes = ByteBuffer.allocate(values.length * Long.BYTES);
    bytes.asLongBuffer().put(values);
    return bytes;
  }

  private static boolean covers(List<VolumeRange> ranges, Volume volume) {
    return VolumeRange.totalBytes(ranges) == volume.sizeBytes();
  }

  private boolean checksumsMatch(
      StorageSystem system, Volume reference, Volume copy, List<VolumeRange> ranges)
      throws StorageException {
    long total = VolumeRange.totalBytes(ranges);
    long done = 0;
    for (var batch : VolumeRange.batches(ranges)) {
      progress.report("verify", done, total);
      checkNotCancelled(copy);
      if (!recordsMatch(system, reference, copy, batch)
          && !dataMatches(system, reference, copy, batch)) {
        return false;
      }
      done += VolumeRange.totalBytes(batch);
      progress.report("verify", done, total);
    }
    return true;
  }

  private boolean recordsMatch(
      StorageSystem system, Volume reference, Volume copy, List<VolumeRange> batch)
      throws StorageException {
    if (depth == VerificationDepth.DISKS) {
      return false;
    }
    var expected = system.data().recordedDigest(reference.uuid(), batch);
    return expected.isPresent()
        && expected.equals(target.data().recordedDigest(copy.uuid(), batch));
  }

  /// Both volumes are read at the same time.
  private boolean dataMatches(
      StorageSystem system, Volume reference, Volume copy, List<VolumeRange> batch)
      throws StorageException {
    try (var expected = system.data().open(reference.uuid(), batch, false);
        var actual = target.data().open(copy.uuid(), batch, false);
        var reader =
            Executors.newThreadPerTaskExecutor(
                Thread.ofPlatform().daemon().name("copy-verifier").factory())) {
      var checksum = reader.submit(expected::digest);
      return Arrays.equals(actual.digest(), await(checksum));
    }
  }

  private static byte[] await(Future<byte[]> checksum) throws StorageException {
    try {
      return checksum.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof StorageException failure) {
        throw failure;
      }
      throw new IllegalStateException(e.getCause());
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new StorageException.Cancelled("the copy was interrupted; the next attempt resumes it");
    }
  }

  private void checkNotCancelled(Volume copy) throws StorageException.Cancelled {
    if (progress.isCancelled()) {
      throw new StorageException.Cancelled(
          "the comparison of %s with its source was cancelled; run the command again"
              .formatted(copy.name()));
    }
  }
}
