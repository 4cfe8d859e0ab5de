package io.lumeo.pools;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// An immutable hash map whose edited copy shares most of its memory. It is split into buckets, and
/// an edit copies only the buckets that it writes to.
final class CopyOnWriteMap<K, V> {
  private static final int BUCKET_BITS = 10;

  private final List<Map<K, V>> buckets;

  CopyOnWriteMap() {
    this(Collections.nCopies(1 << BUCKET_BITS, Map.of()));
  }

  private CopyOnWriteMap(List<Map<K, V>> buckets) {
    this.buckets = buckets;
  }

  Optional<V> get(K key) {
    return Optional.ofNullable(buckets.get(bucketOf(key)).get(key));
  }

  Stream<V> values() {
    return buckets.stream().flatMap(bucket -> bucket.values().stream());
  }

  Editor edit() {
    return new Editor();
  }

  /// Fibonacci hashing, so that the keys of a bucket do not collide in its own table too.
  private static int bucketOf(Object key) {
    return (key.hashCode() * 0x9e3779b9) >>> (Integer.SIZE - BUCKET_BITS);
  }

  /// Collects the changes for one copy. Not thread-safe.
  final class Editor {
    private final List<Map<K, V>> edited = new ArrayList<>(buckets);
    private final BitSet copied = new BitSet();

    void put(K key, V value) {
      writableBucket(key).put(key, value);
    }

    void remove(K key) {
      writableBucket(key).remove(key);
    }

    /// Returns the copy. The editor must not be used afterwards.
    CopyOnWriteMap<K, V> build() {
      return new CopyOnWriteMap<>(edited);
    }

    private Map<K, V> writableBucket(K key) {
      int index = bucketOf(key);
      if (!copied.get(index)) {
        copied.set(index);
        edited.set(index, new HashMap<>(edited.get(index)));
      }
      return edited.get(index);
    }
  }
}
