package io.lumeo.rest.operations;

import io.lumeo.alerts.Alert;
import io.lumeo.alerts.AlertDetails;
import io.lumeo.alerts.AlertFix;
import io.lumeo.alerts.DisplayedHealthStatus;
import io.lumeo.alerts.Silence;
import io.lumeo.block.StorageException;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.HttpBodyType;
import io.lumeo.http.RequestContext;
import io.lumeo.problem.ProblemView;
import io.lumeo.problem.Severity;
import io.lumeo.rest.EndpointGroup;
import io.lumeo.rest.Paginator;
import io.lumeo.service.monitoring.AlertService;
import io.lumeo.service.monitoring.SilenceService;
import io.lumeo.service.monitoring.SilenceService.SilenceRequest;
import io.lumeo.service.monitoring.SilenceService.SilenceView;
import io.lumeo.service.server.MonitoringService;
import io.lumeo.service.server.StorageSystemRegistry;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The REST routes for alerts and silences.
public record AlertEndpoints(MonitoringService monitoring, StorageSystemRegistry systems)
    implements EndpointGroup {
  private static final String SILENCES = "/api/v1/silences";

  private static final String[] FILTER_FIELDS = {"state", "severity", "system"};

  @Override
  public List<ApiRoute> routes() {
    return List.of(
        ApiRoute.of("GET", "/api/v1/alerts", "lists the alerts, most severe first", this::alerts)
            .filterableBy(FILTER_FIELDS)
            .produces(HttpBodyType.many(AlertView.class)),
        ApiRoute.of(
                "POST",
                "/api/v1/alerts/{alert}/remedies/{remedy}",
                "applies or previews a suggested fix for an alert",
                this::applyRemedy)
            .queryParam(ApiRoute.DRY_RUN, "boolean")
            .queryParam(StorageChangeEndpoints.SEQUENCE, "integer")
            .produces(HttpBodyType.one(RemedyResult.class))
            .storageChange(),
        ApiRoute.of(
                "GET",
                SILENCES,
                "lists the silences",
                call -> ApiResponse.ok(silences(call).list()))
            .produces(HttpBodyType.many(SilenceView.class)),
        ApiRoute.of("POST", SILENCES, "creates a silence", this::silence)
            .consumes(HttpBodyType.one(SilenceRequest.class))
            .creates(HttpBodyType.one(SilenceView.class)),
        ApiRoute.of("DELETE", SILENCES + "/{silence}", "ends a silence", this::end));
  }

  /// A pending, firing or recently resolved alert.
  ///
  /// @param id a stable fingerprint of the problem
  /// @param system the affected system, or empty
  /// @param subject the UUID of the affected pool or volume, or null
  /// @param object its display name, or empty
  /// @param detail an explanation
  /// @param next the suggested next steps
  /// @param remedies the remedies that the server can apply, best first
  /// @param silencedBy the ID of the matching silence, or null
  /// @param value the rule's measurement: a ratio, seconds or a count; null if infinite
  /// @param status the current condition; `state` follows after the hold time
  public record AlertView(
      String id,
      String rule,
      ProblemView problem,
      Alert.Phase state,
      Severity severity,
      DisplayedHealthStatus status,
      String system,
      @Nullable String subject,
      String object,
      String summary,
      String detail,
      List<String> next,
      List<RemedyView> remedies,
      Instant since,
      @Nullable String silencedBy,
      @Nullable Double value,
      Map<String, String> labels) {

    public static AlertView of(AlertDetails known, List<String> commandOptions) {
      var alert = known.alert();
      return new AlertView(
          alert.fingerprint(),
          alert.rule(),
          ProblemView.of(known.problem()),
          alert.phase(),
          known.severity(),
          known.status(),
          alert.system(),
          alert.subject().isEmpty() ? null : alert.subject(),
          alert.object(),
          known.text().title(),
          known.text().meaning(),
          known.text().next(),
          AlertFix.of(alert, commandOptions).stream().map(RemedyView::of).toList(),
          known.since(),
          known.silence().map(Silence::id).orElse(null),
          Double.isFinite(alert.value()) ? Double.valueOf(alert.value()) : null,
          alert.labels());
    }
  }

  private ApiResponse alerts(RequestContext call) throws IOException {
    return ApiResponse.ok(
        Paginator.filter(
            call,
            new AlertService(HttpUserInteraction.context(systems, call))
                .list(null).stream()
                    .map(known -> AlertView.of(known, monitoring.commandOptions()))
                    .toList(),
            FILTER_FIELDS));
  }

  // --- remedies

  /// A remedy that the server can apply.
  ///
  /// @param id changes with the target or the size
  /// @param change its kind, such as `extend-pool-data`; null for a policy run
  /// @param volume the UUID of the volume to trim or delete, or null
  /// @param sizeBytes the target's new size, or null
  /// @param policy the policy to run, or null
  /// @param command the equivalent shell command
  public record RemedyView(
      String id,
      AlertFix.Action action,
      @Nullable String change,
      @Nullable String volume,
      @Nullable Long sizeBytes,
      @Nullable String policy,
      String command) {
    static RemedyView of(AlertFix remedy) {
      var change = remedy.change();
      return new RemedyView(
          remedy.id(),
          remedy.action(),
          change == null ? null : change.kind(),
          remedy.volume(),
          remedy.sizeBytes(),
          remedy.policy(),
          remedy.command());
    }
  }

  /// The result of a remedy or its dry run.
  ///
  /// @param change the change and its plan; null for a policy run
  /// @param runs the policy's results; empty for a change
  public record RemedyResult(@Nullable ChangeResultView change, List<OperationResultView> runs) {}

  private ApiResponse applyRemedy(RequestContext call) throws IOException, InterruptedException {
    var alert =
        new AlertService(HttpUserInteraction.context(systems, call)).find(call.pathParam("alert"));
    var system = alert.system();
    if (!call.caller().canAccess(List.of("systems", system))) {
      throw new StorageException.Denied(
          ("token %s lacks the scope systems/%s, which is required to apply this fix; ask"
                  + " an administrator for access")
              .formatted(call.caller().name(), system));
    }
    var begun = systems.now();
    var done =
        monitoring.applyRemedy(
            HttpUserInteraction.context(systems, call), alert, call.pathParam("remedy"));
    var change =
        done.change() == null ? null : ChangeResultView.of(done.change(), call.caller(), begun);
    return ApiResponse.ok(new RemedyResult(change, OperationResultView.ofPolicy(done.runs())));
  }

  // --- silences

  private SilenceService silences(RequestContext call) throws IOException {
    return new SilenceService(HttpUserInteraction.context(systems, call));
  }

  private ApiResponse silence(RequestContext call) throws IOException {
    var silence = silences(call).add(call.body(SilenceRequest.class));
    return ApiResponse.created(SILENCES + "/" + silence.id(), silence);
  }

  private ApiResponse end(RequestContext call) throws IOException {
    silences(call).end(call.pathParam("silence"), "");
    return ApiResponse.noContent();
  }
}
