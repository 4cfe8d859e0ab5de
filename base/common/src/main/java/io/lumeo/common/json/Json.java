package io.lumeo.common.json;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStreamReader;
import java.io.OutputStreamWriter;
import java.io.Reader;
import java.io.StringReader;
import java.io.StringWriter;
import java.io.Writer;
import java.math.BigInteger;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.util.DefaultIndenter;
import tools.jackson.core.util.DefaultPrettyPrinter;

/// The JSON parser and writer: text to and from trees of [Map], [List], [String], [Long], [Double],
/// [Boolean] and null, and of [BigInteger] for what has 64 bits and no sign.
///
/// Only Jackson's streaming half is used; [Records] does the data binding.
public final class Json {
  /// Records nest a few levels deep; more is somebody's mistake.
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

  /// The tree, or the record or list of records, on one line.
  public static byte[] write(@Nullable Object value) {
    var bytes = new ByteArrayOutputStream();
    write(value, ObjectWriteContext.empty(), new OutputStreamWriter(bytes, StandardCharsets.UTF_8));
    return bytes.toByteArray();
  }

  /// The same as a string.
  public static String text(@Nullable Object value) {
    return new String(write(value), StandardCharsets.UTF_8);
  }

  /// The same for people: one field a line, indented by two.
  public static String pretty(@Nullable Object value) {
    var indenter = new DefaultIndenter("  ", "\n");
    var printer =
        new DefaultPrettyPrinter().withObjectIndenter(indenter).withArrayIndenter(indenter);
    var text = new StringWriter();
    write(
        value,
        new ObjectWriteContext.Base() {
          @Override
          public tools.jackson.core.PrettyPrinter getPrettyPrinter() {
            return printer.createInstance();
          }

          @Override
          public boolean hasPrettyPrinter() {
            return true;
          }
        },
        text);
    return text.toString();
  }

  private static void write(@Nullable Object value, ObjectWriteContext context, Writer to) {
    try (var out = FACTORY.createGenerator(context, to)) {
      write(out, value);
    }
  }

  /// A tree is not copied, and of a list of records only one item's tree is in memory at a time.
  private static void write(JsonGenerator out, @Nullable Object value) {
    switch (value) {
      case null -> out.writeNull();
      case String string -> out.writeString(string);
      case Boolean truth -> out.writeBoolean(truth);
      case Double number -> out.writeNumber(number);
      case BigInteger number -> out.writeNumber(number);
      case Number number -> out.writeNumber(number.longValue());
      case Collection<?> items -> {
        out.writeStartArray();
        items.forEach(item -> write(out, item));
        out.writeEndArray();
      }
      case Map<?, ?> map -> {
        out.writeStartObject();
        map.forEach((name, item) -> {
          out.writeName(name.toString());
          write(out, item);
        });
        out.writeEndObject();
      }
      default -> {
        var tree = Records.toTree(value);
        if (value.equals(tree)) {
          throw new IllegalArgumentException("no JSON for " + value.getClass());
        }
        write(out, tree);
      }
    }
  }

  /// Reads exactly one JSON value, in UTF-8: given bytes, the parser would try other encodings too.
  ///
  /// @throws InvalidJson if it is not JSON, with the line and column
  public static @Nullable Object read(byte[] text) throws InvalidJson {
    return read("the body", text);
  }

  /// The same for what is not the body of a request or response.
  ///
  /// @param what the text is, for messages: `the file`
  public static @Nullable Object read(String what, byte[] text) throws InvalidJson {
    var decoder = StandardCharsets.UTF_8.newDecoder();
    return read(FACTORY, what, new InputStreamReader(new ByteArrayInputStream(text), decoder));
  }

  /// Reads the output of another program, which may nest deeper and repeat a field, as fio does.
  public static @Nullable Object readOutput(String program, String output) throws InvalidJson {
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

  private static @Nullable Object read(JsonFactory factory, String what, Reader characters)
      throws InvalidJson {
    try (var parser = factory.createParser(ObjectReadContext.empty(), characters)) {
      if (parser.nextToken() == null) {
        throw new InvalidJson(what + " is empty; it must be a JSON object");
      }
      var tree = value(parser, factory.equals(LENIENT));
      if (parser.nextToken() != null) {
        throw new InvalidJson("there is more after the JSON value");
      }
      return tree;
    } catch (JacksonException e) {
      if (e.getCause() instanceof CharacterCodingException) {
        throw new InvalidJson(what + " is not in UTF-8");
      }
      var location = e.getLocation();
      throw new InvalidJson(
          "%s is not JSON: line %d, column %d: %s"
              .formatted(
                  what,
                  location == null ? 1 : location.getLineNr(),
                  location == null ? 1 : location.getColumnNr(),
                  firstLine(e.getOriginalMessage())));
    }
  }

  /// What the parser says, without the words in which it would show the source.
  private static String firstLine(String message) {
    return SOURCE.matcher(message.lines().findFirst().orElse("unreadable")).replaceAll("");
  }

  /// @param mayRepeat whether a field may be there twice; the parser would need a set for each
  ///   object to tell
  private static @Nullable Object value(JsonParser parser, boolean mayRepeat) {
    return switch (parser.currentToken()) {
      case START_OBJECT -> {
        var map = new LinkedHashMap<String, @Nullable Object>();
        while (parser.nextToken() != JsonToken.END_OBJECT) {
          var name = parser.currentName();
          parser.nextToken();
          int before = map.size();
          map.put(name, value(parser, mayRepeat));
          if (map.size() == before && !mayRepeat) {
            throw new StreamReadException(parser, "field '" + name + "' is there twice");
          }
        }
        yield map;
      }
      case START_ARRAY -> {
        var list = new ArrayList<@Nullable Object>();
        while (parser.nextToken() != JsonToken.END_ARRAY) {
          list.add(value(parser, mayRepeat));
        }
        yield list;
      }
      case VALUE_STRING -> parser.getString();
      case VALUE_NUMBER_INT -> wholeNumber(parser);
      case VALUE_NUMBER_FLOAT -> parser.getDoubleValue();
      case VALUE_TRUE -> true;
      case VALUE_FALSE -> false;
      case VALUE_NULL -> null;
      default -> throw new IllegalStateException("unexpected token " + parser.currentToken());
    };
  }

  /// What does not fit in 64 bits is an error of the parser's.
  private static Number wholeNumber(JsonParser parser) {
    if (parser.getNumberType() == JsonParser.NumberType.BIG_INTEGER) {
      var number = parser.getBigIntegerValue();
      if (number.signum() > 0 && number.bitLength() <= Long.SIZE) {
        return number;
      }
    }
    return parser.getLongValue();
  }
}
