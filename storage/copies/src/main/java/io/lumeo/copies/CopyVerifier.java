package io.lumeo.copies;

import static io.lumeo.storage.content.Extent.subtract;
import static io.lumeo.storage.content.Extent.union;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.Sha256;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.Delta;
import io.lumeo.storage.content.Extent;
import io.lumeo.storage.naming.OwnTags;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.stream.Stream;

/// Compares copies with their source snapshots by checksums that each system computes itself.
///
/// A range is skipped only if block mappings show it equal: it is a hole on both sides, or both
/// sides still share it with a pair that is known to be equal. A copy may be larger than its
/// source, as some systems round sizes up; the excess must read as zeroes.
record CopyVerifier(StorageSystem source, StorageSystem target, ProgressMonitor progress) {

  /// Whether a copy equals its source.
  ///
  /// @param equal a pair of the same volume that is known to be equal; without one, all data is
  ///   read
  boolean matches(CopyPair pair, Optional<CopyPair> equal) throws StorageFailure {
    return matches(pair, equal, List.of());
  }

  /// @param unmodified further ranges that are known to be equal
  private boolean matches(CopyPair pair, Optional<CopyPair> base, List<Extent> unmodified)
      throws StorageFailure {
    var snapshot = pair.snapshot();
    var copy = pair.copy();
    if (!sizesMatch(pair)) {
      return false;
    }
    int sectorBytes = target.sectorBytes(copy.pool());
    var here =
        source
            .delta(snapshot.uuid(), base.map(it -> it.snapshot().uuid()).orElse(null))
            .alignedTo(sectorBytes, snapshot.sizeBytes());
    var there = changesOf(copy, base).alignedTo(sectorBytes, copy.sizeBytes());

    // Where only the copy has changed, as in the rest of a larger block, it must equal its base.
    var onlyThere =
        subtract(union(there.written(), there.emptied()), union(here.written(), here.emptied()));
    var asBase = Extent.tidy(onlyThere, base.map(it -> it.copy().sizeBytes()).orElse(0L));
    var zeroes = subtract(union(here.emptied(), subtract(onlyThere, asBase)), there.emptied());
    return checksumsMatch(source, snapshot, copy, subtract(here.written(), unmodified))
        && (base.isEmpty() || checksumsMatch(target, base.get().copy(), copy, asBase))
        && ZeroCheck.readsAsZeroes(target, copy.uuid(), subtract(zeroes, unmodified));
  }

  /// A copy may be rounded up by less than one allocation unit of its pool or volume group.
  private boolean sizesMatch(CopyPair pair) throws StorageFailure {
    long excessBytes = pair.copy().sizeBytes() - pair.snapshot().sizeBytes();
    if (excessBytes <= 0) {
      return excessBytes == 0;
    }
    var there = target.outline();
    var pool = there.pool(pair.copy().pool());
    return Stream.concat(pool.stream(), pool.map(Pool::parent).flatMap(there::pool).stream())
        .anyMatch(level -> excessBytes < level.unitBytes());
  }

  private Delta changesOf(Volume copy, Optional<CopyPair> base) throws StorageFailure {
    try {
      return target.delta(copy.uuid(), base.map(it -> it.copy().uuid()).orElse(null));
    } catch (StorageFailure.Refused _) {
      // LVM refuses while its metadata is nearly full. Reading everything gives the same result.
      return new Delta(List.of(new Extent(0, copy.sizeBytes())), List.of());
    }
  }

  /// Whether a pair that was equal when the copy was completed still is. Finds every write and
  /// discard on either side, but not damage below the storage system.
  boolean stillMatches(CopyPair pair) throws StorageFailure {
    var here = source.unmodifiedExtents(pair.snapshot().uuid());
    var there = target.unmodifiedExtents(pair.copy().uuid());
    var recorded = OwnTags.fingerprintIn(pair.copy().tags());
    if (covers(here, pair.snapshot())) {
      if (here.equals(there) && covers(there, pair.copy())) {
        return true;
      }
      if (recorded.isPresent() && recorded.get().equals(fingerprint(pair, there))) {
        return true;
      }
    }
    return matches(pair, Optional.empty(), Extent.intersect(here, there));
  }

  /// A checksum of a sealed copy with which [#stillMatches] need not read an immutable source
  /// again. Ceph would stream a whole image for a few ranges. Empty unless only the copy can be
  /// modified.
  Optional<String> fingerprint(CopyPair pair) throws StorageFailure {
    if (!covers(source.unmodifiedExtents(pair.snapshot().uuid()), pair.snapshot())) {
      return Optional.empty();
    }
    var unmodified = target.unmodifiedExtents(pair.copy().uuid());
    return covers(unmodified, pair.copy())
        ? Optional.empty()
        : Optional.of(fingerprint(pair, unmodified));
  }

  /// Unmodified ranges can only shrink, so their total length identifies them.
  private String fingerprint(CopyPair pair, List<Extent> unmodified) throws StorageFailure {
    var copy = pair.copy();
    var digest = Sha256.newDigest();
    digest.update(bytes(pair.snapshot().sizeBytes(), copy.sizeBytes(), Extent.sum(unmodified)));
    for (var batch :
        Transfer.batches(subtract(target.delta(copy.uuid(), null).written(), unmodified))) {
      checkNotCancelled(copy);
      batch.forEach(range -> digest.update(bytes(range.offset(), range.end())));
      try (var parts = target.open(copy.uuid(), batch, false)) {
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

  private static boolean covers(List<Extent> ranges, Volume volume) {
    return Extent.sum(ranges) == volume.sizeBytes();
  }

  /// Both volumes are read at the same time.
  private boolean checksumsMatch(
      StorageSystem system, Volume reference, Volume copy, List<Extent> ranges)
      throws StorageFailure {
    long total = Extent.sum(ranges);
    long done = 0;
    for (var batch : Transfer.batches(ranges)) {
      progress.report("verify", done, total);
      checkNotCancelled(copy);
      try (var expected = system.open(reference.uuid(), batch, false);
          var actual = target.open(copy.uuid(), batch, false);
          var reader = Executors.newVirtualThreadPerTaskExecutor()) {
        var checksum = reader.submit(expected::digest);
        if (!Arrays.equals(actual.digest(), Transfer.await(checksum))) {
          return false;
        }
      }
      done += Extent.sum(batch);
      progress.report("verify", done, total);
    }
    return true;
  }

  private void checkNotCancelled(Volume copy) throws StorageFailure.Cancelled {
    if (progress.isCancelled()) {
      throw new StorageFailure.Cancelled(
          "the comparison of %s with its source was cancelled; run the command again"
              .formatted(copy.name()));
    }
  }
}
