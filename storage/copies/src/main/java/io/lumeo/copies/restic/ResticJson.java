package io.lumeo.copies.restic;

import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Reads the fields of restic's JSON documents. Unknown fields are ignored, because newer versions
/// of restic add some.
final class ResticJson {
  private ResticJson() {}

  static String text(@Nullable Object tree, String field) throws InvalidJsonException {
    if (Json.at(tree, field) instanceof String text) {
      return text;
    }
    throw invalid(field);
  }

  /// Go omits empty values.
  static String textOrEmpty(@Nullable Object tree, String field) throws InvalidJsonException {
    return Json.at(tree, field) == null ? "" : text(tree, field);
  }

  /// A number from 0 to `Integer.MAX_VALUE`; 0 if it is omitted.
  static int number(@Nullable Object tree, String field) throws InvalidJsonException {
    return switch (Json.at(tree, field)) {
      case null -> 0;
      case Long number when number >= 0 && number <= Integer.MAX_VALUE -> number.intValue();
      default -> throw invalid(field);
    };
  }

  static List<?> list(@Nullable Object tree, String field) throws InvalidJsonException {
    return switch (Json.at(tree, field)) {
      case null -> List.of();
      case List<?> items -> items;
      default -> throw invalid(field);
    };
  }

  static ResticId id(@Nullable Object tree, String field) throws InvalidJsonException {
    return ResticId.parse(text(tree, field)).orElseThrow(() -> invalid(field));
  }

  static byte[] base64(@Nullable Object tree, String field) throws InvalidJsonException {
    try {
      return Base64.getDecoder().decode(text(tree, field));
    } catch (IllegalArgumentException _) {
      throw invalid(field);
    }
  }

  static Instant time(@Nullable Object tree, String field) throws InvalidJsonException {
    try {
      return OffsetDateTime.parse(text(tree, field)).toInstant();
    } catch (DateTimeException _) {
      throw invalid(field);
    }
  }

  static InvalidJsonException invalid(String field) {
    return new InvalidJsonException("field '%s' is missing or invalid".formatted(field));
  }
}
