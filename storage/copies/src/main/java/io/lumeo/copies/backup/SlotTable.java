package io.lumeo.copies.backup;

import io.lumeo.block.StorageException;
import io.lumeo.copies.restic.ResticId;
import io.lumeo.copies.restic.ResticIdList;
import io.lumeo.storage.content.JobMemory;
import java.util.AbstractList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// The blob of each slot of an image, and its conversion to and from a file's content list.
///
/// The two differ in one place. `restic restore --sparse` creates holes only in a file that has a
/// blob of exactly 512 KiB of zeroes, so an image with larger blobs lists its first hole in such
/// blobs.
final class SlotTable {
  private static final ResticId RESTIC_HOLE = ResticId.of(new byte[ImageLayout.MIN_BLOB_BYTES]);

  private final ImageLayout layout;
  private final ResticId hole;
  private final ResticId lastHole;
  private final ResticIdList ids = new ResticIdList();

  /// Creates a table of holes.
  SlotTable(ImageLayout layout) throws StorageException {
    this.layout = layout;
    hole = ResticId.of(new byte[layout.blobBytes()]);
    lastHole = ResticId.of(new byte[layout.lengthBytes(layout.slots() - 1)]);
    try (var _ = JobMemory.reserve(32L * layout.slots(), "the blob list of a volume")) {
      for (int slot = 0; slot < layout.slots(); slot++) {
        ids.add(holeAt(slot));
      }
    }
  }

  /// Empty if the list does not have the layout's number of slots.
  static Optional<SlotTable> fromContent(ImageLayout layout, List<ResticId> content)
      throws StorageException {
    if (content.size() < layout.slots()) {
      return Optional.empty();
    }
    var table = new SlotTable(layout);
    int next = 0;
    for (int slot = 0; slot < layout.slots(); slot++) {
      if (next >= content.size()) {
        return Optional.empty();
      }
      var id = content.get(next);
      if (table.canSplit(slot) && id.equals(RESTIC_HOLE)) {
        next += table.splitBlobs();
      } else {
        table.set(slot, id);
        next++;
      }
    }
    return next == content.size() ? Optional.of(table) : Optional.empty();
  }

  ImageLayout layout() {
    return layout;
  }

  ResticId get(int slot) {
    return ids.get(slot);
  }

  void set(int slot, ResticId blob) {
    ids.set(slot, blob);
  }

  boolean isHole(int slot) {
    return ids.get(slot).equals(holeAt(slot));
  }

  BitSet dataSlots() {
    var slots = new BitSet();
    IntStream.range(0, layout.slots()).filter(slot -> !isHole(slot)).forEach(slots::set);
    return slots;
  }

  /// The lengths of the blobs of zeroes that [#toContent] refers to.
  Set<Integer> holeLengths() {
    int split = splitSlot();
    return IntStream.range(0, layout.slots())
        .filter(this::isHole)
        .mapToObj(slot -> slot == split ? ImageLayout.MIN_BLOB_BYTES : layout.lengthBytes(slot))
        .collect(Collectors.toSet());
  }

  /// A view of the file's content list.
  List<ResticId> toContent() {
    int split = splitSlot();
    int added = split == layout.slots() ? 0 : splitBlobs() - 1;
    return new AbstractList<>() {
      @Override
      public ResticId get(int index) {
        if (index < split) {
          return ids.get(index);
        }
        return index <= split + added ? RESTIC_HOLE : ids.get(index - added);
      }

      @Override
      public int size() {
        return ids.size() + added;
      }
    };
  }

  /// The number of slots if no slot is split.
  private int splitSlot() {
    return IntStream.range(0, layout.slots())
        .filter(slot -> canSplit(slot) && isHole(slot))
        .findFirst()
        .orElse(layout.slots());
  }

  private boolean canSplit(int slot) {
    return splitBlobs() > 1 && layout.lengthBytes(slot) == layout.blobBytes();
  }

  private int splitBlobs() {
    return layout.blobBytes() / ImageLayout.MIN_BLOB_BYTES;
  }

  private ResticId holeAt(int slot) {
    return slot == layout.slots() - 1 ? lastHole : hole;
  }
}
