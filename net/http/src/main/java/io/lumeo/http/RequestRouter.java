package io.lumeo.http;

import io.lumeo.block.StorageException;
import io.lumeo.problem.ProblemCode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/// Finds the route of a method and a path. A literal segment takes precedence over a parameter, and
/// `HEAD` is routed as `GET`. Thread-safe.

public record RequestRouter(List<ApiRoute> routes) {
  /// Rejects two routes with the same method and path.
  public RequestRouter {
    var seen = new HashSet<String>();
    for (var route : routes) {
      var name = route.method() + " " + route.template();
      if (!seen.add(name)) {
        throw new IllegalArgumentException("duplicate route " + name);
      }
    }
  }

  /// A route, with the values of its path parameters.
  public record RouteMatch(ApiRoute route, Map<String, String> path) {
    /// The call for the route's handler.
    ///
    /// @throws IOException if the query is malformed or has an unknown parameter. Public reads
    ///   accept those, because scrapers add their own
    public RequestContext call(HttpServerRequest request, CallerIdentity caller)
        throws IOException {
      var query = request.query();
      boolean isPublicRead = route.role() == null && !request.isMutating();
      for (var name : query.keySet()) {
        if (!isPublicRead && !route.hasQuery(name)) {
          throw new StorageException.InvalidArgument(
              "unknown query parameter '%s' for %s".formatted(name, route.template()));
        }
      }
      return new RequestContext(
          caller,
          request.target(),
          path,
          query,
          request.headers(),
          request.body(),
          request.progress(),
          new AtomicBoolean());
    }
  }

  /// The route of a request.
  ///
  /// @throws HttpProblemException with status 404 or 405 if there is none
  public RouteMatch resolve(HttpServerRequest request) throws HttpProblemException {
    var match = find(request.method(), request.rawPath());
    if (match.isPresent()) {
      return match.get();
    }
    var allowed =
        matches(request.rawPath())
            .map(other -> other.route().method())
            .distinct()
            .sorted()
            .toList();
    throw allowed.isEmpty()
        ? notFound(request)
        : methodNotAllowed(request, String.join(", ", allowed));
  }

  /// Returns the matching route, if any.
  ///
  /// @param rawPath still percent-encoded: an encoded slash is part of a segment
  /// @throws HttpProblemException if the path is malformed
  public Optional<RouteMatch> find(String method, String rawPath) throws HttpProblemException {
    var routedMethod = method.equals("HEAD") ? "GET" : method;
    return matches(rawPath)
        .filter(match -> match.route().method().equals(routedMethod))
        .min(Comparator.comparingInt(match -> match.path().size()));
  }

  public static HttpProblemException notFound(HttpServerRequest request) {
    return new HttpProblemException(
        ProblemCode.NOT_FOUND, "resource " + request.rawPath() + " does not exist");
  }

  public static HttpProblemException methodNotAllowed(HttpServerRequest request, String allowed) {
    return new HttpProblemException(
        ProblemCode.METHOD_NOT_ALLOWED,
        "%s does not support %s; allowed methods: %s"
            .formatted(request.rawPath(), request.method(), allowed),
        "Allow",
        allowed);
  }

  /// The decoded segments of a path.
  ///
  /// @throws HttpProblemException if the path is malformed
  public static List<String> decode(String rawPath) throws HttpProblemException {
    if (!rawPath.startsWith("/")) {
      throw new HttpProblemException(ProblemCode.BAD_REQUEST, "the path must begin with a slash");
    }
    var names = new ArrayList<String>();
    for (var segment : ApiRoute.split(rawPath)) {
      names.add(PercentEncoding.decode(segment));
    }
    return names;
  }

  private Stream<RouteMatch> matches(String rawPath) throws HttpProblemException {
    var segments = decode(rawPath);
    return routes.stream().flatMap(route -> match(route, segments).stream());
  }

  private static Optional<RouteMatch> match(ApiRoute route, List<String> segments) {
    if (route.segments().size() != segments.size()) {
      return Optional.empty();
    }
    var named = new HashMap<String, String>();
    for (int i = 0; i < segments.size(); i++) {
      var expected = route.segments().get(i);
      if (expected.startsWith("{")) {
        named.put(expected.substring(1, expected.length() - 1), segments.get(i));
      } else if (!expected.equals(segments.get(i))) {
        return Optional.empty();
      }
    }
    return Optional.of(new RouteMatch(route, named));
  }
}
