package io.lumeo.copies.backup;

import io.lumeo.block.StorageException.Refused;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.storage.content.JobMemory;
import io.lumeo.storage.content.VolumeRange;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/// The division of a volume into slots of equal size, each of which is one blob. The last slot may
/// be shorter.
record ImageLayout(long sizeBytes, int blobBytes) {
  /// restic's smallest chunk.
  static final int MIN_BLOB_BYTES = 512 << 10;

  /// restic's largest chunk.
  static final int MAX_BLOB_BYTES = 8 << 20;

  /// A tree with more IDs than this volume has is too large for restic and for Lumeo's heap.
  static final long MAX_SIZE_BYTES = 64L << 40;

  /// Larger volumes get larger blobs.
  private static final int PREFERRED_SLOTS = 1 << 20;

  /// The layout for a volume's first backup.
  static ImageLayout of(long sizeBytes) {
    int blobBytes = MIN_BLOB_BYTES;
    while (blobBytes < MAX_BLOB_BYTES && sizeBytes > (long) blobBytes * PREFERRED_SLOTS) {
      blobBytes *= 2;
    }
    return new ImageLayout(sizeBytes, blobBytes);
  }

  /// The layout after the volume has grown. It keeps its blobs until it is twice as large as usual
  /// for them.
  ImageLayout resize(long newSizeBytes) {
    return newSizeBytes <= 2L * blobBytes * PREFERRED_SLOTS
        ? new ImageLayout(newSizeBytes, blobBytes)
        : of(newSizeBytes);
  }

  /// Two slot tables, and the compressed tree while it is encrypted or decrypted.
  void requireHeap() throws Refused {
    var structure = "the blob list of a volume of " + HumanFormat.bytes(sizeBytes);
    if (160L * slots() > Runtime.getRuntime().maxMemory() / 2) {
      throw JobMemory.exceeded(structure);
    }
  }

  int slots() {
    return Math.toIntExact(Math.ceilDiv(sizeBytes, blobBytes));
  }

  int slotAt(long offset) {
    return (int) (offset / blobBytes);
  }

  long offset(int slot) {
    return (long) slot * blobBytes;
  }

  int lengthBytes(int slot) {
    return (int) Math.min(blobBytes, sizeBytes - offset(slot));
  }

  /// The slots that overlap the ranges.
  BitSet slotsOf(List<VolumeRange> ranges) {
    var slots = new BitSet();
    for (var range : ranges) {
      if (range.offset() < sizeBytes) {
        slots.set(slotAt(range.offset()), slotAt(Math.min(range.end(), sizeBytes) - 1) + 1);
      }
    }
    return slots;
  }

  List<VolumeRange> rangesOf(BitSet slots) {
    var ranges = new ArrayList<VolumeRange>();
    for (int first = slots.nextSetBit(0); first >= 0; ) {
      int end = slots.nextClearBit(first);
      ranges.add(new VolumeRange(offset(first), Math.min(sizeBytes, offset(end)) - offset(first)));
      first = slots.nextSetBit(end);
    }
    return ranges;
  }
}
