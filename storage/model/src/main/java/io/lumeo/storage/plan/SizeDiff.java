package io.lumeo.storage.plan;

import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/// The figures before and after a change. Keys: `sequence` for the pool's sequence, a uuid for a
/// size in bytes, `UUID metadata` for a thin pool's metadata size. A new object has no value
/// before, a removed one none after.
public record SizeDiff(SortedMap<String, Long> before, SortedMap<String, Long> after) {
  /// For a change that was not measured.
  public static final SizeDiff NONE = new SizeDiff(new TreeMap<>(), new TreeMap<>());

  /// The key of the pool's sequence.
  public static final String SEQUENCE = "sequence";

  public SizeDiff {
    before = Collections.unmodifiableSortedMap(new TreeMap<>(before));
    after = Collections.unmodifiableSortedMap(new TreeMap<>(after));
  }

  /// Compares two sets of sizes, and keeps only the entries that differ.
  public static SizeDiff between(
      SortedMap<String, Long> oldValues, SortedMap<String, Long> newValues) {
    var before = new TreeMap<>(oldValues);
    before.entrySet().removeAll(newValues.entrySet());
    var after = new TreeMap<>(newValues);
    after.entrySet().removeAll(oldValues.entrySet());
    return new SizeDiff(before, after);
  }
}
