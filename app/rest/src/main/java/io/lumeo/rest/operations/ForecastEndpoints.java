package io.lumeo.rest.operations;

import io.lumeo.agent.forecast.ForecastView;
import io.lumeo.alerts.DisplayedHealthStatus;
import io.lumeo.alerts.HealthOverview;
import io.lumeo.block.StorageException;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.forecasts.SeriesMetric;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.HttpBodyType;
import io.lumeo.http.RequestContext;
import io.lumeo.problem.RemedyAction;
import io.lumeo.problem.Severity;
import io.lumeo.rest.EndpointGroup;
import io.lumeo.rest.operations.AlertEndpoints.AlertView;
import io.lumeo.service.monitoring.AlertService;
import io.lumeo.service.monitoring.ForecastRow;
import io.lumeo.service.monitoring.ForecastService;
import io.lumeo.service.server.AgentFacade;
import io.lumeo.service.server.MonitoringService;
import io.lumeo.service.server.MonitoringService.SeriesAggregate;
import io.lumeo.service.server.MonitoringService.TimeSeriesView;
import io.lumeo.service.server.RegisteredStorageSystem;
import io.lumeo.service.server.StorageSystemRegistry;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.PoolSpace;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The REST routes for the overview, forecasts and time series.
record ForecastEndpoints(
    AgentFacade managed,
    StorageSystemRegistry systems,
    MonitoringService monitoring,
    String version)
    implements EndpointGroup {
  private static final int DEFAULT_POINTS = 300;
  private static final int MAX_POINTS = 2000;

  @Override
  public List<ApiRoute> routes() {
    return List.of(
        ApiRoute.of(
                "GET",
                "/api/v1/overview",
                "returns current problems and remaining capacity",
                this::overview)
            .produces(HttpBodyType.one(Overview.class)),
        ApiRoute.of("GET", "/api/v1/forecasts", "lists the capacity forecasts", this::forecasts)
            .queryParam("system", "string")
            .produces(HttpBodyType.many(ForecastView.class)),
        ApiRoute.of("GET", "/api/v1/series", "returns a time series and its forecast", this::series)
            .queryParam("system", "string")
            .queryParam("object", "string")
            .queryParam("measure", "string")
            .queryParam("from", "string")
            .queryParam("to", "string")
            .queryParam("points", "integer")
            .queryParam("aggregate", "string")
            .produces(HttpBodyType.one(TimeSeriesView.class)));
  }

  // --- overview

  /// A summary of all systems.
  ///
  /// @param status the worst status of any alert or system
  /// @param problems the problems that require action, worst first
  /// @param space of all systems
  /// @param earliestFull the resource that fills first, if any
  public record Overview(
      DisplayedHealthStatus status,
      List<OverviewProblem> problems,
      PoolSpace space,
      @Nullable ForecastView earliestFull,
      String version) {}

  /// A problem that requires action.
  ///
  /// @param system the affected system, or empty
  /// @param command the first suggested step, or null
  /// @param alert the corresponding alert; null until one exists
  public record OverviewProblem(
      Severity severity,
      String title,
      String detail,
      String system,
      Instant since,
      @Nullable String command,
      List<String> next,
      @Nullable AlertView alert) {
    static OverviewProblem of(AlertView alert) {
      return new OverviewProblem(
          alert.severity(),
          alert.summary(),
          alert.detail(),
          alert.system(),
          alert.since(),
          alert.next().isEmpty() ? null : alert.next().getFirst(),
          alert.next(),
          alert);
    }

    static OverviewProblem of(
        RegisteredStorageSystem member, HealthOverview.Condition condition, Instant now) {
      var doctor = member.commandTarget().applyTo(RemedyAction.DIAGNOSE.of()).command();
      return new OverviewProblem(
          condition.status() == DisplayedHealthStatus.CRITICAL
              ? Severity.CRITICAL
              : Severity.WARNING,
          "%s on %s is not healthy"
              .formatted(condition.object(), member.settings().addressPrefix()),
          condition.reason(),
          member.name(),
          now,
          doctor,
          List.of(doctor),
          null);
    }
  }

  private ApiResponse overview(RequestContext call) throws IOException {
    var now = managed.now();
    var problems = new ArrayList<OverviewProblem>();
    var statuses = systems.statuses();
    var status = statuses.overall();
    new AlertService(HttpUserInteraction.context(systems, call))
        .list(null).stream()
            .filter(
                known -> known.status() != DisplayedHealthStatus.OK && known.silence().isEmpty())
            .map(known -> AlertView.of(known, monitoring.commandOptions()))
            .map(OverviewProblem::of)
            .forEach(problems::add);
    var inventories = new ArrayList<Inventory>();
    for (var member : managed.members()) {
      var inventory = member.inventory();
      inventory.ifPresent(inventories::add);
      var view = StorageSystemView.of(member, inventory, statuses, false);
      status = status.or(view.status());
      if (view.state() == StorageSystemView.State.FAILING
          && problems.stream().noneMatch(problem -> problem.system().equals(member.name()))) {
        problems.add(unreachable(view, now));
      }
      inventory
          .flatMap(statuses::unreported)
          .ifPresent(condition -> problems.add(OverviewProblem.of(member, condition, now)));
    }
    problems.sort(
        Comparator.comparing(OverviewProblem::severity, Comparator.reverseOrder())
            .thenComparing(OverviewProblem::since)
            .thenComparing(OverviewProblem::title));

    var space = PoolSpace.of(inventories);
    return ApiResponse.ok(
        new Overview(status, problems, space, earliest(forecasts(call, null)), version));
  }

  private static OverviewProblem unreachable(StorageSystemView view, Instant now) {
    return new OverviewProblem(
        Severity.WARNING,
        "cannot poll %s".formatted(view.address()),
        String.valueOf(view.problem()),
        view.name(),
        Objects.requireNonNullElse(view.lastSeenAt(), now),
        null,
        List.of(),
        null);
  }

  private static @Nullable ForecastView earliest(List<ForecastView> forecasts) {
    return forecasts.stream()
        .filter(view -> view.fullAt() != null && !view.isAverted())
        .min(Comparator.comparing(view -> Objects.requireNonNull(view.fullAt())))
        .orElse(null);
  }

  // --- forecasts

  private ApiResponse forecasts(RequestContext call) throws IOException {
    return ApiResponse.ok(
        forecasts(
            call, call.query("system").map(name -> new StorageAddress(name, "")).orElse(null)));
  }

  private List<ForecastView> forecasts(RequestContext call, @Nullable StorageAddress system)
      throws IOException {
    try (var service = new ForecastService(HttpUserInteraction.context(systems, call), system)) {
      service.poll();
      return service.forecasts().stream().map(ForecastRow::forecast).toList();
    }
  }

  private ApiResponse series(RequestContext call) throws IOException {
    var system = requiredQuery(call, "system");
    var uuid = monitoring.uuidOf(system, requiredQuery(call, "object"));
    var measure =
        call.enumParam("measure", SeriesMetric.class, "invalid measure '%s': expected one of %s");

    var now = managed.now();
    var aggregate =
        call.enumParam(
            "aggregate", SeriesAggregate.class, "invalid aggregate '%s': expected one of %s");
    var to = instant(call, "to").orElse(now);
    var from = instant(call, "from").orElse(to.minus(Duration.ofDays(7)));
    return ApiResponse.ok(
        monitoring.series(
            system,
            uuid,
            measure.orElse(SeriesMetric.DATA_USED),
            from,
            to,
            points(call),
            aggregate.orElse(SeriesAggregate.LAST)));
  }

  private static String requiredQuery(RequestContext call, String name) throws StorageException {
    return call.query(name)
        .orElseThrow(() ->
            new StorageException.InvalidArgument(
                "query parameter '%s' is missing".formatted(name)));
  }

  private static Optional<Instant> instant(RequestContext call, String name)
      throws InvalidJsonException {
    var text = call.query(name);
    return text.isEmpty()
        ? Optional.empty()
        : Optional.of(
            JsonRecordMapper.parseInstant("query parameter '%s'".formatted(name), text.get()));
  }

  private static int points(RequestContext call) throws StorageException {
    var text = call.query("points").orElse(Integer.toString(DEFAULT_POINTS));
    if (!text.matches("[1-9]\\d{0,3}") || Integer.parseInt(text) > MAX_POINTS) {
      throw new StorageException.InvalidArgument(
          "invalid 'points' value '%s': must be between 1 and %d".formatted(text, MAX_POINTS));
    }
    return Integer.parseInt(text);
  }
}
