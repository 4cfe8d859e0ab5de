package io.lumeo.service.server;

import io.lumeo.agent.monitoring.GeneratedReport;
import io.lumeo.alerts.Alert;
import io.lumeo.alerts.AlertFix;
import io.lumeo.audit.AuditChainStatus;
import io.lumeo.audit.AuditQuery;
import io.lumeo.audit.AuditRecord;
import io.lumeo.audit.AuditSummary;
import io.lumeo.block.StorageException;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.forecasts.SampleAggregate;
import io.lumeo.forecasts.SampleResolution;
import io.lumeo.forecasts.SeriesForecast;
import io.lumeo.forecasts.SeriesKey;
import io.lumeo.forecasts.SeriesMetric;
import io.lumeo.forecasts.TimeSeriesStore;
import io.lumeo.service.ChangeSetResult;
import io.lumeo.service.OperationResult;
import io.lumeo.service.change.ChangeRunner;
import io.lumeo.service.change.ChangeSet;
import io.lumeo.service.policy.PolicyRunService;
import io.lumeo.storage.InventoryScope;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The remedies, time series, stored reports and audit log of the agent in this process.
/// Thread-safe.
public record MonitoringService(AgentFacade managed) {

  private static final int FORECAST_POINTS = 24;

  /// A time series of one measure.
  ///
  /// @param points pairs of epoch seconds and value
  /// @param forecast tuples of epoch seconds and the 10th, 50th and 90th percentiles
  public record TimeSeriesView(
      String measure, String unit, List<List<Double>> points, List<List<Double>> forecast) {}

  /// Which value stands for all samples that one point of a series covers.
  public enum SeriesAggregate {
    LAST,
    MAXIMUM
  }

  /// The result of a remedy.
  ///
  /// @param change null if the remedy runs a policy
  public record AppliedRemedy(@Nullable ChangeSetResult change, List<OperationResult> runs) {}

  /// The options with which the command of a remedy finds the agent's configuration.
  public List<String> commandOptions() {
    return managed.watch().commandOptions();
  }

  /// Applies a remedy of an alert.
  ///
  /// @throws StorageException.Busy if the alert no longer offers this remedy
  public AppliedRemedy applyRemedy(ServerServiceContext context, Alert alert, String id)
      throws IOException, InterruptedException {
    var remedy =
        AlertFix.of(alert, commandOptions()).stream()
            .filter(any -> any.id().equals(id))
            .findFirst()
            .orElseThrow(() ->
                new StorageException.Busy(
                    "alert '%s' no longer offers remedy '%s'; reload the alert"
                        .formatted(alert.fingerprint(), id)));
    var change = remedy.change();
    if (change == null) {
      var runs = new PolicyRunService(context.withHost(Optional.of(alert.system())));
      return new AppliedRemedy(null, runs.run(Objects.requireNonNull(remedy.policy())).results());
    }
    try {
      var report =
          ChangeRunner.run(
              context,
              context.open(alert.system()),
              InventoryScope.existing(change),
              _ -> ChangeSet.of(change));
      if (!context.dryRun()) {
        managed.watch().checkAgain(alert);
      }
      return new AppliedRemedy(report, List.of());
    } catch (StorageException.InvalidArgument stale) {
      // The caller gave no value, so the pool has changed since the server chose one.
      throw new StorageException.StalePlan(stale.getMessage() + "; reload the alert");
    }
  }

  /// At most `points` samples of a pool or volume, and its forecast for half that period.
  public TimeSeriesView series(
      String system,
      String uuid,
      SeriesMetric measure,
      Instant from,
      Instant to,
      int points,
      SeriesAggregate aggregate)
      throws IOException {
    var key = new SeriesKey(system, uuid, measure);
    var now = managed.now();
    var history =
        TimeSeriesStore.openReadOnly(managed.state().database())
            .history(key, from, to, SampleResolution.forRange(from, now));
    return new TimeSeriesView(
        JsonRecordMapper.enumName(measure),
        JsonRecordMapper.enumName(measure.unit()),
        downsample(history, points, aggregate),
        forecastPoints(key, now.plus(Duration.between(from, to).dividedBy(2))));
  }

  /// Searches the audit log.
  public List<AuditRecord> searchAudit(AuditQuery query) throws IOException {
    return managed.state().audit().search(query);
  }

  /// Searches the audit log for [one record for each operation][AuditSummary].
  public List<AuditRecord> summarizeAudit(AuditQuery query) throws IOException {
    return AuditSummary.search(this::searchAudit, query);
  }

  /// Verifies the audit log's hash chain.
  public AuditChainStatus verifyAudit() throws IOException {
    return managed.state().audit().verify();
  }

  /// The stored reports, the latest first.
  public List<GeneratedReport> reports() {
    return managed.watch().reports();
  }

  /// Creates and stores a report.
  ///
  /// @param name of a configured report; empty for everything
  public GeneratedReport createReport(Optional<String> name, Duration period) throws IOException {
    return managed.watch().generateReport(name, period, managed.now());
  }

  /// The UUID of a pool or volume.
  ///
  /// @throws StorageException if the system or object does not exist
  public String uuidOf(String system, String object) throws StorageException {
    var inventory = managed.member(system).requireInventory();
    for (var pool : inventory.pools()) {
      if (object.equals(pool.uuid()) || object.equals(inventory.nameOf(pool))) {
        return pool.uuid();
      }
    }
    for (var volume : inventory.volumes()) {
      if (object.equals(volume.uuid())
          || object.equals(volume.name())
          || object.equals(inventory.nameOf(volume))) {
        return volume.uuid();
      }
    }
    throw new StorageException.NotFound(
        "%s has no pool or volume named '%s'".formatted(inventory.system(), object));
  }

  /// Reduces the history to at most `count` points.
  private static List<List<Double>> downsample(
      List<SampleAggregate> history, int count, SeriesAggregate aggregate) {
    var step = Math.max(1, Math.ceilDiv(history.size(), count));
    var points = new ArrayList<List<Double>>();
    for (var i = history.size() - 1; i >= 0; i -= step) {
      var sample = history.get(i).sample();
      double value =
          switch (aggregate) {
            case LAST -> sample.value();
            case MAXIMUM ->
                history.subList(Math.max(0, i + 1 - step), i + 1).stream()
                    .mapToDouble(SampleAggregate::maximum)
                    .max()
                    .orElseThrow();
          };
      points.add(List.of((double) sample.at().getEpochSecond(), value));
    }
    return points.reversed();
  }

  private List<List<Double>> forecastPoints(SeriesKey key, Instant until) {
    var outlook = managed.watch().outlooks().get(key.system());
    if (outlook == null
        || !(outlook.outlook(key.uuid(), key.measure()).orElse(null)
            instanceof SeriesForecast forecast)
        || !forecast.from().isBefore(until)) {
      return List.of();
    }
    var step = Duration.between(forecast.from(), until).dividedBy(FORECAST_POINTS);
    var points = new ArrayList<List<Double>>();
    for (var i = 0; i <= FORECAST_POINTS; i++) {
      var at = forecast.from().plus(step.multipliedBy(i));
      var band = forecast.at(at);
      points.add(List.of((double) at.getEpochSecond(), band.low(), band.likely(), band.high()));
    }
    return points;
  }
}
