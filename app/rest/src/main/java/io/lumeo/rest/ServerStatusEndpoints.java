package io.lumeo.rest;

import static io.lumeo.http.HttpBodyType.many;
import static io.lumeo.http.HttpBodyType.one;
import static io.lumeo.http.HttpBodyType.other;

import io.lumeo.block.StorageException;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.HttpProblemException;
import io.lumeo.http.OpenApiGenerator;
import io.lumeo.http.RequestContext;
import io.lumeo.http.SlowRequestLog;
import io.lumeo.http.UserRole;
import io.lumeo.pools.PoolHandle;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.ProblemView;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.client.HealthView;
import io.lumeo.thin.PoolMode;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The REST routes about the server itself: health, metrics, events and the index.
final class ServerStatusEndpoints implements EndpointGroup {
  private static final String DESCRIPTION =
      """
      The Lumeo storage management API. Long operations (delete, trim, rollback, space usage) stream their progress as JSON lines if the request accepts application/x-ndjson, or run as a task with 'Prefer: respond-async'. A change with an Idempotency-Key is applied at most once, and one with If-Match only if the ETag matches. A change that exceeds its deadline returns 504 and keeps running.\
      """;

  private static final Map<String, String> TOKEN =
      Map.of(
          "type",
          "http",
          "scheme",
          "bearer",
          "description",
          "An API token, or the content of the file 'token' in the server's directory. An"
              + " API token can be limited to scopes. A scope is a path prefix, written without"
              + " /api/v1/.");
  private static final Map<String, String> SESSION =
      Map.of(
          "type",
          "apiKey",
          "in",
          "cookie",
          "name",
          "lumeo-session",
          "description",
          "The session cookie set by POST /api/v1/session. Requests that change data must"
              + " also send the X-CSRF-Token header.");

  private final String instance;
  private final String version;
  private final @Nullable PoolHandle pool;
  private final List<ApiResponse.BodyWriter> pages;
  private final ServerEventBus events;
  private final SlowRequestLog slow;
  private final Supplier<List<Problem>> faults;
  private final List<ApiRoute> all;
  private @Nullable ApiResponse description;

  /// @param pool that is served, or null
  /// @param pages metrics of other parts, in Prometheus' text format
  /// @param all the routes of all groups
  ServerStatusEndpoints(
      String instance,
      String version,
      @Nullable PoolHandle pool,
      List<ApiResponse.BodyWriter> pages,
      ServerEventBus events,
      SlowRequestLog slow,
      Supplier<List<Problem>> faults,
      List<ApiRoute> all) {
    this.instance = instance;
    this.version = version;
    this.pool = pool;
    this.pages = pages;
    this.events = events;
    this.slow = slow;
    this.faults = faults;
    this.all = all;
  }

  @Override
  public List<ApiRoute> routes() {
    return List.of(
        ApiRoute.of(
                "GET",
                "/health",
                "reports whether the pool accepts writes and the components work",
                _ -> ApiResponse.ok(health()))
            .permitAll()
            .produces(one(HealthView.class)),
        ApiRoute.of("GET", "/health/live", "checks liveness", _ -> live())
            .permitAll()
            .produces(one(LivenessView.class)),
        ApiRoute.of("GET", "/health/ready", "checks readiness", _ -> ready())
            .permitAll()
            .produces(one(HealthView.class)),
        ApiRoute.of(
                "GET",
                "/debug/jfr",
                "returns a JDK Flight Recorder recording",
                new FlightRecordingHandler()::handle)
            .requireRole(UserRole.ADMINISTRATOR)
            .queryParam("seconds", "integer")
            .withDeadline(ApiRoute.LONG_DEADLINE)
            .produces(other(FlightRecordingHandler.MEDIA_TYPE)),
        ApiRoute.of(
                "GET",
                "/api/v1/faults",
                "lists the server's components that have failed or are stuck",
                _ -> ApiResponse.ok(faults.get().stream().map(ProblemView::of).toList()))
            .produces(many(ProblemView.class)),
        ApiRoute.of("GET", "/metrics", "returns Prometheus metrics", _ -> metrics())
            .produces(other("text/plain")),
        ApiRoute.of(
                "GET", "/api/v1/openapi.json", "returns this OpenAPI document", _ -> description())
            .produces(other("application/json")),
        ApiRoute.of("GET", "/api/v1/events", "streams changes as server-sent events", this::events)
            .produces(other(ServerEventBus.MEDIA_TYPE)),
        ApiRoute.of(
                "GET",
                "/api/v1/stats/slow-requests",
                "lists recent slow requests",
                _ -> ApiResponse.ok(slow.list()))
            .produces(many(SlowRequestLog.SlowRequest.class)));
  }

  /// The liveness response; its status is always `ok`.
  record LivenessView(String status) {}

  private HealthView health() throws IOException {
    var mode = pool == null ? null : pool.volumes().mode();
    var isHealthy =
        (pool == null || (mode == PoolMode.WRITE && !pool.volumes().needsCheck()))
            && faults.get().stream()
                .noneMatch(fault -> fault.code() == ProblemCode.COMPONENT_FAILED);
    return new HealthView(isHealthy ? HealthView.OK : "degraded", version, instance, mode);
  }

  private static ApiResponse live() {
    return ApiResponse.ok(new LivenessView(HealthView.OK));
  }

  /// A pool that takes no writes can still be read; one that has failed cannot.
  private ApiResponse ready() throws IOException {
    var view = health();
    if (view.mode() == PoolMode.FAIL) {
      throw new StorageException.Unavailable(
          "the pool has failed",
          RemedyAction.CHECK_POOL.of().withInstruction("run '{command}' for details"));
    }
    return ApiResponse.ok(view);
  }

  private ApiResponse metrics() throws IOException {
    var own =
        pool == null ? ApiResponse.BodyWriter.EMPTY : new PoolMetricsExporter(pool, version).page();
    return ApiResponse.streaming(
        PoolMetricsExporter.MEDIA_TYPE,
        out -> {
          own.writeTo(out);
          for (var page : pages) {
            page.writeTo(out);
          }
        });
  }

  /// Built once and cached.
  private synchronized ApiResponse description() {
    if (description == null) {
      description = ApiResponse.ok(OpenApiGenerator.generate(all, info(version)));
    }
    return description;
  }

  static OpenApiGenerator.Info info(String version) {
    return new OpenApiGenerator.Info(
        "Lumeo", version, DESCRIPTION, Map.of("token", TOKEN, "session", SESSION), name -> name);
  }

  private ApiResponse events(RequestContext call) {
    var seen = call.headers().find("Last-Event-ID");
    return ApiResponse.streaming(
        ServerEventBus.MEDIA_TYPE,
        out -> {
          try {
            events.stream(seen, out);
          } catch (HttpProblemException | StorageException.Denied expected) {
            // The caller has lost access: the stream ends normally, and reconnecting reports why.
          }
        });
  }
}
