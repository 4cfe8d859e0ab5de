package io.lumeo.benchmarks.scale;

import io.lumeo.cluster.metadata.kv.KeyValueStore;
import io.lumeo.cluster.node.rocksdb.RocksDbStore;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Writes the rows of new files straight into table files, on a second thread and without
/// compaction. The keys of each table must ascend. Reads find only the last row of a table, which
/// suffices while only new paths are added.
final class BulkLoadingStore implements KeyValueStore {
  private static final int BATCH_BYTES = 128 << 20;

  private final RocksDbStore target;

  /// By table, which is the first byte of a key.
  private final Map<Byte, ByteBuffer> batches = new HashMap<>();

  private final Map<Byte, Row> lastRows = new HashMap<>();
  private CompletableFuture<Void> writing = CompletableFuture.allOf();

  BulkLoadingStore(RocksDbStore target) {
    this.target = target;
  }

  @Override
  public void put(byte[] key, byte[] value) {
    var batch = batches.computeIfAbsent(key[0], _ -> ByteBuffer.allocate(BATCH_BYTES));
    if (batch.remaining() < 2 * Integer.BYTES + key.length + value.length) {
      write(batch);
      batches.remove(key[0]);
      put(key, value);
    } else {
      batch.putInt(key.length).put(key).putInt(value.length).put(value);
      lastRows.put(key[0], new Row(key, value));
    }
  }

  /// Waits until the target has all rows.
  void flush() {
    batches.values().forEach(this::write);
    batches.clear();
    writing.join();
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    var last = lastRows.get(key[0]);
    return last != null && Arrays.equals(last.key(), key) ? last.value() : null;
  }

  @Override
  public List<Row> scan(byte[] from, byte[] to, int limit) {
    return List.of();
  }

  @Override
  public void delete(byte[] key) {
    throw new UnsupportedOperationException("a bulk load only adds rows");
  }

  @Override
  public void clear() {
    flush();
    target.clear();
  }

  @Override
  public Snapshot snapshot() {
    flush();
    return target.snapshot();
  }

  @Override
  public boolean isNearlyFull() {
    return target.isNearlyFull();
  }

  private void write(ByteBuffer batch) {
    batch.flip();
    var rows =
        new Iterator<Row>() {
          @Override
          public boolean hasNext() {
            return batch.hasRemaining();
          }

          @Override
          public Row next() {
            return new Row(read(batch), read(batch));
          }
        };
    writing.join();
    writing = CompletableFuture.runAsync(() -> target.ingest(rows));
  }

  private static byte[] read(ByteBuffer batch) {
    var bytes = new byte[batch.getInt()];
    batch.get(bytes);
    return bytes;
  }
}
