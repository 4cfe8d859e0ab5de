package io.lumeo.cluster.metadata.tables;

import java.util.Arrays;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// A sorted set of pids. It is stored as bitmap pages, because pids are allocated in runs.
public final class ExtentIdSet {
  private static final int PAGE_SHIFT = 9;
  private static final int LONGS_PER_PAGE = (1 << PAGE_SHIFT) / Long.SIZE;

  private final TreeMap<Long, long[]> pages = new TreeMap<>();
  private int size;

  // Caches the last page, because adjacent pids are usually updated in sequence.
  private long cachedKey;
  private long @Nullable [] cachedPage;

  /// Adds an absent pid, or removes a present one if `sign` is negative.
  ///
  /// @throws AssertionError if the pid was already added or removed
  public void update(long pid, int sign) {
    long key = pid >>> PAGE_SHIFT;
    var page = cachedPage;
    if (page == null || key != cachedKey) {
      page = pages.computeIfAbsent(key, _ -> new long[LONGS_PER_PAGE]);
      cachedPage = page;
      cachedKey = key;
    }
    int word = (int) (pid / Long.SIZE % LONGS_PER_PAGE);
    if (((page[word] & (1L << pid)) != 0) == (sign > 0)) {
      throw new AssertionError("extent " + pid + " is counted twice with the sign " + sign);
    }
    page[word] ^= 1L << pid;
    size += sign;
    if (page[word] == 0 && isAllZero(page)) {
      pages.remove(key);
      cachedPage = null;
    }
  }

  public int size() {
    return size;
  }

  public boolean isEmpty() {
    return size == 0;
  }

  /// Up to `limit` pids that are greater than `afterPid`.
  public long[] page(long afterPid, int limit) {
    var found = new long[Math.clamp(limit, 0, size)];
    int count = 0;
    for (var page : pages.tailMap(afterPid >> PAGE_SHIFT).entrySet()) {
      if (count == found.length) {
        break;
      }
      for (int word = 0; word < LONGS_PER_PAGE; word++) {
        long first = (page.getKey() << PAGE_SHIFT) + (long) word * Long.SIZE;
        long bits = page.getValue()[word];
        for (; bits != 0 && count < found.length; bits &= bits - 1) {
          long pid = first + Long.numberOfTrailingZeros(bits);
          if (pid > afterPid) {
            found[count++] = pid;
          }
        }
      }
    }
    return Arrays.copyOf(found, count);
  }

  @Override
  public String toString() {
    return Arrays.toString(page(0, size));
  }

  private static boolean isAllZero(long[] page) {
    for (long word : page) {
      if (word != 0) {
        return false;
      }
    }
    return true;
  }
}
