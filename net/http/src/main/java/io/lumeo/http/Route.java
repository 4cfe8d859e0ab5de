package io.lumeo.http;

import io.lumeo.block.StorageException;
import io.lumeo.common.json.JsonRecordMapper;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// An API endpoint: a method, a path template and a handler, such as `GET /api/v1/users/{user}`.
///
/// By default, reads require the viewer role and changes the operator role; see [#needs].
///
/// The fluent methods modify the route in place: call them only before the server starts.
public final class Route {
  /// The query parameter that previews a change without applying it.
  public static final String DRY_RUN = "dryRun";

  /// The deadline for requests that read an entire volume or record, or contact other hosts.
  public static final Duration LONG_DEADLINE = Duration.ofMinutes(15);

  private static final Duration USUAL_DEADLINE = Duration.ofMinutes(1);
  private static final List<String> API = List.of("api", "v1");

  private final String method;
  private final String template;
  private final Action action;
  private final List<String> segments;
  private final String summary;

  /// The required role; null for a public route.
  private @Nullable Role role;

  /// Whether the route can change state, and is therefore audited.
  private boolean isChange;

  private boolean isStorageChange;

  /// Whether it is audited although it changes nothing.
  private boolean isAuditedRead;

  /// The response fields that determine its version; empty for all.
  private List<String> versionFields = List.of();

  /// The accepted query parameters, with their JSON schemas.
  final Map<String, Map<String, String>> queries = new TreeMap<>();

  /// The request and response body types, and the success status.
  private Shape takes = new Shape.Nothing();

  private Shape gives = new Shape.Nothing();
  int status = 204;

  /// The response type of a dry run, if it differs.
  @Nullable Class<?> rehearsal;

  /// The time after which the caller gets a response. Only a change that has started continues.
  private Duration deadline;

  /// A route's handler.
  @FunctionalInterface
  public interface Action {
    /// Handles a call. It may block, and runs concurrently with others.
    ///
    /// @throws Exception becomes an [ErrorResponse], with the code of a
    ///     [io.lumeo.problem.ProblemSource]
    Answer answer(Call call) throws Exception;
  }

  private Route(String method, String template, String summary, Action action) {
    this.method = method;
    this.template = template;
    this.segments = split(template);
    this.summary = summary;
    this.action = action;
    this.isChange = !method.equals("GET");
    this.role = isChange ? Role.OPERATOR : Role.VIEWER;
    this.deadline = isChange ? LONG_DEADLINE : USUAL_DEADLINE;
  }

  /// Creates a route without request or response body.
  ///
  /// @param summary a short description
  public static Route of(String method, String template, String summary, Action action) {
    return new Route(method, template, summary, action);
  }

  public String method() {
    return method;
  }

  public String template() {
    return template;
  }

  public List<String> segments() {
    return segments;
  }

  public String summary() {
    return summary;
  }

  public @Nullable Role role() {
    return role;
  }

  public boolean isChange() {
    return isChange;
  }

  public boolean isStorageChange() {
    return isStorageChange;
  }

  public boolean isAuditedRead() {
    return isAuditedRead;
  }

  public List<String> versionFields() {
    return versionFields;
  }

  public Shape takes() {
    return takes;
  }

  public Shape gives() {
    return gives;
  }

  public Duration deadline() {
    return deadline;
  }

  public boolean hasQuery(String name) {
    return queries.containsKey(name);
  }

  /// Makes the route public.
  public Route open() {
    role = null;
    return this;
  }

  /// Requires this role.
  public Route needs(Role needed) {
    role = needed;
    return this;
  }

  /// Marks the route as free of side effects, so that viewers may call it.
  public Route harmless() {
    isChange = false;
    return needs(Role.VIEWER).within(USUAL_DEADLINE);
  }

  /// Marks a change of storage. `ChangeService` records that, so the request itself is recorded
  /// only if it is refused [before][Call#markRecorded].
  public Route changingStorage() {
    isStorageChange = true;
    return this;
  }

  /// Marks a read of stored data. It is audited with the response's [recordable
  /// body][Answer#keeping].
  public Route audited() {
    isAuditedRead = true;
    return this;
  }

  /// Sets the deadline.
  public Route within(Duration limit) {
    deadline = limit;
    return this;
  }

  /// Restricts the version that `If-Match` checks to these fields, for an object that also contains
  /// measurements.
  public Route versionedBy(String... fields) {
    versionFields = List.of(fields);
    return this;
  }

  /// Adds a query parameter.
  ///
  /// @param type its JSON Schema type
  public Route asking(String query, String type) {
    queries.put(query, Map.of("type", type));
    return this;
  }

  /// Adds a string query parameter with a description for OpenAPI.
  public Route withQuery(String name, String description) {
    queries.put(name, Map.of("type", "string", "description", description));
    return this;
  }

  /// Adds query parameters that filter a list by these fields.
  public Route narrowedBy(String... fields) {
    List.of(fields).forEach(field -> asking(field, "string"));
    return this;
  }

  /// Adds the pagination parameters.
  public Route paged() {
    return asking("limit", "integer").asking("after", "string");
  }

  public Route taking(Shape body) {
    takes = body;
    return this;
  }

  public Route giving(Shape body) {
    gives = body;
    status = 200;
    return this;
  }

  /// Like [#giving], with status 201.
  public Route making(Shape body) {
    gives = body;
    status = 201;
    return this;
  }

  /// Accepts [#DRY_RUN], which responds with status 200 and this record type.
  public Route rehearsedAs(Class<?> body) {
    rehearsal = body;
    return asking(DRY_RUN, "boolean");
  }

  /// Runs the handler. A storage failure maps to the same problem on every route and system.
  ///
  /// @throws IOException if the handler fails; other checked exceptions are wrapped in
  ///     [HttpProblem]
  public Answer answer(Call call) throws IOException {
    try {
      return action.answer(call);
    } catch (IOException | RuntimeException e) {
      throw e;
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the server is stopping");
    } catch (Exception failure) {
      throw HttpProblem.of(failure);
    }
  }

  /// Returns whether the route is a quick update of one object's fields.
  public boolean isUpdate() {
    return method.equals("PATCH") || method.equals("PUT");
  }

  /// Returns whether the route targets one existing object.
  public boolean hasObject() {
    return isUpdate() || template.contains("{");
  }

  /// Returns the path of the target object, without a trailing action segment.
  public String pathOfObject(String rawPath) {
    return isUpdate() || template.endsWith("}")
        ? rawPath
        : rawPath.substring(0, Math.max(1, rawPath.lastIndexOf('/')));
  }

  /// Checks the caller's role and scopes.
  ///
  /// @param rawPath the requested path
  /// @throws StorageException.Denied if the caller lacks the role, or the path is outside its
  ///     scopes
  public void admit(Caller caller, String rawPath) throws IOException {
    if (role != null && !caller.role().includes(role)) {
      throw new StorageException.Denied(
          "%s has the role %s, but this request needs %s; ask an administrator"
              .formatted(caller.name(), JsonRecordMapper.enumName(caller.role()), JsonRecordMapper.enumName(role)));
    }
    if (!caller.reaches(resource(Router.decode(rawPath)))) {
      throw new StorageException.Denied(
          "the token of %s is limited to %s; ask an administrator for a token with a wider scope"
              .formatted(
                  caller.name(),
                  caller.scopes().stream().map(Scope::path).collect(Collectors.joining(", "))));
    }
  }

  /// Returns whether the scope covers at least one path that this route matches.
  public boolean liesIn(Scope scope) {
    var names = scope.names();
    var own = resource(segments);
    return names.size() <= own.size()
        && IntStream.range(0, names.size())
            .allMatch(i -> own.get(i).startsWith("{") || own.get(i).equals(names.get(i)));
  }

  /// Returns the path segments that scopes are matched against, such as `volumes`, `db`.
  private static List<String> resource(List<String> segments) {
    return segments.size() > API.size() && segments.subList(0, API.size()).equals(API)
        ? segments.subList(API.size(), segments.size())
        : segments;
  }

  static List<String> split(String path) {
    return List.of(path.substring(1).split("/", -1));
  }
}
