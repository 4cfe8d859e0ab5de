package io.lumeo.storage.content;

import java.util.ArrayList;
import java.util.List;

/// A byte range of a volume.
public record Extent(long offset, long lengthBytes) {

  public Extent {
    if (offset < 0 || lengthBytes <= 0) {
      throw new IllegalArgumentException(
          "invalid range: %d+%d".formatted(offset, lengthBytes));
    }
  }

  /// The exclusive end offset.
  public long end() {
    return offset + lengthBytes;
  }

  /// The total length of the ranges.
  public static long sum(List<Extent> extents) {
    return extents.stream().mapToLong(Extent::lengthBytes).sum();
  }

  /// The space that the ranges use when allocated in whole units.
  ///
  /// @param extents ascending and disjoint
  public static long coveredBytes(List<Extent> extents, long unitBytes) {
    long units = 0;
    long behind = 0;
    for (var extent : extents) {
      long first = Math.max(behind, extent.offset / unitBytes);
      behind = Math.ceilDiv(extent.end(), unitBytes);
      units += behind - first;
    }
    return units * unitBytes;
  }

  /// Sorts the extents, merges neighbors and clips them to the volume's size.
  ///
  /// @param extents which do not overlap
  public static List<Extent> tidy(List<Extent> extents, long volumeBytes) {
    var tidy = new ArrayList<Extent>();
    for (var next : extents.stream().sorted((a, b) -> Long.compare(a.offset, b.offset)).toList()) {
      var last = tidy.isEmpty() ? null : tidy.getLast();
      if (next.offset >= volumeBytes) {
        break;
      }
      long end = Math.min(next.end(), volumeBytes);
      if (last != null && last.end() == next.offset) {
        tidy.set(tidy.size() - 1, new Extent(last.offset, end - last.offset));
      } else {
        tidy.add(new Extent(next.offset, end - next.offset));
      }
    }
    return tidy;
  }

  /// The ranges of `all` that are not in `others`. Both are in ascending order.
  public static List<Extent> subtract(List<Extent> all, List<Extent> others) {
    var rest = new ArrayList<Extent>();
    int next = 0;
    for (var extent : all) {
      long at = extent.offset();
      while (at < extent.end()) {
        while (next < others.size() && others.get(next).end() <= at) {
          next++;
        }
        long until =
            next < others.size() ? Math.min(extent.end(), others.get(next).offset()) : extent.end();
        if (until > at) {
          rest.add(new Extent(at, until - at));
        }
        at = until == extent.end() ? until : others.get(next).end();
      }
    }
    return rest;
  }

  /// The ranges that are in both lists, which are in ascending order.
  public static List<Extent> intersect(List<Extent> first, List<Extent> second) {
    return subtract(first, subtract(first, second));
  }

  /// The ranges that are in either list. Each is in ascending order and free of overlaps.
  public static List<Extent> union(List<Extent> first, List<Extent> second) {
    var all = new ArrayList<>(first);
    all.addAll(subtract(second, first));
    return tidy(all, Long.MAX_VALUE);
  }
}
