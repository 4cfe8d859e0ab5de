package io.lumeo.rest;

import io.lumeo.accounts.Caller;
import io.lumeo.accounts.Role;
import io.lumeo.accounts.Scope;
import io.lumeo.block.StorageException;
import io.lumeo.storage.Records;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// One resource and method: `GET /api/v1/users/{user}`.
///
/// Reading needs a viewer and changing an operator, unless the route [says otherwise][#needs].
///
/// @param summary what it does, in some words
/// @param role that the caller must have, or null when everybody may ask
/// @param isChange whether it can change anything, and is written down
/// @param versionedBy the fields of the answer that others change, when they are not all
/// @param queries the query parameters it knows, with their JSON types
/// @param takes the body of the request
/// @param status of the answer, when it goes well
/// @param gives the body of the answer
/// @param deadline after which the caller is answered; only a change that has begun goes on
public record Route(
    String method,
    String template,
    String summary,
    @Nullable Role role,
    boolean isChange,
    List<String> versionedBy,
    Map<String, String> queries,
    Shape takes,
    int status,
    Shape gives,
    Duration deadline,
    Action action) {
  /// The query parameter that asks what a change would do, and has nothing done.
  public static final String DRY_RUN = "dryRun";

  /// The deadline of what reads a whole volume or record, or asks other hosts.
  public static final Duration LONG_DEADLINE = Duration.ofMinutes(15);

  private static final Duration USUAL_DEADLINE = Duration.ofMinutes(1);
  private static final List<String> API = List.of("api", "v1");

  /// What it does.
  @FunctionalInterface
  public interface Action {
    Answer answer(Call call) throws IOException;
  }

  /// A route that takes nothing and gives nothing.
  public static Route of(String method, String template, String summary, Action action) {
    var isChange = !method.equals("GET");
    return new Route(
        method,
        template,
        summary,
        isChange ? Role.OPERATOR : Role.VIEWER,
        isChange,
        List.of(),
        Map.of(),
        Shape.nothing(),
        204,
        Shape.nothing(),
        isChange ? LONG_DEADLINE : USUAL_DEADLINE,
        action);
  }

  /// The same for everybody.
  public Route open() {
    return with(null, isChange);
  }

  /// The same, requiring this role.
  public Route needs(Role needed) {
    return with(needed, isChange);
  }

  /// The same for a pure computation: viewers may ask for it.
  public Route harmless() {
    return with(Role.VIEWER, false).within(USUAL_DEADLINE);
  }

  /// The same of a change of storage. `ChangeService` records that, so the request itself is
  /// recorded only if it is refused [before][Call#markRecorded].
  public Route changingStorage() {
    return new Route(
        method,
        template,
        summary,
        role,
        isChange,
        versionedBy,
        queries,
        takes,
        status,
        gives,
        deadline,
        new StorageChange(action));
  }

  private record StorageChange(Action action) implements Action {
    @Override
    public Answer answer(Call call) throws IOException {
      return action.answer(call);
    }
  }

  boolean isStorageChange() {
    return action instanceof StorageChange;
  }

  /// The same with another deadline.
  public Route within(Duration limit) {
    return new Route(
        method,
        template,
        summary,
        role,
        isChange,
        versionedBy,
        queries,
        takes,
        status,
        gives,
        limit,
        action);
  }

  private Route with(@Nullable Role needed, boolean changes) {
    return new Route(
        method,
        template,
        summary,
        needed,
        changes,
        versionedBy,
        queries,
        takes,
        status,
        gives,
        deadline,
        action);
  }

  /// The same for an object that has measurements among its fields: only a change of these fields
  /// makes another version of it, which `If-Match` can ask for.
  public Route versionedBy(String... fields) {
    return new Route(
        method,
        template,
        summary,
        role,
        isChange,
        List.of(fields),
        queries,
        takes,
        status,
        gives,
        deadline,
        action);
  }

  /// The same with one more query parameter.
  ///
  /// @param type as JSON Schema calls it
  public Route asking(String query, String type) {
    var all = new TreeMap<>(queries);
    all.put(query, type);
    return new Route(
        method,
        template,
        summary,
        role,
        isChange,
        versionedBy,
        all,
        takes,
        status,
        gives,
        deadline,
        action);
  }

  /// The same of a list that can be narrowed to items with certain values in these fields: see
  /// [Page#narrowed].
  public Route narrowedBy(String... fields) {
    var route = this;
    for (var field : fields) {
      route = route.asking(field, "string");
    }
    return route;
  }

  /// The same of a long list, which is answered as a [Page].
  public Route paged() {
    return asking("limit", "integer").asking("after", "string");
  }

  public Route taking(Shape body) {
    return with(body, status, gives);
  }

  public Route giving(Shape body) {
    return with(takes, 200, body);
  }

  /// What it gives is new.
  public Route making(Shape body) {
    return with(takes, 201, body);
  }

  private Route with(Shape taken, int answered, Shape given) {
    return new Route(
        method,
        template,
        summary,
        role,
        isChange,
        versionedBy,
        queries,
        taken,
        answered,
        given,
        deadline,
        action);
  }

  /// Whether it changes fields of one object, which is soon done.
  boolean isUpdate() {
    return method.equals("PATCH") || method.equals("PUT");
  }

  /// Whether it changes one object that there is already.
  boolean hasObject() {
    return isUpdate() || template.contains("{");
  }

  /// The path of that object: a path may go on with what is to be done to it.
  String pathOfObject(String rawPath) {
    return isUpdate() || template.endsWith("}")
        ? rawPath
        : rawPath.substring(0, Math.max(1, rawPath.lastIndexOf('/')));
  }

  /// Refuses a caller without the role, and a token for something else.
  ///
  /// @param rawPath that is asked for
  void admit(Caller caller, String rawPath) throws StorageException {
    if (role != null && !caller.role().includes(role)) {
      throw new StorageException.Denied(
          "%s is %s and this needs %s; ask an administrator"
              .formatted(caller.name(), Records.word(caller.role()), Records.word(role)));
    }
    if (!caller.reaches(resource(Router.decode(rawPath)))) {
      throw new StorageException.Denied(
          "the token of %s is for %s only; ask an administrator for one that is for this too"
              .formatted(
                  caller.name(),
                  caller.scopes().stream().map(Scope::path).collect(Collectors.joining(", "))));
    }
  }

  /// Whether a token of this scope could be for it, or for something that it can be asked about.
  boolean liesIn(Scope scope) {
    var names = scope.names();
    var template = resource(segments(template()));
    return names.size() <= template.size()
        && IntStream.range(0, names.size())
            .allMatch(i -> template.get(i).startsWith("{") || template.get(i).equals(names.get(i)));
  }

  /// The names by which scopes know what a path leads to: `volumes`, `db`.
  private static List<String> resource(List<String> segments) {
    return segments.size() > API.size() && segments.subList(0, API.size()).equals(API)
        ? segments.subList(API.size(), segments.size())
        : segments;
  }

  static List<String> segments(String path) {
    return Arrays.asList(path.substring(1).split("/", -1));
  }
}
