package io.lumeo.http;

import io.lumeo.block.StorageException;
import io.lumeo.common.json.Records;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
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
/// The fluent methods describe it further, and change it in place: call them only before the server
/// starts.
public final class Route {
  /// The query parameter that asks what a change would do, and has nothing done.
  public static final String DRY_RUN = "dryRun";

  /// The deadline of what reads a whole volume or record, or asks other hosts.
  public static final Duration LONG_DEADLINE = Duration.ofMinutes(15);

  private static final Duration USUAL_DEADLINE = Duration.ofMinutes(1);
  private static final List<String> API = List.of("api", "v1");

  private final String method;
  private final String template;
  private final Action action;
  private final List<String> segments;
  private final String summary;

  /// The role that the caller needs; null if everybody may ask.
  private @Nullable Role role;

  /// Whether it can change anything, and so is audited.
  private boolean isChange;

  private boolean isStorageChange;

  /// Whether it is audited although it changes nothing.
  private boolean isAuditedRead;

  /// The fields of the response that make its version; empty for all.
  private List<String> versionFields = List.of();

  /// The query parameters it knows, with their JSON schemas.
  final Map<String, Map<String, String>> queries = new TreeMap<>();

  /// The bodies of the request and the response, and the status of success.
  private Shape takes = new Shape.Nothing();

  private Shape gives = new Shape.Nothing();
  int status = 204;

  /// The body of the response to a dry run, if that is another record.
  @Nullable Class<?> rehearsal;

  /// After this the caller is answered; only a change that has begun goes on.
  private Duration deadline;

  /// A route's handler.
  @FunctionalInterface
  public interface Action {
    /// Answers a call. It may block, and runs concurrently with others.
    ///
    /// @throws Exception becomes an [ErrorResponse], with the code of a
    ///   [io.lumeo.problem.ProblemSource]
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

  /// A route that takes nothing and gives nothing.
  ///
  /// @param summary what it does, in a few words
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

  /// Lets everybody ask.
  public Route open() {
    role = null;
    return this;
  }

  /// Requires this role.
  public Route needs(Role needed) {
    role = needed;
    return this;
  }

  /// Marks a pure computation: viewers may ask for it.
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

  /// Marks a read of stored data. It is audited with what its answer [keeps][Answer#keeping].
  public Route audited() {
    isAuditedRead = true;
    return this;
  }

  /// Sets the deadline.
  public Route within(Duration limit) {
    deadline = limit;
    return this;
  }

  /// For an object with measurements among its fields: only a change of these fields makes another
  /// version of it, which `If-Match` can ask for.
  public Route versionedBy(String... fields) {
    versionFields = List.of(fields);
    return this;
  }

  /// Adds a query parameter.
  ///
  /// @param type as JSON Schema calls it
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

  /// Marks a long list, which is answered in pages.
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

  /// Like [#giving], for something new.
  public Route making(Shape body) {
    gives = body;
    status = 201;
    return this;
  }

  /// Takes [#DRY_RUN], and answers that with status 200 and this record in place of its own.
  public Route rehearsedAs(Class<?> body) {
    rehearsal = body;
    return asking(DRY_RUN, "boolean");
  }

  /// Runs the handler. A failure of storage becomes the same problem on every route and system.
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

  /// Whether it changes fields of one object, which is soon done.
  public boolean isUpdate() {
    return method.equals("PATCH") || method.equals("PUT");
  }

  /// Whether it changes one object that there is already.
  public boolean hasObject() {
    return isUpdate() || template.contains("{");
  }

  /// The path of that object: a path may go on with what is to be done to it.
  public String pathOfObject(String rawPath) {
    return isUpdate() || template.endsWith("}")
        ? rawPath
        : rawPath.substring(0, Math.max(1, rawPath.lastIndexOf('/')));
  }

  /// Refuses a caller without the role, and a token for something else.
  ///
  /// @param rawPath that is asked for
  public void admit(Caller caller, String rawPath) throws IOException {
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
  public boolean liesIn(Scope scope) {
    var names = scope.names();
    var own = resource(segments);
    return names.size() <= own.size()
        && IntStream.range(0, names.size())
            .allMatch(i -> own.get(i).startsWith("{") || own.get(i).equals(names.get(i)));
  }

  /// The names by which scopes know what a path leads to: `volumes`, `db`.
  private static List<String> resource(List<String> segments) {
    return segments.size() > API.size() && segments.subList(0, API.size()).equals(API)
        ? segments.subList(API.size(), segments.size())
        : segments;
  }

  static List<String> split(String path) {
    return List.of(path.substring(1).split("/", -1));
  }
}
