package io.lumeo.storage.content;

import java.util.ArrayList;
import java.util.List;

/// A byte range of a volume.
public record VolumeRange(long offset, long lengthBytes) {

  /// The largest batch: the unit of verification.
  public static final long BATCH_BYTES = 1L << 30;

  /// The maximum number of extents per batch, which a host maps as one temporary device.
  public static final int BATCH_EXTENTS = 2048;

  public VolumeRange {
    if (offset < 0 || lengthBytes <= 0) {
      throw new IllegalArgumentException("invalid range: %d+%d".formatted(offset, lengthBytes));
    }
  }

  /// The exclusive end offset.
  public long end() {
    return offset + lengthBytes;
  }

  /// The total length of the ranges.
  public static long totalBytes(List<VolumeRange> extents) {
    return extents.stream().mapToLong(VolumeRange::lengthBytes).sum();
  }

  /// The space that the ranges use when allocated in whole units.
  ///
  /// @param extents ascending and disjoint
  public static long coveredBytes(List<VolumeRange> extents, long unitBytes) {
    long units = 0;
    long endUnit = 0;
    for (var extent : extents) {
      long first = Math.max(endUnit, extent.offset / unitBytes);
      endUnit = Math.ceilDiv(extent.end(), unitBytes);
      units += endUnit - first;
    }
    return units * unitBytes;
  }

  /// Sorts the extents, merges those that touch or overlap, and clips them to the volume's size.
  public static List<VolumeRange> normalize(List<VolumeRange> extents, long volumeBytes) {
    var merged = new ArrayList<VolumeRange>();
    for (var next : extents.stream().sorted((a, b) -> Long.compare(a.offset, b.offset)).toList()) {
      var last = merged.isEmpty() ? null : merged.getLast();
      if (next.offset >= volumeBytes) {
        break;
      }
      long end = Math.min(next.end(), volumeBytes);
      if (last != null && last.end() >= next.offset) {
        long lengthBytes = Math.max(end, last.end()) - last.offset;
        merged.set(merged.size() - 1, new VolumeRange(last.offset, lengthBytes));
      } else {
        merged.add(new VolumeRange(next.offset, end - next.offset));
      }
    }
    return merged;
  }

  /// The ranges of `all` that are not in `others`. Both are in ascending order.
  public static List<VolumeRange> subtract(List<VolumeRange> all, List<VolumeRange> others) {
    var rest = new ArrayList<VolumeRange>();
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
          rest.add(new VolumeRange(at, until - at));
        }
        at = until == extent.end() ? until : others.get(next).end();
      }
    }
    return rest;
  }

  /// The ranges that are in both lists, which are in ascending order.
  public static List<VolumeRange> intersect(List<VolumeRange> first, List<VolumeRange> second) {
    return subtract(first, subtract(first, second));
  }

  /// The ranges that are in either list. Each is in ascending order and free of overlaps.
  public static List<VolumeRange> union(List<VolumeRange> first, List<VolumeRange> second) {
    var all = new ArrayList<>(first);
    all.addAll(second);
    return normalize(all, Long.MAX_VALUE);
  }

  /// The parts of ranges that lie between two positions in their concatenation.
  public static List<VolumeRange> slice(List<VolumeRange> extents, long from, long to) {
    var parts = new ArrayList<VolumeRange>();
    long position = 0;
    for (var extent : extents) {
      long begin = Math.max(from - position, 0);
      long end = Math.min(to - position, extent.lengthBytes);
      if (begin < end) {
        parts.add(new VolumeRange(extent.offset + begin, end - begin));
      }
      position += extent.lengthBytes;
    }
    return parts;
  }

  /// Splits ranges into the batches in which a transfer opens them.
  public static List<List<VolumeRange>> batches(List<VolumeRange> extents) {
    var batches = new ArrayList<List<VolumeRange>>();
    var batch = new ArrayList<VolumeRange>();
    long remainingBytes = BATCH_BYTES;
    for (var extent : extents) {
      for (long at = extent.offset(); at < extent.end(); ) {
        var part = new VolumeRange(at, Math.min(remainingBytes, extent.end() - at));
        batch.add(part);
        remainingBytes -= part.lengthBytes();
        at = part.end();
        if (remainingBytes == 0 || batch.size() == BATCH_EXTENTS) {
          batches.add(List.copyOf(batch));
          batch.clear();
          remainingBytes = BATCH_BYTES;
        }
      }
    }
    if (!batch.isEmpty()) {
      batches.add(List.copyOf(batch));
    }
    return batches;
  }
}
