package io.lumeo.rest;

import io.lumeo.common.Sha256;
import io.lumeo.common.json.Json;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.HttpBodyType;
import io.lumeo.http.RequestContext;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// An object's ETag: a hash of its changeable fields. It is not for caching, since measured fields
/// may differ under the same tag.
final class EntityTag {
  private EntityTag() {}

  /// Runs a read-only call, and adds an ETag if the response is a single object.
  static ApiResponse respondWithTag(ApiRoute route, RequestContext call) throws IOException {
    var response = route.handle(call);
    return route.responseBody() instanceof HttpBodyType.JsonObject
            && !route.isMutating()
            && response.status() == 200
        ? of(route, response.recordableTree())
            .map(tag -> response.withHeader("ETag", tag))
            .orElse(response)
        : response;
  }

  static Optional<String> of(ApiRoute route, @Nullable Object tree) {
    if (!(tree instanceof Map<?, ?> object)) {
      return Optional.empty();
    }
    var values =
        route.versionFields().isEmpty()
            ? List.of(object)
            : route.versionFields().stream().map(object::get).toList();
    return Optional.of("\"" + Sha256.hex(Json.writeString(values)).substring(0, 24) + "\"");
  }

  /// Whether an `If-Match` header names this version.
  static boolean matches(String header, String tag) {
    return Arrays.stream(header.split(",", -1))
        .map(String::strip)
        .anyMatch(wanted -> wanted.equals("*") || wanted.equals(tag));
  }
}
