package io.lumeo.cluster.metadata.kv;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// A [KeyValueStore] on the heap, for the simulator. Thread-safe.
public final class MemoryKeyValueStore implements KeyValueStore {
  /// The rows at one time. They are copied if they change while a snapshot has them.
  private final class Version implements Snapshot {
    private final TreeMap<byte[], byte[]> rows = new TreeMap<>(ORDER);
    private int snapshots;

    @Override
    public byte @Nullable [] get(byte[] key) {
      return rows.get(key);
    }

    @Override
    public List<Row> scan(byte[] from, byte[] to, int limit) {
      var found = new ArrayList<Row>();
      for (var row : rows.tailMap(from, true).entrySet()) {
        if (found.size() == limit || ORDER.compare(row.getKey(), to) >= 0) {
          break;
        }
        found.add(new Row(row.getKey(), row.getValue()));
      }
      return found;
    }

    @Override
    public void close() {
      synchronized (MemoryKeyValueStore.this) {
        snapshots--;
      }
    }
  }

  private static final Comparator<byte[]> ORDER = Arrays::compareUnsigned;

  private Version latest = new Version();

  /// Creates an empty store.
  public MemoryKeyValueStore() {}

  @Override
  public synchronized byte @Nullable [] get(byte[] key) {
    return latest.get(key);
  }

  @Override
  public synchronized List<Row> scan(byte[] from, byte[] to, int limit) {
    return latest.scan(from, to, limit);
  }

  @Override
  public synchronized void put(byte[] key, byte[] value) {
    writable().put(key, value);
  }

  @Override
  public synchronized void delete(byte[] key) {
    writable().remove(key);
  }

  @Override
  public synchronized void clear() {
    latest = new Version();
  }

  @Override
  public synchronized Snapshot snapshot() {
    latest.snapshots++;
    return latest;
  }

  @Override
  public boolean isNearlyFull() {
    return false;
  }

  private Map<byte[], byte[]> writable() {
    if (latest.snapshots > 0) {
      var copy = new Version();
      copy.rows.putAll(latest.rows);
      latest = copy;
    }
    return latest.rows;
  }
}
