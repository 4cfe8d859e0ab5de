package io.lumeo.http;

import io.lumeo.block.StorageException;
import io.lumeo.common.json.JsonRecordMapper;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// An API endpoint: a method, a path template and a handler, such as `GET /api/v1/users/{user}`.
///
/// By default, reads require the viewer role and changes the operator role; see [#requireRole].
///
/// The fluent methods modify the route in place: call them only before the server starts.
public final class ApiRoute {
  /// The query parameter that previews a change without applying it.
  public static final String DRY_RUN = "dryRun";

  /// The deadline for requests that read an entire volume or record, or contact other hosts.
  public static final Duration LONG_DEADLINE = Duration.ofMinutes(15);

  private static final Duration DEFAULT_DEADLINE = Duration.ofMinutes(1);
  private static final List<String> API = List.of("api", "v1");

  private final String method;
  private final String template;
  private RouteHandler handler;
  private final List<String> segments;
  private final String summary;

  /// The required role; null for a public route.
  private @Nullable UserRole role;

  /// Whether the route can change state, and is therefore audited.
  private boolean isMutating;

  private boolean isStorageChange;

  /// Whether it is audited although it changes nothing.
  private boolean isAuditedRead;

  /// The response fields that determine its version; empty for all.
  private List<String> versionFields = List.of();

  /// The accepted query parameters, with their JSON schemas.
  final Map<String, Map<String, String>> queries = new TreeMap<>();

  /// The request and response body types, and the success status.
  private HttpBodyType requestBody = new HttpBodyType.NoBody();

  private HttpBodyType responseBody = new HttpBodyType.NoBody();
  int status = 204;

  /// The response type of a dry run, if it differs.
  @Nullable Class<?> dryRunType;

  /// The time after which the caller gets a response. Only a change that has started continues.
  private Duration deadline;

  /// A route's handler.
  @FunctionalInterface
  public interface RouteHandler {
    /// Handles a call. It may block, and runs concurrently with others.
    ///
    /// @throws IOException becomes an [ErrorResponse], with the code of a
    ///   [io.lumeo.problem.ProblemDescribingException]
    ApiResponse handle(RequestContext call) throws IOException, InterruptedException;
  }

  private ApiRoute(String method, String template, String summary, RouteHandler handler) {
    this.method = method;
    this.template = template;
    this.segments = split(template);
    this.summary = summary;
    this.handler = handler;
    this.isMutating = !method.equals("GET");
    this.role = isMutating ? UserRole.OPERATOR : UserRole.VIEWER;
    this.deadline = isMutating ? LONG_DEADLINE : DEFAULT_DEADLINE;
  }

  /// Creates a route without request or response body.
  ///
  /// @param summary a short description
  public static ApiRoute of(String method, String template, String summary, RouteHandler handler) {
    return new ApiRoute(method, template, summary, handler);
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

  public @Nullable UserRole role() {
    return role;
  }

  public boolean isMutating() {
    return isMutating;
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

  public HttpBodyType requestBody() {
    return requestBody;
  }

  public HttpBodyType responseBody() {
    return responseBody;
  }

  public Duration deadline() {
    return deadline;
  }

  public boolean hasQuery(String name) {
    return queries.containsKey(name);
  }

  /// Makes the route public.
  public ApiRoute permitAll() {
    role = null;
    return this;
  }

  /// Requires this role.
  public ApiRoute requireRole(UserRole required) {
    role = required;
    return this;
  }

  /// Marks the route as free of side effects, so that viewers may call it.
  public ApiRoute readOnly() {
    isMutating = false;
    return requireRole(UserRole.VIEWER).withDeadline(DEFAULT_DEADLINE);
  }

  /// Marks a change of storage. `ChangeService` records that, so the request itself is recorded
  /// only if it is refused [before][RequestContext#markRecorded].
  public ApiRoute storageChange() {
    isStorageChange = true;
    return this;
  }

  /// Marks a read of stored data. It is audited with the response's [recordable
  /// body][ApiResponse#withRecordable].
  public ApiRoute audited() {
    isAuditedRead = true;
    return this;
  }

  /// Replaces the handler by a wrapper of it.
  public ApiRoute wrap(UnaryOperator<RouteHandler> wrapper) {
    handler = wrapper.apply(handler);
    return this;
  }

  /// Sets the deadline.
  public ApiRoute withDeadline(Duration limit) {
    deadline = limit;
    return this;
  }

  /// Restricts the version that `If-Match` checks to these fields, for an object that also contains
  /// measurements.
  public ApiRoute versionedBy(String... fields) {
    versionFields = List.of(fields);
    return this;
  }

  /// Adds a query parameter.
  ///
  /// @param type its JSON Schema type
  public ApiRoute queryParam(String query, String type) {
    queries.put(query, Map.of("type", type));
    return this;
  }

  /// Adds a query parameter with a description for OpenAPI.
  ///
  /// @param type its JSON Schema type
  public ApiRoute queryParam(String query, String type, String description) {
    queries.put(query, Map.of("type", type, "description", description));
    return this;
  }

  /// Adds a string query parameter with a description for OpenAPI.
  public ApiRoute withQuery(String name, String description) {
    return queryParam(name, "string", description);
  }

  /// Adds query parameters that filter a list by these fields.
  public ApiRoute filterableBy(String... fields) {
    List.of(fields).forEach(field -> queryParam(field, "string"));
    return this;
  }

  /// Adds the pagination parameters.
  public ApiRoute paged() {
    return queryParam("limit", "integer").queryParam("after", "string");
  }

  public ApiRoute consumes(HttpBodyType body) {
    requestBody = body;
    return this;
  }

  public ApiRoute produces(HttpBodyType body) {
    responseBody = body;
    status = 200;
    return this;
  }

  /// Like [#produces], with status 201.
  public ApiRoute creates(HttpBodyType body) {
    responseBody = body;
    status = 201;
    return this;
  }

  /// Accepts [#DRY_RUN], which responds with status 200 and this record type.
  public ApiRoute withDryRun(Class<?> body) {
    dryRunType = body;
    return queryParam(DRY_RUN, "boolean");
  }

  /// Runs the handler. A storage failure maps to the same problem on every route and system.
  ///
  /// @throws InterruptedIOException if the server is stopping
  public ApiResponse handle(RequestContext call) throws IOException {
    try {
      return handler.handle(call);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the server is stopping");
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
  ///   scopes
  public void authorize(CallerIdentity caller, String rawPath) throws IOException {
    if (role != null && !caller.role().includes(role)) {
      throw new StorageException.Denied(
          "%s has the role %s, but this request needs the role %s; ask an administrator"
              .formatted(
                  caller.name(),
                  JsonRecordMapper.enumName(caller.role()),
                  JsonRecordMapper.enumName(role)));
    }
    if (!caller.canAccess(resource(RequestRouter.decode(rawPath)))) {
      throw new StorageException.Denied(
          "the token of %s is limited to %s; ask an administrator for a token with a wider scope"
              .formatted(
                  caller.name(),
                  caller.scopes().stream()
                      .map(TokenScope::path)
                      .collect(Collectors.joining(", "))));
    }
  }

  /// Returns whether the scope covers at least one path that this route matches.
  public boolean isInScope(TokenScope scope) {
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
