package io.lumeo.rest;

import io.lumeo.http.Caller;
import io.lumeo.http.Role;
import io.lumeo.http.Scope;
import io.lumeo.block.StorageException;
import io.lumeo.storage.Records;
import io.lumeo.storage.StorageFailure;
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
  final List<String> segments;
  final String summary;

  /// The role that the caller needs; null if everybody may ask.
  @Nullable Role role;

  /// Whether it can change anything, and so is audited.
  boolean isChange;

  boolean isStorageChange;

  /// Whether it is audited although it changes nothing.
  boolean isAuditedRead;

  /// The fields of the response that make its version; empty for all.
  List<String> versionedBy = List.of();

  /// The query parameters it knows, with their JSON types.
  final Map<String, String> queries = new TreeMap<>();

  /// The bodies of the request and the response, and the status of success.
  Shape takes = new Shape.Nothing();

  Shape gives = new Shape.Nothing();
  int status = 204;

  /// The body of the response to a dry run, if that is another record.
  @Nullable Class<?> rehearsal;

  /// After this the caller is answered; only a change that has begun goes on.
  Duration deadline;

  /// A route's handler.
  @FunctionalInterface
  public interface Action {
    Answer answer(Call call) throws IOException, StorageFailure, InterruptedException;
  }

  private Route(String method, String template, String summary, Action action) {
    this.method = method;
    this.template = template;
    this.segments = segments(template);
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
    versionedBy = List.of(fields);
    return this;
  }

  /// Adds a query parameter.
  ///
  /// @param type as JSON Schema calls it
  public Route asking(String query, String type) {
    queries.put(query, type);
    return this;
  }

  /// Adds query parameters that [filter][Page#narrowed] a list by these fields.
  public Route narrowedBy(String... fields) {
    List.of(fields).forEach(field -> asking(field, "string"));
    return this;
  }

  /// Marks a long list, which is answered as a [Page].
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
  Answer answer(Call call) throws IOException {
    try {
      return action.answer(call);
    } catch (StorageFailure failure) {
      throw HttpProblem.of(failure);
    } catch (InterruptedException _) {
      throw Workers.stopping();
    }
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

  static List<String> segments(String path) {
    return Arrays.asList(path.substring(1).split("/", -1));
  }
}
