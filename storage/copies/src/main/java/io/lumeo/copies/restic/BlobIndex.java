package io.lumeo.copies.restic;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;

/// Maps each blob of a repository to its best copy, in a few arrays. Blobs are numbered from 0 in
/// the order in which they were added. Thread-safe.
final class BlobIndex {
  static final int BYTES_PER_BLOB = 60;

  private static final int PAGE_BLOBS = 4096;

  /// The pack's number with the type in its lowest bit, the offset, and both lengths.
  private static final int FIELDS = 4;

  private final ResticIdList ids = new ResticIdList();
  private final List<int[]> locations = new ArrayList<>();
  private final List<PackStatus> packs = new ArrayList<>();
  private final Map<ResticId, Integer> packNumbers = new HashMap<>();

  /// Open addressing with linear probing. A cell holds a blob's number plus 1, or 0.
  private int[] table = new int[1024];

  /// The state of a pack, best first.
  enum PackState {
    INDEXED,
    /// Complete, but in no index file: its writer is still running, or was interrupted.
    UNINDEXED,
    /// It has the wrong size, or a damage marker. Some of its blobs may be intact.
    DAMAGED,
    MISSING;

    boolean isIntact() {
      return this == INDEXED || this == UNINDEXED;
    }
  }

  /// @param sizeBytes the size that it should have
  record PackStatus(ResticId id, long sizeBytes, PackState state) {}

  record BlobLocation(PackStatus pack, PackEntry entry) {}

  /// Adds the blobs of a pack. A blob that is already known keeps its place unless this pack is
  /// better.
  synchronized void add(Pack pack, PackState state) {
    int packNumber = packNumbers.computeIfAbsent(pack.id(), _ -> packs.size());
    if (packNumber == packs.size()) {
      packs.add(new PackStatus(pack.id(), pack.sizeBytes(), state));
    }
    for (var entry : pack.entries()) {
      int blob = find(entry.type(), entry.id());
      if (blob < 0) {
        append(packNumber, entry);
      } else if (state.compareTo(location(blob).pack().state()) < 0) {
        place(blob, packNumber, entry);
      }
    }
  }

  /// Keeps writers from reusing the blobs of a pack.
  synchronized void markDamaged(PackStatus pack) {
    packs.set(
        Objects.requireNonNull(packNumbers.get(pack.id())),
        new PackStatus(pack.id(), pack.sizeBytes(), PackState.DAMAGED));
  }

  /// The number of a blob; -1 if it is unknown.
  synchronized int find(BlobType type, ResticId id) {
    for (int cell = firstCell(id); table[cell] != 0; cell = (cell + 1) % table.length) {
      int blob = table[cell] - 1;
      if (ids.get(blob).equals(id) && type(blob) == type) {
        return blob;
      }
    }
    return -1;
  }

  synchronized Optional<BlobLocation> locate(BlobType type, ResticId id) {
    int blob = find(type, id);
    return blob < 0 ? Optional.empty() : Optional.of(location(blob));
  }

  synchronized BlobLocation location(int blob) {
    return new BlobLocation(
        packs.get(field(blob, 0) >>> 1),
        new PackEntry(type(blob), ids.get(blob), field(blob, 1), field(blob, 2), field(blob, 3)));
  }

  synchronized int size() {
    return ids.size();
  }

  synchronized List<PackStatus> packs() {
    return List.copyOf(packs);
  }

  synchronized boolean hasPack(ResticId id) {
    return packNumbers.containsKey(id);
  }

  /// The numbers of some blobs, by their pack.
  synchronized Map<PackStatus, int[]> groupByPack(BitSet blobs) {
    var counts = new int[packs.size()];
    blobs.stream().forEach(blob -> counts[field(blob, 0) >>> 1]++);
    var groups = new LinkedHashMap<PackStatus, int[]>();
    blobs.stream()
        .forEach(blob -> {
          int pack = field(blob, 0) >>> 1;
          var group = groups.computeIfAbsent(packs.get(pack), _ -> new int[counts[pack]]);
          group[group.length - counts[pack]--] = blob;
        });
    return groups;
  }

  private void append(int packNumber, PackEntry entry) {
    int blob = ids.size();
    ids.add(entry.id());
    if (blob % PAGE_BLOBS == 0) {
      locations.add(new int[PAGE_BLOBS * FIELDS]);
    }
    place(blob, packNumber, entry);
    if (ids.size() > table.length / 4 * 3) {
      table = new int[2 * table.length];
      IntStream.range(0, blob).forEach(this::link);
    }
    link(blob);
  }

  private void link(int blob) {
    int cell = firstCell(ids.get(blob));
    while (table[cell] != 0) {
      cell = (cell + 1) % table.length;
    }
    table[cell] = blob + 1;
  }

  private void place(int blob, int packNumber, PackEntry entry) {
    var page = locations.get(blob / PAGE_BLOBS);
    int at = blob % PAGE_BLOBS * FIELDS;
    page[at] = packNumber << 1 | (entry.type() == BlobType.TREE ? 1 : 0);
    page[at + 1] = entry.offset();
    page[at + 2] = entry.lengthBytes();
    page[at + 3] = entry.uncompressedBytes();
  }

  private BlobType type(int blob) {
    return (field(blob, 0) & 1) == 0 ? BlobType.DATA : BlobType.TREE;
  }

  private int field(int blob, int field) {
    return locations.get(blob / PAGE_BLOBS)[blob % PAGE_BLOBS * FIELDS + field];
  }

  private int firstCell(ResticId id) {
    return Math.floorMod(id.fourth(), table.length);
  }
}
