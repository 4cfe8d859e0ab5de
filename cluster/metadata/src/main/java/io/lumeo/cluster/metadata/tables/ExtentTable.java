package io.lumeo.cluster.metadata.tables;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A map of all extents by pid. Pids only increase, so two sorted arrays replace a tree and use a
/// third of the memory.
public final class ExtentTable {
  private static final int INITIAL_CAPACITY = 16;

  private long[] pids = new long[INITIAL_CAPACITY];
  private @Nullable ExtentRow[] rows = new ExtentRow[INITIAL_CAPACITY];
  private int end;
  private int size;

  public int size() {
    return size;
  }

  public @Nullable ExtentRow get(long pid) {
    int index = indexOf(pid);
    return index < 0 ? null : rows[index];
  }

  /// Returns an extent that must exist.
  ///
  /// @throws AssertionError if it does not
  public ExtentRow require(long pid) {
    var row = get(pid);
    if (row == null) {
      throw new AssertionError(
          "extent " + pid + " is referenced but missing from the extent table");
    }
    return row;
  }

  /// Adds an extent. Fast if its pid is the highest, which is always true except after a restore.
  public void add(ExtentRow row) {
    if (end == pids.length) {
      resize(end + end / 4);
    }
    int index =
        end == 0 || pids[end - 1] < row.pid ? end : Arrays.binarySearch(pids, 0, end, row.pid);
    if (index < 0 || index == end) {
      index = index < 0 ? -index - 1 : index;
      System.arraycopy(pids, index, pids, index + 1, end - index);
      System.arraycopy(rows, index, rows, index + 1, end - index);
      end++;
    }
    pids[index] = row.pid;
    rows[index] = row;
    size++;
  }

  void remove(ExtentRow row) {
    rows[indexOf(row.pid)] = null;
    size--;
    // The pid of an extent whose creation was rolled back is reused.
    while (end > 0 && rows[end - 1] == null) {
      end--;
    }
    if (size < pids.length / 2 - INITIAL_CAPACITY) {
      compact();
    }
  }

  public List<ExtentRow> all() {
    var all = new ArrayList<ExtentRow>(size);
    for (int index = 0; index < end; index++) {
      var row = rows[index];
      if (row != null) {
        all.add(row);
      }
    }
    return all;
  }

  /// Up to `limit` extents whose pids are greater than `afterPid`.
  public List<ExtentRow> page(long afterPid, int limit) {
    int found = Arrays.binarySearch(pids, 0, end, afterPid);
    var page = new ArrayList<ExtentRow>();
    for (int index = found < 0 ? -found - 1 : found + 1;
        index < end && page.size() < limit;
        index++) {
      var row = rows[index];
      if (row != null) {
        page.add(row);
      }
    }
    return page;
  }

  /// Narrows the binary search, so that the lookup is direct when the pids have no gaps.
  private int indexOf(long pid) {
    if (end == 0 || pid < pids[0] || pid > pids[end - 1]) {
      return -1;
    }
    int from = (int) Math.max(0, end - 1 - (pids[end - 1] - pid));
    int to = (int) Math.min(end, pid - pids[0] + 1);
    return Arrays.binarySearch(pids, from, to, pid);
  }

  private void compact() {
    int kept = 0;
    for (int index = 0; index < end; index++) {
      var row = rows[index];
      rows[index] = null;
      if (row != null) {
        pids[kept] = row.pid;
        rows[kept++] = row;
      }
    }
    end = kept;
    resize(end + end / 4 + INITIAL_CAPACITY);
  }

  private void resize(int capacity) {
    pids = Arrays.copyOf(pids, capacity);
    rows = Arrays.copyOf(rows, capacity);
  }
}
