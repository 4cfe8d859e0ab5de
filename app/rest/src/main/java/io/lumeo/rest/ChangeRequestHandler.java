package io.lumeo.rest;

import io.lumeo.block.StorageException;
import io.lumeo.common.Sha256;
import io.lumeo.common.json.Json;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.CallerIdentity;
import io.lumeo.http.HttpProblemException;
import io.lumeo.http.HttpServerRequest;
import io.lumeo.http.RequestContext;
import io.lumeo.http.RequestRouter;
import io.lumeo.http.UserRole;
import io.lumeo.problem.ProblemCode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Runs requests that change something, with idempotency keys, background tasks and `If-Match`
/// preconditions.
final class ChangeRequestHandler {
  private static final int LOCKS = 64;

  private final RequestRouter router;
  private final RequestAuditor auditor;
  private final @Nullable TaskManager tasks;
  private final @Nullable IdempotencyCache idempotencyCache;
  private final AccountConcurrencyLimiter bulkheads;
  private final List<ReentrantLock> locks =
      Stream.generate(ReentrantLock::new).limit(LOCKS).toList();

  /// @param tasks null if the server has no state database
  /// @param idempotencyCache null in the same case
  ChangeRequestHandler(
      RequestRouter router,
      RequestAuditor auditor,
      @Nullable TaskManager tasks,
      @Nullable IdempotencyCache idempotencyCache,
      AccountConcurrencyLimiter bulkheads) {
    this.router = router;
    this.auditor = auditor;
    this.tasks = tasks;
    this.idempotencyCache = idempotencyCache;
    this.bulkheads = bulkheads;
  }

  /// Called just before a change starts; an exception cancels the change.
  @FunctionalInterface
  private interface StartGate {
    StartGate ALWAYS = () -> {};

    void allow() throws IOException;
  }

  /// Runs a change on a worker, within the route's deadline. Logins have their own limits, and
  /// logouts are never blocked.
  ApiResponse handle(ApiRoute route, RequestContext call, HttpServerRequest request)
      throws IOException {
    new RequestAuditTracker(auditor, route, request, call.caller()).admit();
    if (route.role() == null || RouteAuditVerb.of(route).equals(RequestAuditEvent.LOGOUT)) {
      return runIdempotent(route, call, request, StartGate.ALWAYS);
    }
    request.body().raw(); // no worker, lock or intent waits for a client that sends slowly
    var pending = new PendingChangeResponse(route, call.progress());
    return bulkheads.runChange(
        route,
        call.caller(),
        request.exchange(),
        pending,
        () -> runIdempotent(route, call.withProgress(pending), request, pending::begin));
  }

  /// Authorizes and records an [audited read][ApiRoute#audited] like a change, before any data is
  /// sent.
  ApiResponse auditedRead(ApiRoute route, RequestContext call, HttpServerRequest request)
      throws IOException {
    var audit = new RequestAuditTracker(auditor, route, request, call.caller());
    audit.admit();
    try {
      var response = bulkheads.runRead(route, call, request.exchange());
      audit.recordIntent(null);
      audit.recordSuccess(response, null, null);
      return response;
    } catch (IOException | RuntimeException e) {
      audit.recordFailure(e, false);
      throw e;
    }
  }

  private ApiResponse runIdempotent(
      ApiRoute route, RequestContext call, HttpServerRequest request, StartGate start)
      throws IOException {
    var key = call.headers().find("Idempotency-Key");
    if (key.isEmpty() || route.role() == null) {
      return runOrStartTask(route, call, request, start);
    }
    if (idempotencyCache == null) {
      throw new StorageException.Unsupported(
          "this server has no state database and does not support Idempotency-Key; omit"
              + " the header");
    }
    var caller = call.caller();
    return idempotencyCache.executeOnce(
        key.get(),
        // A caller whose rights changed, or who only has the same name, gets no cached answer.
        "%s %s %s %s".formatted(caller.via(), caller.name(), caller.role(), caller.scopes()),
        fingerprint(request),
        () -> runOrStartTask(route, call, request, start));
  }

  private static String fingerprint(HttpServerRequest request) throws IOException {
    var head =
        "%s %s %s\n".formatted(request.method(), request.rawPath(), new TreeMap<>(request.query()));
    return Sha256.hex(head + new String(request.body().raw(), StandardCharsets.UTF_8));
  }

  /// Runs the change as a task if the caller prefers an asynchronous response.
  private ApiResponse runOrStartTask(
      ApiRoute route, RequestContext call, HttpServerRequest request, StartGate start)
      throws IOException {
    var prefersAsync = request.header("Prefer").contains("respond-async") && route.role() != null;
    if (tasks == null || !prefersAsync) {
      return runSerialized(route, call, request, start);
    }
    request.body().raw(); // while the client still sends it
    start.allow();
    var object = namedObject(route, request, call.caller());
    var task =
        tasks.start(
            call.caller(),
            route.summary() + ": " + object,
            RouteAuditVerb.of(route),
            object,
            progress -> {
              var response =
                  runSerialized(route, call.withProgress(progress), request, StartGate.ALWAYS);
              // Tasks are visible to all users.
              return route.role() == UserRole.ADMINISTRATOR ? null : response.recordableTree();
            });
    return ApiResponse.accepted(TaskEndpoints.TASKS + "/" + task.id(), task);
  }

  /// The path of a task's target, with its name instead of its UUID. The name is looked up now,
  /// because the task may delete the target.
  private String namedObject(ApiRoute route, HttpServerRequest request, CallerIdentity caller) {
    var path = RequestAuditTracker.object(route, request);
    var target = route.isStorageChange() ? readResource(route, request, caller).tree() : null;
    var name =
        Json.at(target, "originalName") instanceof String former ? former : Json.at(target, "name");
    return name instanceof String known && Json.at(target, "uuid") instanceof String uuid
        ? path.replace(uuid, known)
        : path;
  }

  /// Field updates are serialized per object, or two could both match the same version. Other
  /// changes may take long, and wait only if they name a version.
  private ApiResponse runSerialized(
      ApiRoute route, RequestContext call, HttpServerRequest request, StartGate start)
      throws IOException {
    if (call.headers().find("If-Match").isEmpty() && !route.isUpdate()) {
      return runAudited(route, call, request, start);
    }
    request.body().raw(); // otherwise a slow client would hold the lock
    var object = identity(route, request, call.caller());
    var lock = locks.get(Math.floorMod(object.hashCode(), LOCKS));
    acquire(lock, route);
    try {
      return runAudited(route, call, request, start);
    } finally {
      lock.unlock();
    }
  }

  /// The object's lock key, independent of path encoding and of whether the path uses a name or a
  /// UUID.
  private Object identity(ApiRoute route, HttpServerRequest request, CallerIdentity caller)
      throws IOException {
    return route.isStorageChange()
            && Json.at(readResource(route, request, caller).tree(), "uuid") instanceof String uuid
        ? uuid
        : RequestRouter.decode(route.pathOfObject(request.rawPath()));
  }

  private static void acquire(ReentrantLock lock, ApiRoute route) throws IOException {
    try {
      if (!lock.tryLock(route.deadline().toNanos(), TimeUnit.NANOSECONDS)) {
        throw PendingChangeResponse.notStarted(route);
      }
    } catch (InterruptedException _) {
      throw RestWorkerPool.stopping();
    }
  }

  private ApiResponse runAudited(
      ApiRoute route, RequestContext call, HttpServerRequest request, StartGate start)
      throws IOException {
    var match = call.headers().find("If-Match");
    var audit = new RequestAuditTracker(auditor, route, request, call.caller());
    try {
      var isNeeded = match.isPresent() || !route.isStorageChange();
      var before = isNeeded ? readResource(route, request, call.caller()) : ResourceState.NOTHING;
      if (match.isPresent()) {
        requireVersion(match.get(), before, request);
      }
      if (before.notFound() != null && route.method().equals("DELETE")) {
        throw before.notFound(); // before an intent uses audit log space
      }
      start.allow();
      if (route.isStorageChange()) {
        var response = route.handle(call);
        audit.countSuccess();
        return response;
      }
      audit.recordIntent(before.tree());
      var response = route.handle(call);
      audit.recordSuccess(
          response, before.tree(), readResource(route, request, call.caller()).tree());
      return response;
    } catch (IOException | RuntimeException e) {
      audit.recordFailure(e, call.isRecorded().get());
      throw e;
    }
  }

  private static void requireVersion(String match, ResourceState now, HttpServerRequest request)
      throws HttpProblemException {
    if (now.tag().isEmpty() || !EntityTag.matches(match, now.tag().get())) {
      throw new HttpProblemException(
          ProblemCode.CHANGED,
          "%s has changed since you read it; reload it and try again".formatted(request.rawPath()));
    }
  }

  /// An object as returned by its GET route.
  ///
  /// @param tree null if it does not exist
  /// @param tag its ETag
  /// @param notFound the GET route's not-found error, if any
  private record ResourceState(
      @Nullable Object tree, Optional<String> tag, StorageException.@Nullable NotFound notFound) {
    static final ResourceState NOTHING = new ResourceState(null, Optional.empty(), null);
  }

  /// Reads the object of a change, if it has one. A failure is ignored here: the change itself will
  /// report it.
  private ResourceState readResource(
      ApiRoute route, HttpServerRequest request, CallerIdentity caller) {
    try {
      var get =
          route.hasObject()
              ? router.find("GET", route.pathOfObject(request.rawPath())).orElse(null)
              : null;
      if (get == null) {
        return ResourceState.NOTHING;
      }
      var call = RequestContext.internal(caller, get.path(), Map.of());
      var tree = get.route().handle(call).recordableTree();
      return new ResourceState(tree, EntityTag.of(get.route(), tree), null);
    } catch (StorageException.NotFound notFound) {
      return new ResourceState(null, Optional.empty(), notFound);
    } catch (IOException e) {
      return ResourceState.NOTHING;
    }
  }
}
