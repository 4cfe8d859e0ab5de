package io.lumeo.thin.volume;

import java.util.List;
import java.util.stream.Stream;

/// The bytes `[begin, end)` of a volume, whose mappings a metadata repair could not recover. They
/// read as unwritten.
///
/// @param source identifies the lost part of the mapping tree. Volumes with the same source shared
///   it, so they have lost the same content
public record LostRange(long begin, long end, long source) {
  /// Returns the parts of the ranges outside the bytes `[from, to)`.
  static List<LostRange> subtract(List<LostRange> ranges, long from, long to) {
    return ranges.stream()
        .flatMap(range ->
            Stream.of(
                new LostRange(range.begin, Math.min(range.end, from), range.source),
                new LostRange(Math.max(range.begin, to), range.end, range.source)))
        .filter(part -> part.begin < part.end)
        .toList();
  }
}
