package io.lumeo.rest;

import io.lumeo.storage.InvalidJson;
import io.lumeo.storage.Json;
import io.lumeo.storage.Sha256;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// An object's ETag: a hash of its changeable fields. It is not for caching, since measured fields
/// may differ under the same tag.
final class EntityTag {
  private EntityTag() {}

  /// The version in an answer to a GET; empty when that is no object.
  ///
  /// @param route that answered
  static Optional<String> of(Route route, Answer answer) throws InvalidJson {
    return answer.status() == 200 ? of(route, answer.keptTree()) : Optional.empty();
  }

  static Optional<String> of(Route route, @Nullable Object tree) {
    if (!(tree instanceof Map<?, ?> object)) {
      return Optional.empty();
    }
    var values = new ArrayList<@Nullable Object>();
    if (route.versionedBy().isEmpty()) {
      values.add(object);
    }
    for (var field : route.versionedBy()) {
      values.add(object.get(field));
    }
    return Optional.of("\"" + Sha256.hex(Json.write(values)).substring(0, 24) + "\"");
  }

  /// Whether an `If-Match` header names this version.
  static boolean isIn(String header, String tag) {
    return Arrays.stream(header.split(",", -1))
        .map(String::strip)
        .anyMatch(wanted -> wanted.equals("*") || wanted.equals(tag));
  }
}
