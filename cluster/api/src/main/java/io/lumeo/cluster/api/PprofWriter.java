package io.lumeo.cluster.api;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.GZIPOutputStream;

/// Writes a profile with two values per stack in `pprof` format, a gzipped protocol buffer. Field
/// numbers follow `profile.proto` in github.com/google/pprof.
final class PprofWriter {
  private static final int SAMPLE_TYPE = 1;
  private static final int SAMPLE = 2;
  private static final int LOCATION = 4;
  private static final int FUNCTION = 5;
  private static final int STRING_TABLE = 6;
  private static final int DURATION_NANOS = 10;

  /// A stack frame; `line` is 0 if unknown.
  record Frame(String function, int line) {}

  private record SampleValues(long count, long amount) {}

  private final ProtobufMessage profile = new ProtobufMessage();
  private final Map<String, Long> strings = new LinkedHashMap<>(Map.of("", 0L));
  private final Map<String, Long> functions = new LinkedHashMap<>();
  private final Map<Frame, Long> locations = new LinkedHashMap<>();
  private final Map<List<Long>, SampleValues> samples = new LinkedHashMap<>();

  PprofWriter(String countName, String countUnit, String amountName, String amountUnit) {
    profile.put(
        SAMPLE_TYPE, new ProtobufMessage().put(1, string(countName)).put(2, string(countUnit)));
    profile.put(
        SAMPLE_TYPE, new ProtobufMessage().put(1, string(amountName)).put(2, string(amountUnit)));
  }

  /// Adds to the values of a stack, whose innermost frame is the first.
  void add(List<Frame> stack, long count, long amount) {
    samples.merge(
        stack.stream().map(this::location).toList(),
        new SampleValues(count, amount),
        (a, b) -> new SampleValues(a.count() + b.count(), a.amount() + b.amount()));
  }

  /// Ends the profile; to be called once.
  byte[] gzipped(Duration duration) throws IOException {
    samples.forEach((stack, values) -> {
      var sample = new ProtobufMessage();
      stack.forEach(location -> sample.put(1, location));
      profile.put(SAMPLE, sample.put(2, values.count()).put(2, values.amount()));
    });
    strings
        .keySet()
        .forEach(text -> profile.put(STRING_TABLE, text.getBytes(StandardCharsets.UTF_8)));
    profile.put(DURATION_NANOS, duration.toNanos());
    var bytes = new ByteArrayOutputStream();
    try (var gzip = new GZIPOutputStream(bytes)) {
      profile.bytes.writeTo(gzip);
    }
    return bytes.toByteArray();
  }

  private long location(Frame frame) {
    return locations.computeIfAbsent(
        frame,
        _ -> {
          long id = locations.size() + 1L;
          var line = new ProtobufMessage().put(1, function(frame.function())).put(2, frame.line());
          profile.put(LOCATION, new ProtobufMessage().put(1, id).put(4, line));
          return id;
        });
  }

  private long function(String name) {
    return functions.computeIfAbsent(
        name,
        _ -> {
          long id = functions.size() + 1L;
          profile.put(FUNCTION, new ProtobufMessage().put(1, id).put(2, string(name)));
          return id;
        });
  }

  private long string(String text) {
    return strings.computeIfAbsent(text, _ -> (long) strings.size());
  }

  /// A message of a protocol buffer, written field by field.
  private static final class ProtobufMessage {
    private static final int LENGTH_DELIMITED = 2;

    final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

    ProtobufMessage put(int field, long number) {
      varint((long) field << 3);
      varint(number);
      return this;
    }

    ProtobufMessage put(int field, ProtobufMessage inner) {
      return put(field, inner.bytes.toByteArray());
    }

    ProtobufMessage put(int field, byte[] content) {
      varint(((long) field << 3) | LENGTH_DELIMITED);
      varint(content.length);
      bytes.writeBytes(content);
      return this;
    }

    private void varint(long number) {
      long rest = number;
      for (; rest >>> 7 != 0; rest >>>= 7) {
        bytes.write((int) ((rest & 0x7f) | 0x80));
      }
      bytes.write((int) rest);
    }
  }
}
