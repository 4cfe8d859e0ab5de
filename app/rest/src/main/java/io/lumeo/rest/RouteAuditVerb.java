package io.lumeo.rest;

import io.lumeo.http.ApiRoute;
import java.util.List;

/// A route's audit verb: `POST /api/v1/systems/S/volumes` is `volume.create`, and `POST
/// /api/v1/systems/S/volumes/{volume}/rollback` is `volume.rollback`. The system is not part of it.
final class RouteAuditVerb {
  private RouteAuditVerb() {}

  static String of(ApiRoute route) {
    var nouns = nouns(route);
    return isAction(route)
        ? nouns.get(nouns.size() - 2) + "." + nouns.getLast()
        : nouns.getLast() + "." + of(route.method());
  }

  /// Whether the path ends with an action on its object.
  static boolean isAction(ApiRoute route) {
    return nouns(route).size() > 1 && !route.template().endsWith("}");
  }

  private static List<String> nouns(ApiRoute route) {
    return route.segments().stream()
        .filter(segment -> !segment.startsWith("{"))
        .filter(segment -> !List.of("api", "v1", "systems").contains(segment))
        .map(RouteAuditVerb::singular)
        .toList();
  }

  private static String of(String method) {
    return switch (method) {
      case "POST" -> "create";
      case "DELETE" -> "delete";
      default -> "change";
    };
  }

  private static String singular(String word) {
    if (word.endsWith("ies")) {
      return word.substring(0, word.length() - 3) + "y";
    }
    return word.endsWith("s") ? word.substring(0, word.length() - 1) : word;
  }
}
