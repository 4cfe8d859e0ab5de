package io.lumeo.rest;

import io.lumeo.block.StorageException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;

/// Finds the route of a method and a path.
final class Router {
  private final List<Known> routes;

  Router(List<Route> routes) {
    this.routes =
        routes.stream().map(route -> new Known(route, Route.segments(route.template()))).toList();
  }

  /// A route with the segments of its template.
  private record Known(Route route, List<String> template) {
    /// The named segments when the path is one of this route, whatever the method.
    Optional<Map<String, String>> match(List<String> segments) {
      if (template.size() != segments.size()) {
        return Optional.empty();
      }
      var named = new HashMap<String, String>();
      for (int i = 0; i < template.size(); i++) {
        var want = template.get(i);
        if (want.startsWith("{")) {
          named.put(want.substring(1, want.length() - 1), segments.get(i));
        } else if (!want.equals(segments.get(i))) {
          return Optional.empty();
        }
      }
      return Optional.of(named);
    }
  }

  /// What a request leads to.
  sealed interface Found {
    /// This route, with the named segments of the path.
    record Resource(Route route, Map<String, String> path) implements Found {}

    /// There is such a resource, but it takes other methods.
    record OtherMethods(String allowed) implements Found {}

    /// There is no such resource.
    record Nothing() implements Found {}
  }

  /// @param rawPath as it was sent: an encoded slash belongs to a name
  Found find(String method, String rawPath) throws StorageException {
    var segments = decode(rawPath);
    var allowed = new TreeSet<String>();
    for (var known : routes) {
      var route = known.route();
      var named = known.match(segments);
      if (named.isPresent()) {
        if (route.method().equals(method)) {
          return new Found.Resource(route, named.get());
        }
        allowed.add(route.method());
      }
    }
    return allowed.isEmpty()
        ? new Found.Nothing()
        : new Found.OtherMethods(String.join(", ", allowed));
  }

  /// The names in a path.
  static List<String> decode(String rawPath) throws StorageException {
    try {
      return Route.segments(rawPath).stream()
          .map(segment -> URLDecoder.decode(segment.replace("+", "%2B"), StandardCharsets.UTF_8))
          .toList();
    } catch (IllegalArgumentException e) {
      throw new StorageException.InvalidArgument(
          "the path is not encoded as it should be: " + e.getMessage());
    }
  }
}
