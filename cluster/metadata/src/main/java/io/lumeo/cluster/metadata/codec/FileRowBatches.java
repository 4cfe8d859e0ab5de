package io.lumeo.cluster.metadata.codec;

import io.lumeo.cluster.metadata.kv.KeyValueReader;
import io.lumeo.cluster.metadata.kv.KeyValueStore;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.common.binary.BinaryDecoder;
import io.lumeo.common.binary.BinaryEncoder;
import java.util.Arrays;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/// Encodes all rows of a store in batches that fit a log entry. A row is the length of the prefix
/// that its key shares with the previous one, the rest of the key, and the value. Not thread-safe.
public final class FileRowBatches {
  private static final int BATCH_BYTES = ReplicatedLog.MAX_COMMAND_BYTES - (4 << 10);

  private final Iterator<KeyValueReader.Row> rows;
  private KeyValueReader.@Nullable Row postponed;

  public FileRowBatches(KeyValueReader store) {
    rows = store.stream(new byte[0], new byte[] {-1}).iterator();
  }

  /// Returns the next batch, which is empty after the last row.
  public byte[] next() {
    var out = new BinaryEncoder();
    byte[] previous = {};
    while (postponed != null || rows.hasNext()) {
      var row = postponed != null ? postponed : rows.next();
      if (out.size() > 0 && out.size() + row.key().length + row.value().length > BATCH_BYTES) {
        postponed = row;
        break;
      }
      postponed = null;
      int shared = Arrays.mismatch(previous, row.key());
      out.number(shared)
          .bytes(Arrays.copyOfRange(row.key(), shared, row.key().length))
          .bytes(row.value());
      previous = row.key();
    }
    return out.drain();
  }

  /// Adds the rows of a batch to a store.
  public static void write(byte[] batch, KeyValueStore store) {
    var in = new BinaryDecoder(batch);
    byte[] key = {};
    while (!in.isAtEnd()) {
      int shared = in.integer();
      var rest = in.bytes();
      key = Arrays.copyOf(key, shared + rest.length);
      System.arraycopy(rest, 0, key, shared, rest.length);
      store.put(key, in.bytes());
    }
  }
}
