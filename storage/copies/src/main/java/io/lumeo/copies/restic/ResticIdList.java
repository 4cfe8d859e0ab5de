package io.lumeo.copies.restic;

import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.RandomAccess;

/// A list of IDs that takes 32 bytes for each, and grows without copying. Not thread-safe.
public final class ResticIdList extends AbstractList<ResticId> implements RandomAccess {
  private static final int PAGE_IDS = 4096;
  private static final int LONGS = 4;

  private final List<long[]> pages = new ArrayList<>();
  private int size;

  /// Creates an empty list.
  public ResticIdList() {}

  @Override
  public ResticId get(int index) {
    var page = pages.get(Objects.checkIndex(index, size) / PAGE_IDS);
    int at = index % PAGE_IDS * LONGS;
    return new ResticId(page[at], page[at + 1], page[at + 2], page[at + 3]);
  }

  @Override
  public ResticId set(int index, ResticId id) {
    var previous = get(index);
    var page = pages.get(index / PAGE_IDS);
    int at = index % PAGE_IDS * LONGS;
    page[at] = id.first();
    page[at + 1] = id.second();
    page[at + 2] = id.third();
    page[at + 3] = id.fourth();
    return previous;
  }

  /// Appends an ID. The first page starts small, because most files have one blob.
  @Override
  public boolean add(ResticId id) {
    if (size % PAGE_IDS == 0) {
      pages.add(new long[size == 0 ? LONGS : PAGE_IDS * LONGS]);
    } else if (size * LONGS == pages.getFirst().length) {
      pages.set(0, Arrays.copyOf(pages.getFirst(), 2 * size * LONGS));
    }
    set(size++, id);
    return true;
  }

  @Override
  public int size() {
    return size;
  }
}
