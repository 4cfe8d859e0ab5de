package io.lumeo.common.binary;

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
/// [BinaryDecoder] reads the output. Not thread-safe.
public final class BinaryEncoder {
  private static final int MAX_NUMBER_BYTES = 10;

  private final Map<String, Integer> texts = new HashMap<>();
  private byte[] bytes = new byte[64];
  private int size;

  /// Creates an empty encoder.
  public BinaryEncoder() {}

  /// Writes a varint. Negative numbers take ten bytes.
  public BinaryEncoder number(long value) {
    ensureCapacity(MAX_NUMBER_BYTES);
    long rest = value;
    for (; (rest & ~0x7fL) != 0; rest >>>= 7) {
      bytes[size++] = (byte) (rest | 0x80);
    }
    bytes[size++] = (byte) rest;
    return this;
  }

  public BinaryEncoder flag(boolean value) {
    return number(value ? 1 : 0);
  }

  public BinaryEncoder optionalFlag(@Nullable Boolean value) {
    return value == null ? flag(false) : flag(true).flag(value);
  }

  /// Writes the ordinal, so new constants may only be appended.
  @SuppressWarnings("EnumOrdinal")
  public BinaryEncoder constant(Enum<?> value) {
    return number(value.ordinal());
  }

  public BinaryEncoder text(String value) {
    var known = texts.putIfAbsent(value, texts.size());
    if (known != null) {
      return number(2L * known + 1);
    }
    var utf8 = value.getBytes(StandardCharsets.UTF_8);
    number(2L * utf8.length);
    ensureCapacity(utf8.length);
    System.arraycopy(utf8, 0, bytes, size, utf8.length);
    size += utf8.length;
    return this;
  }

  public BinaryEncoder bytes(byte[] value) {
    number(value.length);
    ensureCapacity(value.length);
    System.arraycopy(value, 0, bytes, size, value.length);
    size += value.length;
    return this;
  }

  /// Writes a record as JSON, mapped by [io.lumeo.common.json.JsonRecordMapper].
  public BinaryEncoder json(Object value) {
    return bytes(Json.write(value));
  }

  public BinaryEncoder optionalText(@Nullable String value) {
    return value == null ? flag(false) : flag(true).text(value);
  }

  public BinaryEncoder instant(Instant value) {
    return number(value.getEpochSecond()).number(value.getNano());
  }

  public <T> BinaryEncoder list(Collection<T> values, Consumer<T> write) {
    number(values.size());
    values.forEach(write);
    return this;
  }

  public BinaryEncoder texts(Collection<String> values) {
    return list(values, this::text);
  }

  public BinaryEncoder numbers(List<Long> values) {
    return list(values, this::number);
  }

  public int size() {
    return size;
  }

  /// Returns and clears the bytes written since the last call.
  public byte[] drain() {
    var taken = Arrays.copyOf(bytes, size);
    size = 0;
    return taken;
  }

  private void ensureCapacity(int additionalBytes) {
    if (size + additionalBytes > bytes.length) {
      bytes = Arrays.copyOf(bytes, 2 * (size + additionalBytes));
    }
  }
}
