package io.lumeo.common.json;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStreamReader;
import java.io.OutputStreamWriter;
import java.io.Reader;
import java.io.StringReader;
import java.math.BigInteger;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.util.DefaultIndenter;
import tools.jackson.core.util.DefaultPrettyPrinter;

/// The JSON parser and writer. It converts text to and from trees of [Map], [java.util.List],
/// [String], [Long], [Double], [Boolean] and null, with [BigInteger] for unsigned 64-bit values.
///
/// [JsonRecordMapper] binds such trees to records. Thread-safe.
public final class Json {
  /// Records nest only a few levels deep, so deeper input is an error.
  private static final int MAX_DEPTH = 16;

  private static final Pattern SOURCE = Pattern.compile("\\s*\\((?:start marker at )?\\[Source:.*");

  private static final JsonFactory FACTORY =
      JsonFactory.builder()
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNestingDepth(MAX_DEPTH)
                  .maxNumberLength(32)
                  .build())
          .build();

  private static final JsonFactory LENIENT = new JsonFactory();

  private Json() {}

  /// Serializes a tree, a record or a list of records as one line of UTF-8.
  public static byte[] write(@Nullable Object value) {
    var bytes = new ByteArrayOutputStream();
    JsonMappers.CLIENT.writeValue(new OutputStreamWriter(bytes, StandardCharsets.UTF_8), value);
    return bytes.toByteArray();
  }

  /// Like [#write], but returns a string.
  public static String writeString(@Nullable Object value) {
    return new String(write(value), StandardCharsets.UTF_8);
  }

  /// Serializes a value for display: one field per line, indented by two spaces.
  public static String writePretty(@Nullable Object value) {
    var indenter = new DefaultIndenter("  ", "\n");
    return JsonMappers.CLIENT
        .writer()
        .with(new DefaultPrettyPrinter().withObjectIndenter(indenter).withArrayIndenter(indenter))
        .writeValueAsString(value);
  }

  /// Parses exactly one JSON value from a request or response body. Only UTF-8 is accepted.
  ///
  /// @throws InvalidJsonException if it is malformed; the message gives the line and column
  public static @Nullable Object read(byte[] text) throws InvalidJsonException {
    return read("the body", text);
  }

  /// Parses exactly one JSON value from any source.
  ///
  /// @param source describes the input in messages: `the file`
  /// @throws InvalidJsonException if it is malformed or not UTF-8
  public static @Nullable Object read(String source, byte[] text) throws InvalidJsonException {
    var decoder = StandardCharsets.UTF_8.newDecoder();
    return read(FACTORY, source, new InputStreamReader(new ByteArrayInputStream(text), decoder));
  }

  /// Reads the output of another program, which may nest deeper and repeat a field, as fio does.
  ///
  /// @throws InvalidJsonException if the output is malformed
  public static @Nullable Object readOutput(String program, String output)
      throws InvalidJsonException {
    return read(LENIENT, "the output of " + program, new StringReader(output));
  }

  /// The value at a path of field names in a tree; null if there is none.
  public static @Nullable Object at(@Nullable Object tree, String... path) {
    var value = tree;
    for (var name : path) {
      value = value instanceof Map<?, ?> fields ? fields.get(name) : null;
    }
    return value;
  }

  private static @Nullable Object read(JsonFactory factory, String source, Reader characters)
      throws InvalidJsonException {
    try (var parser = factory.createParser(ObjectReadContext.empty(), characters)) {
      if (parser.nextToken() == null) {
        throw new InvalidJsonException(source + " is empty; it must be a JSON object");
      }
      var tree = value(parser, factory.equals(LENIENT));
      if (parser.nextToken() != null) {
        throw new InvalidJsonException("unexpected content after the JSON value");
      }
      return tree;
    } catch (JacksonException e) {
      if (e.getCause() instanceof CharacterCodingException) {
        throw new InvalidJsonException(source + " is not valid UTF-8");
      }
      var location = e.getLocation();
      throw new InvalidJsonException(
          "%s is not JSON: line %d, column %d: %s"
              .formatted(
                  source,
                  location == null ? 1 : location.getLineNr(),
                  location == null ? 1 : location.getColumnNr(),
                  firstLine(e.getOriginalMessage())));
    }
  }

  /// The first line of the parser's message, without its source reference.
  private static String firstLine(String message) {
    return SOURCE.matcher(message.lines().findFirst().orElse("unreadable")).replaceAll("");
  }

  /// @param allowDuplicates whether duplicate fields are allowed; the parser's own check would
  ///   allocate a set per object
  private static @Nullable Object value(JsonParser parser, boolean allowDuplicates) {
    return switch (parser.currentToken()) {
      case START_OBJECT -> {
        var map = new LinkedHashMap<String, @Nullable Object>();
        while (parser.nextToken() != JsonToken.END_OBJECT) {
          var name = parser.currentName();
          parser.nextToken();
          int before = map.size();
          map.put(name, value(parser, allowDuplicates));
          if (map.size() == before && !allowDuplicates) {
            throw new StreamReadException(parser, "field '" + name + "' appears twice");
          }
        }
        yield map;
      }
      case START_ARRAY -> {
        var list = new ArrayList<@Nullable Object>();
        while (parser.nextToken() != JsonToken.END_ARRAY) {
          list.add(value(parser, allowDuplicates));
        }
        yield list;
      }
      case VALUE_STRING -> parser.getString();
      case VALUE_NUMBER_INT -> readInteger(parser);
      case VALUE_NUMBER_FLOAT -> parser.getDoubleValue();
      case VALUE_TRUE -> true;
      case VALUE_FALSE -> false;
      case VALUE_NULL -> null;
      default -> throw new IllegalStateException("unexpected token " + parser.currentToken());
    };
  }

  /// The parser rejects values that do not fit in 64 bits.
  private static Number readInteger(JsonParser parser) {
    if (parser.getNumberType() == JsonParser.NumberType.BIG_INTEGER) {
      var number = parser.getBigIntegerValue();
      if (number.signum() > 0 && number.bitLength() <= Long.SIZE) {
        return number;
      }
    }
    return parser.getLongValue();
  }
}
