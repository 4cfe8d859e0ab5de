package io.lumeo.ceph.report;

import io.lumeo.block.StorageException.CommandFailed;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// A value in the JSON output of a Ceph tool. Unknown fields are ignored, since every release adds
/// some; a missing required field is an error, never zero.
///
/// @param path the value's location, for messages
public record CephJsonValue(String program, String path, @Nullable Object value) {
  /// `rbd` prints the times of its zone, which is UTC for all commands, as `ctime` does.
  private static final DateTimeFormatter CTIME =
      DateTimeFormatter.ofPattern("EEE MMM ppd HH:mm:ss uuuu", Locale.ENGLISH);

  private static final Pattern STRING_OR_NON_NUMBER =
      Pattern.compile("\"[^\"\\\\]*+(?:\\\\.[^\"\\\\]*+)*+\"|(-?\\b(?:inf|nan)\\b)");

  public static CephJsonValue parse(String program, String output) throws CommandFailed {
    try {
      return new CephJsonValue(
          program,
          "",
          output.isBlank() ? null : Json.readOutput(program, withoutNonNumbers(output)));
    } catch (InvalidJsonException e) {
      throw new CommandFailed(String.valueOf(e.getMessage()), e);
    }
  }

  /// Ceph prints a floating-point value that is not finite as C does, which is not JSON.
  private static String withoutNonNumbers(String output) {
    return STRING_OR_NON_NUMBER
        .matcher(output)
        .replaceAll(found -> found.group(1) == null ? "$0" : "null");
  }

  public CephJsonValue at(String field) {
    return new CephJsonValue(program, path + "." + field, Json.at(value, field));
  }

  public boolean isPresent() {
    return value != null;
  }

  /// The elements of an array; empty if the value is absent.
  public List<CephJsonValue> elements() throws CommandFailed {
    if (value == null) {
      return List.of();
    }
    if (value instanceof List<?> elements) {
      return elements.stream()
          .map(element -> new CephJsonValue(program, path + "[]", element))
          .toList();
    }
    throw unexpected();
  }

  /// The field names of an object; empty if the value is absent.
  public List<String> fieldNames() {
    return value instanceof Map<?, ?> fields
        ? fields.keySet().stream().map(String::valueOf).toList()
        : List.of();
  }

  public String text() throws CommandFailed {
    if (value instanceof String text) {
      return text;
    }
    throw unexpected();
  }

  public String textOr(String absent) throws CommandFailed {
    return value == null ? absent : text();
  }

  public long asLong() throws CommandFailed {
    return number().longValue();
  }

  public double asDouble() throws CommandFailed {
    return number().doubleValue();
  }

  /// Some tools print numbers as strings.
  private Number number() throws CommandFailed {
    return switch (value) {
      case Number number -> number;
      case String text when text.matches("\\d{1,18}") -> Long.valueOf(text);
      case null, default -> throw unexpected();
    };
  }

  /// `rbd` prints `"true"` where `ceph` prints `true`.
  public boolean isTrue() {
    return String.valueOf(value).equals("true");
  }

  /// Empty for objects created before Ceph recorded timestamps.
  public Optional<Instant> time() throws CommandFailed {
    try {
      return textOr("").isEmpty()
          ? Optional.empty()
          : Optional.of(LocalDateTime.parse(text(), CTIME).toInstant(ZoneOffset.UTC));
    } catch (DateTimeParseException _) {
      throw unexpected();
    }
  }

  private CommandFailed unexpected() {
    return new CommandFailed(
        "cannot parse the output of %s at '%s'; Lumeo supports Ceph 16 to 18"
            .formatted(program, path));
  }
}
