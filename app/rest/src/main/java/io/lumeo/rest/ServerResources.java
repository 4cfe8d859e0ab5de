package io.lumeo.rest;

import static io.lumeo.http.Shape.many;
import static io.lumeo.http.Shape.one;
import static io.lumeo.http.Shape.other;

import io.lumeo.block.StorageException;
import io.lumeo.http.Answer;
import io.lumeo.http.Call;
import io.lumeo.http.HttpProblem;
import io.lumeo.http.OpenApi;
import io.lumeo.http.Role;
import io.lumeo.http.Route;
import io.lumeo.http.SlowRequests;
import io.lumeo.pools.OpenPool;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.client.HealthView;
import io.lumeo.thin.PoolMode;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The REST routes about the server itself: health, metrics, events and the index.
final class ServerResources implements ResourceGroup {
  private static final String DESCRIPTION =
      """
      The Lumeo storage management API. Long operations (delete, trim, rollback, space usage) stream their progress as JSON lines if the request accepts application/x-ndjson, or run as a task with 'Prefer: respond-async'. A change with an Idempotency-Key is applied at most once, and one with If-Match only if the ETag matches. A change that exceeds its deadline returns 504 and keeps running.""";

  private static final Map<String, String> TOKEN =
      Map.of(
          "type",
          "http",
          "scheme",
          "bearer",
          "description",
          "an API token, or the content of the file 'token' in the server's directory; an"
              + " API token can be limited to scopes, which are path prefixes without /api/v1/");
  private static final Map<String, String> SESSION =
      Map.of(
          "type",
          "apiKey",
          "in",
          "cookie",
          "name",
          "lumeo-session",
          "description",
          "the cookie set by POST /api/v1/session; changes also require X-CSRF-Token");

  private final String instance;
  private final String version;
  private final @Nullable OpenPool pool;
  private final List<Answer.Source> pages;
  private final Events events;
  private final SlowRequests slow;
  private final List<Route> all;
  private @Nullable Answer description;

  /// @param pool that is served, or null
  /// @param pages metrics of other parts, in Prometheus' text format
  /// @param all the routes of all groups
  ServerResources(
      String instance,
      String version,
      @Nullable OpenPool pool,
      List<Answer.Source> pages,
      Events events,
      SlowRequests slow,
      List<Route> all) {
    this.instance = instance;
    this.version = version;
    this.pool = pool;
    this.pages = pages;
    this.events = events;
    this.slow = slow;
    this.all = all;
  }

  @Override
  public List<Route> routes() {
    return List.of(
        Route.of("GET", "/health", "reports whether the pool accepts writes", _ -> Answer.ok(health()))
            .open()
            .giving(one(HealthView.class)),
        Route.of("GET", "/health/live", "checks liveness", _ -> live())
            .open()
            .giving(one(LiveView.class)),
        Route.of("GET", "/health/ready", "checks readiness", _ -> ready())
            .open()
            .giving(one(HealthView.class)),
        Route.of(
                "GET",
                "/debug/jfr",
                "returns a JDK Flight Recorder recording",
                new FlightRecording()::answer)
            .needs(Role.ADMINISTRATOR)
            .asking("seconds", "integer")
            .within(Route.LONG_DEADLINE)
            .giving(other(FlightRecording.MEDIA_TYPE)),
        Route.of("GET", "/metrics", "returns Prometheus metrics", _ -> metrics())
            .giving(other("text/plain")),
        Route.of("GET", "/api/v1/openapi.json", "returns this OpenAPI document", _ -> description())
            .giving(other("application/json")),
        Route.of("GET", "/api/v1/events", "streams changes as server-sent events", this::events)
            .giving(other(Events.MEDIA_TYPE)),
        Route.of(
                "GET",
                "/api/v1/stats/slow-requests",
                "lists recent slow requests",
                _ -> Answer.ok(slow.list()))
            .giving(many(SlowRequests.SlowRequest.class)));
  }

  /// The liveness response; its status is always `ok`.
  record LiveView(String status) {}

  private HealthView health() throws IOException {
    if (pool == null) {
      return new HealthView(HealthView.OK, version, instance, null);
    }
    var mode = pool.volumes().mode();
    var isWell = mode == PoolMode.WRITE && !pool.volumes().needsCheck();
    return new HealthView(isWell ? HealthView.OK : "degraded", version, instance, mode);
  }

  private static Answer live() {
    return Answer.ok(new LiveView(HealthView.OK));
  }

  /// A pool that takes no writes can still be read; one that has failed cannot.
  private Answer ready() throws IOException {
    var view = health();
    if (view.mode() == PoolMode.FAIL) {
      throw new StorageException.Failed(
          "the pool has failed",
          RemedyAction.CHECK_POOL.of().withInstruction("run '{command}' for details"));
    }
    return Answer.ok(view);
  }

  private Answer metrics() throws IOException {
    var own = pool == null ? Answer.Source.NOTHING : new Metrics(pool, version).page();
    return Answer.flowing(
        Metrics.MEDIA_TYPE,
        out -> {
          own.writeTo(out);
          for (var page : pages) {
            page.writeTo(out);
          }
        });
  }

  /// Built once and cached.
  private synchronized Answer description() {
    if (description == null) {
      description = Answer.ok(OpenApi.describe(all, info(version)));
    }
    return description;
  }

  static OpenApi.Info info(String version) {
    return new OpenApi.Info(
        "Lumeo", version, DESCRIPTION, Map.of("token", TOKEN, "session", SESSION), name -> name);
  }

  private Answer events(Call call) {
    var seen = call.headers().find("Last-Event-ID");
    return Answer.flowing(
        Events.MEDIA_TYPE,
        out -> {
          try {
            events.stream(seen, out);
          } catch (HttpProblem | StorageException.Denied expected) {
            // The caller has lost access: the stream ends normally, and reconnecting reports why.
          }
        });
  }
}
