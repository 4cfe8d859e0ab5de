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

public record Router(List<Route> routes) {
  /// Rejects two routes with the same method and path.
  public Router {
    var seen = new HashSet<String>();
    for (var route : routes) {
      var name = route.method() + " " + route.template();
      if (!seen.add(name)) {
        throw new IllegalArgumentException("duplicate route " + name);
      }
    }
  }

  /// A route, with the values of its path parameters.
  public record Match(Route route, Map<String, String> path) {
    /// The call for the route's handler.
    ///
    /// @throws IOException if the query is malformed or has an unknown parameter. Public reads
    ///   accept those, because scrapers add their own
    public Call call(Request request, Caller caller) throws IOException {
      var query = request.query();
      boolean isPublicRead = route.role() == null && !request.isChange();
      for (var name : query.keySet()) {
        if (!isPublicRead && !route.hasQuery(name)) {
          throw new StorageException.InvalidArgument(
              "unknown query parameter '%s' for %s".formatted(name, route.template()));
        }
      }
      return new Call(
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
  /// @throws HttpProblem with status 404 or 405 if there is none
  public Match resolve(Request request) throws HttpProblem {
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
  /// @throws HttpProblem if the path is malformed
  public Optional<Match> find(String method, String rawPath) throws HttpProblem {
    var wanted = method.equals("HEAD") ? "GET" : method;
    return matches(rawPath)
        .filter(match -> match.route().method().equals(wanted))
        .min(Comparator.comparingInt(match -> match.path().size()));
  }

  public static HttpProblem notFound(Request request) {
    return new HttpProblem(ProblemCode.NOT_FOUND, "resource " + request.rawPath() + " does not exist");
  }

  public static HttpProblem methodNotAllowed(Request request, String allowed) {
    return new HttpProblem(
        ProblemCode.METHOD_NOT_ALLOWED,
        "%s does not support %s; allowed methods: %s".formatted(request.rawPath(), request.method(), allowed),
        "Allow",
        allowed);
  }

  /// The decoded segments of a path.
  ///
  /// @throws HttpProblem if the path is malformed
  public static List<String> decode(String rawPath) throws HttpProblem {
    if (!rawPath.startsWith("/")) {
      throw new HttpProblem(ProblemCode.BAD_REQUEST, "the path must begin with a slash");
    }
    var names = new ArrayList<String>();
    for (var segment : Route.split(rawPath)) {
      names.add(PercentCoding.decode(segment));
    }
    return names;
  }

  private Stream<Match> matches(String rawPath) throws HttpProblem {
    var segments = decode(rawPath);
    return routes.stream().flatMap(route -> match(route, segments).stream());
  }

  private static Optional<Match> match(Route route, List<String> segments) {
    if (route.segments().size() != segments.size()) {
      return Optional.empty();
    }
    var named = new HashMap<String, String>();
    for (int i = 0; i < segments.size(); i++) {
      var want = route.segments().get(i);
      if (want.startsWith("{")) {
        named.put(want.substring(1, want.length() - 1), segments.get(i));
      } else if (!want.equals(segments.get(i))) {
        return Optional.empty();
      }
    }
    return Optional.of(new Match(route, named));
  }
}
