package io.lumeo.storage.plan;

import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/// The figures before and after a change. Keys: `sequence` for the pool's sequence, a uuid for a
/// size in bytes, `UUID metadata` for a thin pool's metadata size. A new object has no value
/// before, a removed one none after.
public record Difference(SortedMap<String, Long> before, SortedMap<String, Long> after) {
  /// For a change that was not measured.
  public static final Difference NONE = new Difference(new TreeMap<>(), new TreeMap<>());

  /// The key of the pool's sequence.
  public static final String SEQUENCE = "sequence";

  public Difference {
    before = Collections.unmodifiableSortedMap(new TreeMap<>(before));
    after = Collections.unmodifiableSortedMap(new TreeMap<>(after));
  }

  /// Keeps only the entries that differ.
  public static Difference between(SortedMap<String, Long> then, SortedMap<String, Long> since) {
    var before = new TreeMap<>(then);
    before.entrySet().removeAll(since.entrySet());
    var after = new TreeMap<>(since);
    after.entrySet().removeAll(then.entrySet());
    return new Difference(before, after);
  }
}
