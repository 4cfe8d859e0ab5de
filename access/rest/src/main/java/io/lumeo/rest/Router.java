package io.lumeo.rest;

import io.lumeo.block.StorageException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// Finds the route of a method and a path.
record Router(List<Route> routes) {
  /// A route, with the named segments of the path that led to it.
  record Match(Route route, Map<String, String> path) {}

  /// @param rawPath as it was sent: an encoded slash belongs to a name
  Optional<Match> find(String method, String rawPath) throws StorageException {
    return matches(rawPath).filter(match -> match.route().method().equals(method)).findFirst();
  }

  /// The methods that a path takes; none if there is no such resource.
  List<String> methods(String rawPath) throws StorageException {
    return matches(rawPath).map(match -> match.route().method()).distinct().sorted().toList();
  }

  private Stream<Match> matches(String rawPath) throws StorageException {
    var segments = decode(rawPath);
    return routes.stream().flatMap(route -> match(route, segments).stream());
  }

  private static Optional<Match> match(Route route, List<String> segments) {
    if (route.segments.size() != segments.size()) {
      return Optional.empty();
    }
    var named = new HashMap<String, String>();
    for (int i = 0; i < segments.size(); i++) {
      var want = route.segments.get(i);
      if (want.startsWith("{")) {
        named.put(want.substring(1, want.length() - 1), segments.get(i));
      } else if (!want.equals(segments.get(i))) {
        return Optional.empty();
      }
    }
    return Optional.of(new Match(route, named));
  }

  /// The names in a path.
  static List<String> decode(String rawPath) throws StorageException {
    try {
      return Route.segments(rawPath).stream().map(Router::unescape).toList();
    } catch (IllegalArgumentException e) {
      throw new StorageException.InvalidArgument(
          "the path is not encoded as it should be: " + e.getMessage());
    }
  }

  /// In a path, unlike a form, a plus is not a blank.
  static String unescape(String text) {
    return URLDecoder.decode(text.replace("+", "%2B"), StandardCharsets.UTF_8);
  }
}
