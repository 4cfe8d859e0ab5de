package io.lumeo.cluster.metadata.kv;

/// An ordered key-value store with one writer and any number of readers. It need not be durable or
/// atomic: after a crash, a master rebuilds it from a checkpoint and the Raft log.
public interface KeyValueStore extends KeyValueReader {
  /// A view that later writes do not change. It may fail after [#clear].
  interface Snapshot extends KeyValueReader, AutoCloseable {
    @Override
    void close();
  }

  void put(byte[] key, byte[] value);

  void delete(byte[] key);

  /// Removes all rows.
  void clear();

  /// Returns a snapshot, which the caller must close.
  Snapshot snapshot();

  /// Whether so little space is left that it must be kept for deletions and compaction.
  boolean isNearlyFull();
}
