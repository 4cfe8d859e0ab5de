package io.lumeo.rest;

import io.lumeo.block.StorageException;
import io.lumeo.common.Sha256;
import io.lumeo.common.json.Json;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.RequestContext;
import io.lumeo.http.CallerIdentity;
import io.lumeo.http.HttpProblemException;
import io.lumeo.http.HttpServerRequest;
import io.lumeo.http.UserRole;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.RequestRouter;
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
final class ChangeRequests {
  private static final int LOCKS = 64;

  private final RequestRouter router;
  private final Auditor auditor;
  private final @Nullable Tasks tasks;
  private final @Nullable IdempotencyCache replies;
  private final Bulkheads bulkheads;
  private final List<ReentrantLock> locks =
      Stream.generate(ReentrantLock::new).limit(LOCKS).toList();

  /// @param tasks null if the server has no state database
  /// @param replies null in the same case
  ChangeRequests(
      RequestRouter router,
      Auditor auditor,
      @Nullable Tasks tasks,
      @Nullable IdempotencyCache replies,
      Bulkheads bulkheads) {
    this.router = router;
    this.auditor = auditor;
    this.tasks = tasks;
    this.replies = replies;
    this.bulkheads = bulkheads;
  }

  /// Called just before a change starts; an exception cancels the change.
  @FunctionalInterface
  private interface Start {
    Start ALWAYS = () -> {};

    void allow() throws IOException;
  }

  /// Runs a change on a worker, within the route's deadline. Logins have their own limits, and
  /// logouts are never blocked.
  ApiResponse make(ApiRoute route, RequestContext call, HttpServerRequest request) throws IOException {
    new RequestAudit(auditor, route, request, call.caller()).admit();
    if (route.role() == null || Verb.of(route).equals(AuditEvent.LOG_OUT)) {
      return once(route, call, request, Start.ALWAYS);
    }
    request.body().raw(); // no worker, lock or intent waits for a client that sends slowly
    var pending = new PendingAnswer(route, call.progress());
    return bulkheads.change(
        route,
        call.caller(),
        request.exchange(),
        pending,
        () -> once(route, call.withProgress(pending), request, pending::begin));
  }

  /// Authorizes and records an [audited read][ApiRoute#audited] like a change, before any data is
  /// sent.
  ApiResponse auditedRead(ApiRoute route, RequestContext call, HttpServerRequest request) throws IOException {
    var audit = new RequestAudit(auditor, route, request, call.caller());
    audit.admit();
    try {
      var answer = bulkheads.answer(route, call, request.exchange());
      audit.intend(null);
      audit.done(answer, null, null);
      return answer;
    } catch (IOException | RuntimeException e) {
      audit.failed(e, false);
      throw e;
    }
  }

  private ApiResponse once(ApiRoute route, RequestContext call, HttpServerRequest request, Start start) throws IOException {
    var key = call.headers().find("Idempotency-Key");
    if (key.isEmpty() || route.role() == null) {
      return asTaskOrNow(route, call, request, start);
    }
    if (replies == null) {
      throw new StorageException.Unsupported(
          "this server has no state database and does not support Idempotency-Key; omit"
              + " the header");
    }
    var caller = call.caller();
    return replies.once(
        key.get(),
        // A caller whose rights changed, or who only has the same name, gets no cached answer.
        "%s %s %s %s".formatted(caller.via(), caller.name(), caller.role(), caller.scopes()),
        fingerprint(request),
        () -> asTaskOrNow(route, call, request, start));
  }

  private static String fingerprint(HttpServerRequest request) throws IOException {
    var head =
        "%s %s %s\n".formatted(request.method(), request.rawPath(), new TreeMap<>(request.query()));
    return Sha256.hex(head + new String(request.body().raw(), StandardCharsets.UTF_8));
  }

  /// Runs the change as a task if the caller prefers an asynchronous response.
  private ApiResponse asTaskOrNow(ApiRoute route, RequestContext call, HttpServerRequest request, Start start)
      throws IOException {
    var isAsked = request.header("Prefer").contains("respond-async") && route.role() != null;
    if (tasks == null || !isAsked) {
      return serialized(route, call, request, start);
    }
    request.body().raw(); // while the client still sends it
    start.allow();
    var object = RequestAudit.object(route, request);
    var task =
        tasks.start(
            call.caller(),
            route.summary() + ": " + object,
            Verb.of(route),
            object,
            progress -> {
              var answer = serialized(route, call.withProgress(progress), request, Start.ALWAYS);
              // Tasks are visible to all users.
              return route.role() == UserRole.ADMINISTRATOR ? null : answer.recordableTree();
            });
    return ApiResponse.accepted(TaskResources.TASKS + "/" + task.id(), task);
  }

  /// Field updates are serialized per object, or two could both match the same version. Other
  /// changes may take long, and wait only if they name a version.
  private ApiResponse serialized(ApiRoute route, RequestContext call, HttpServerRequest request, Start start)
      throws IOException {
    if (call.headers().find("If-Match").isEmpty() && !route.isUpdate()) {
      return audited(route, call, request, start);
    }
    request.body().raw(); // otherwise a slow client would hold the lock
    var object = identity(route, request, call.caller());
    var lock = locks.get(Math.floorMod(object.hashCode(), LOCKS));
    awaitTurn(lock, route);
    try {
      return audited(route, call, request, start);
    } finally {
      lock.unlock();
    }
  }

  /// The object's lock key, independent of path encoding and of whether the path uses a name or a
  /// UUID.
  private Object identity(ApiRoute route, HttpServerRequest request, CallerIdentity caller) throws IOException {
    return route.isStorageChange()
            && Json.at(look(route, request, caller).tree(), "uuid") instanceof String uuid
        ? uuid
        : RequestRouter.decode(route.pathOfObject(request.rawPath()));
  }

  private static void awaitTurn(ReentrantLock lock, ApiRoute route) throws IOException {
    try {
      if (!lock.tryLock(route.deadline().toNanos(), TimeUnit.NANOSECONDS)) {
        throw PendingAnswer.notBegun(route);
      }
    } catch (InterruptedException _) {
      throw Workers.stopping();
    }
  }

  private ApiResponse audited(ApiRoute route, RequestContext call, HttpServerRequest request, Start start) throws IOException {
    var match = call.headers().find("If-Match");
    var audit = new RequestAudit(auditor, route, request, call.caller());
    try {
      var isNeeded = match.isPresent() || !route.isStorageChange();
      var before = isNeeded ? look(route, request, call.caller()) : Look.NOTHING;
      if (match.isPresent()) {
        requireVersion(match.get(), before, request);
      }
      if (before.absence() != null && route.method().equals("DELETE")) {
        throw before.absence(); // before an intent uses audit log space
      }
      start.allow();
      if (route.isStorageChange()) {
        var answer = route.handle(call);
        audit.doneElsewhere();
        return answer;
      }
      audit.intend(before.tree());
      var answer = route.handle(call);
      audit.done(answer, before.tree(), look(route, request, call.caller()).tree());
      return answer;
    } catch (IOException | RuntimeException e) {
      audit.failed(e, call.isRecorded().get());
      throw e;
    }
  }

  private static void requireVersion(String match, Look now, HttpServerRequest request) throws HttpProblemException {
    if (now.tag().isEmpty() || !EntityTag.isIn(match, now.tag().get())) {
      throw new HttpProblemException(
          ProblemCode.CHANGED,
          "%s has changed since you read it; reload it and try again"
              .formatted(request.rawPath()));
    }
  }

  /// An object as returned by its GET route.
  ///
  /// @param tree null if it does not exist
  /// @param tag its ETag
  /// @param absence the GET route's not-found error, if any
  private record Look(
      @Nullable Object tree, Optional<String> tag, StorageException.@Nullable NotFound absence) {
    static final Look NOTHING = new Look(null, Optional.empty(), null);
  }

  /// Reads the object of a change, if it has one. A failure is ignored here: the change itself will
  /// report it.
  private Look look(ApiRoute route, HttpServerRequest request, CallerIdentity caller) {
    try {
      var get =
          route.hasObject()
              ? router.find("GET", route.pathOfObject(request.rawPath())).orElse(null)
              : null;
      if (get == null) {
        return Look.NOTHING;
      }
      var call = RequestContext.internal(caller, get.path(), Map.of());
      var tree = get.route().handle(call).recordableTree();
      return new Look(tree, EntityTag.of(get.route(), tree), null);
    } catch (StorageException.NotFound absence) {
      return new Look(null, Optional.empty(), absence);
    } catch (IOException e) {
      return Look.NOTHING;
    }
  }
}
