package io.lumeo.common.binary;

import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A decoder for the output of a [BinaryEncoder]. All read methods throw [IllegalArgumentException]
/// on malformed input. Not thread-safe.
public final class BinaryDecoder {
  private final List<String> texts = new ArrayList<>();
  private byte[] bytes;
  private int position;

  public BinaryDecoder(byte[] bytes) {
    this.bytes = bytes;
  }

  /// Continues with the next bytes from the same encoder.
  public void resume(byte[] next) {
    bytes = next;
    position = 0;
  }

  public boolean isAtEnd() {
    return position == bytes.length;
  }

  public long number() {
    long value = 0;
    for (int shift = 0; shift < Long.SIZE; shift += 7) {
      require(!isAtEnd(), "unexpected end of input");
      byte next = bytes[position++];
      value |= (next & 0x7fL) << shift;
      if (next >= 0) {
        return value;
      }
    }
    throw new IllegalArgumentException("number exceeds 64 bits");
  }

  public int integer() {
    long value = number();
    require(value == (int) value, "number exceeds 32 bits");
    return (int) value;
  }

  /// Reads the number of following elements, each of which takes at least one byte.
  public int count() {
    return checkRange(number(), bytes.length - position + 1L);
  }

  public boolean flag() {
    return checkRange(number(), 2) == 1;
  }

  public @Nullable Boolean optionalFlag() {
    return flag() ? Boolean.valueOf(flag()) : null;
  }

  public <E> E constant(E[] constants) {
    return constants[checkRange(number(), constants.length)];
  }

  public String text() {
    long head = number();
    if ((head & 1) == 1) {
      return texts.get(checkRange(head >>> 1, texts.size()));
    }
    int length = checkRange(head >>> 1, bytes.length - position + 1L);
    var text = new String(bytes, position, length, StandardCharsets.UTF_8);
    position += length;
    texts.add(text);
    return text;
  }

  public byte[] bytes() {
    int length = count();
    require(length <= bytes.length - position, "unexpected end of input");
    position += length;
    return Arrays.copyOfRange(bytes, position - length, position);
  }

  public <T> T json(Class<T> type) {
    try {
      return JsonRecordMapper.fromTree(Json.read(bytes()), type);
    } catch (InvalidJsonException e) {
      throw new IllegalArgumentException("unknown record: " + e.getMessage(), e);
    }
  }

  public @Nullable String optionalText() {
    return flag() ? text() : null;
  }

  public Instant instant() {
    long seconds = number();
    require(
        seconds >= Instant.MIN.getEpochSecond() && seconds <= Instant.MAX.getEpochSecond(),
        "timestamp out of range");
    return Instant.ofEpochSecond(seconds, checkRange(number(), 1_000_000_000));
  }

  public <T> List<T> list(Supplier<T> read) {
    int count = count();
    var values = new ArrayList<T>(count);
    while (values.size() < count) {
      values.add(read.get());
    }
    return Collections.unmodifiableList(values);
  }

  public List<String> texts() {
    return list(this::text);
  }

  public SortedSet<String> sortedTexts() {
    return Collections.unmodifiableSortedSet(new TreeSet<>(texts()));
  }

  public List<Long> numbers() {
    return list(this::number);
  }

  public static void require(boolean condition, String message) {
    if (!condition) {
      throw new IllegalArgumentException(message);
    }
  }

  private static int checkRange(long value, long limit) {
    require(value >= 0 && value < limit, "number out of range");
    return (int) value;
  }
}
