package io.lumeo.cluster.metadata.codec;

import io.lumeo.common.json.Json;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A compact binary encoder. It writes numbers as varints and repeated strings as back-references.
/// [Decoder] reads the output. Not thread-safe.
public final class Encoder {
  private static final int MAX_NUMBER_BYTES = 10;

  private final Map<String, Integer> texts = new HashMap<>();
  private byte[] bytes = new byte[64];
  private int size;

  /// Writes a varint. Negative numbers take ten bytes.
  public Encoder number(long value) {
    makeRoom(MAX_NUMBER_BYTES);
    long rest = value;
    for (; (rest & ~0x7fL) != 0; rest >>>= 7) {
      bytes[size++] = (byte) (rest | 0x80);
    }
    bytes[size++] = (byte) rest;
    return this;
  }

  public Encoder flag(boolean value) {
    return number(value ? 1 : 0);
  }

  Encoder optionalFlag(@Nullable Boolean value) {
    return value == null ? flag(false) : flag(true).flag(value);
  }

  /// Writes the ordinal, so new constants may only be appended.
  @SuppressWarnings("EnumOrdinal")
  public Encoder constant(Enum<?> value) {
    return number(value.ordinal());
  }

  public Encoder text(String value) {
    var known = texts.putIfAbsent(value, texts.size());
    if (known != null) {
      return number(2L * known + 1);
    }
    var utf8 = value.getBytes(StandardCharsets.UTF_8);
    number(2L * utf8.length);
    makeRoom(utf8.length);
    System.arraycopy(utf8, 0, bytes, size, utf8.length);
    size += utf8.length;
    return this;
  }

  Encoder bytes(byte[] value) {
    number(value.length);
    makeRoom(value.length);
    System.arraycopy(value, 0, bytes, size, value.length);
    size += value.length;
    return this;
  }

  /// Writes a record as JSON, mapped by [io.lumeo.common.json.JsonRecordMapper].
  public Encoder json(Object value) {
    return bytes(Json.write(value));
  }

  Encoder optionalText(@Nullable String value) {
    return value == null ? flag(false) : flag(true).text(value);
  }

  public Encoder instant(Instant value) {
    return number(value.getEpochSecond()).number(value.getNano());
  }

  public <T> Encoder list(Collection<T> values, Consumer<T> write) {
    number(values.size());
    values.forEach(write);
    return this;
  }

  public Encoder texts(Collection<String> values) {
    return list(values, this::text);
  }

  public Encoder numbers(List<Long> values) {
    return list(values, this::number);
  }

  int size() {
    return size;
  }

  /// Returns and clears the bytes written since the last call.
  public byte[] take() {
    var taken = Arrays.copyOf(bytes, size);
    size = 0;
    return taken;
  }

  private void makeRoom(int more) {
    if (size + more > bytes.length) {
      bytes = Arrays.copyOf(bytes, 2 * (size + more));
    }
  }
}
