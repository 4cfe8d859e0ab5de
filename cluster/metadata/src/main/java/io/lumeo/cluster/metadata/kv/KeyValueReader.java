package io.lumeo.cluster.metadata.kv;

import java.util.List;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/// Reads keys in unsigned byte order. Every method may wait for a disk, and throws
/// [java.io.UncheckedIOException] if the store fails. Callers must not modify the arrays.
public interface KeyValueReader {
  /// A key and its value.
  @SuppressWarnings("ArrayRecordComponent") // it is never compared
  record Row(byte[] key, byte[] value) {}

  /// Returns the value of a key, or null.
  byte @Nullable [] get(byte[] key);

  /// Returns the first `limit` rows in `[from, to)`.
  List<Row> scan(byte[] from, byte[] to, int limit);

  /// Returns the rows in `[from, to)`. It reads in growing pages, so stopping early is cheap.
  default Stream<Row> stream(byte[] from, byte[] to) {
    return StreamSupport.stream(
        Spliterators.spliteratorUnknownSize(
            new PagingIterator(this, from, to), Spliterator.ORDERED),
        false);
  }
}
