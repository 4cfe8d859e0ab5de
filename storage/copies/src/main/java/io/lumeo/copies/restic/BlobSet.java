package io.lumeo.copies.restic;

import io.lumeo.copies.restic.BlobIndex.BlobLocation;
import io.lumeo.copies.restic.BlobIndex.PackStatus;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;

/// A set of copies of blobs that takes one bit for each. Not thread-safe.
final class BlobSet {
  private final Map<ResticId, PackUsage> packs = new HashMap<>();

  private static final class PackUsage {
    final BitSet positions = new BitSet();
    long bytes;
  }

  /// Returns whether the copy is new.
  boolean add(BlobLocation copy) {
    if (contains(copy)) {
      return false;
    }
    var usage = packs.computeIfAbsent(copy.pack().id(), _ -> new PackUsage());
    usage.positions.set(copy.position());
    usage.bytes += copy.entry().lengthBytes() + copy.entry().headerBytes();
    return true;
  }

  boolean contains(BlobLocation copy) {
    var usage = packs.get(copy.pack().id());
    return usage != null && usage.positions.get(copy.position());
  }

  /// The space that the members take in a pack.
  long bytesIn(PackStatus pack) {
    var usage = packs.get(pack.id());
    return usage == null ? 0 : usage.bytes;
  }
}
