package io.lumeo.alerts;

import static io.lumeo.alerts.AlertRule.Direction.ABOVE;
import static io.lumeo.alerts.AlertRule.Direction.BELOW;
import static io.lumeo.alerts.MetricUnit.COUNT;
import static io.lumeo.alerts.MetricUnit.FLAG;
import static io.lumeo.alerts.MetricUnit.SECONDS;
import static io.lumeo.problem.Remedy.inspect;
import static io.lumeo.problem.Remedy.manual;
import static io.lumeo.problem.Severity.CRITICAL;
import static io.lumeo.problem.Severity.WARNING;

import io.lumeo.alerts.AlertRule.Step;
import io.lumeo.alerts.MetricExpression.Absent;
import io.lumeo.alerts.MetricExpression.Age;
import io.lumeo.alerts.MetricExpression.Gauge;
import io.lumeo.alerts.MetricExpression.Ratio;
import io.lumeo.alerts.metrics.Metric;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.problem.Severity;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/// The built-in alert rules: the severity, thresholds and next steps of each [ProblemCode]. The
/// doctor evaluates them once, the agent at every poll, and `docs/prometheus/lumeo.rules.yaml` is
/// generated from them.
///
/// A rule either tests a metric or fires on a [io.lumeo.problem.Problem] from a health check, which
/// has its own remedies.
///
/// A threshold between warning and critical (a snapshot at 80 %, a pool at 85 %) is a separate
/// step, so crossing it sends another notification.
public final class BuiltInAlertRules {
  private static final double DAY = 86_400;

  /// For alerts that come through Prometheus, which cannot plan a change, or are read late.
  private static final Remedy DOCTOR = RemedyAction.DIAGNOSE.of("{host}").readOnly();

  private static final List<AlertRule> ALL =
      ProblemCode.alerts().stream().map(code -> row(code).rule(code)).toList();

  private BuiltInAlertRules() {}

  /// All rules with their defaults, in display order.
  public static List<AlertRule> defaults() {
    return ALL;
  }

  /// The used share at which each rule on a ratio first fires, for
  /// [io.lumeo.storage.health.RemedyAdvisor].
  public static Map<ProblemCode, Double> usageLimits(List<AlertRule> rules) {
    var limits = new EnumMap<ProblemCode, Double>(ProblemCode.class);
    for (var rule : rules) {
      if (rule.quantity() == MetricUnit.RATIO) {
        limits.put(rule.code(), rule.usedShare(rule.steps().getFirst()));
      }
    }
    return limits;
  }

  /// The default rule of one of the [ProblemCode#alerts].
  @SuppressWarnings("EnumOrdinal") // the list is in the order of the enum
  public static AlertRule of(ProblemCode code) {
    return ALL.get(code.ordinal());
  }

  /// A table, hence long.
  private static RuleBuilder row(ProblemCode code) {
    return switch (code) {
      case POOL_FAILED ->
          poolState("failed")
              .remedies(
                  DOCTOR,
                  manual(
                      "Back up the pool metadata before a repair; the backup is small."
                          + " Repeating a repair may lose more data."));
      case POOL_READ_ONLY -> poolState("ro").remedies(DOCTOR);
      case POOL_OUT_OF_SPACE ->
          poolState("out_of_data")
              .remedies(
                  manual(
                      "Extend the pool, free space on its disk if that is full, or delete unneeded snapshots."),
                  DOCTOR);
      case POOL_NEEDS_CHECK -> poolState("needs_check").remedies(DOCTOR);
      case DEVICE_MISSING ->
          new RuleBuilder(new Gauge(Metric.VG_MISSING_PVS), COUNT)
              .above(critical(1))
              .remedies(
                  inspect("pvs -o+pv_missing,pv_uuid"),
                  manual(
                      "Reconnect the missing device (check cable, multipath and power). If"
                          + " its LVM label was overwritten, see \"A group's metadata is lost\""
                          + " in the troubleshooting guide."),
                  DOCTOR,
                  manual(
                      "Do not remove the device from the volume group until you know which"
                          + " volumes use it."));
      case SNAPSHOT_INVALID ->
          flag(Metric.SNAPSHOT_INVALID, CRITICAL)
              .remedies(
                  inspect("lvs -o+lv_snapshot_invalid,origin {vg}/{lv}"),
                  manual("Take a new snapshot with a larger copy-on-write store."));
      case POOL_METADATA_FULL ->
          share(
                  new Ratio(
                      Metric.THIN_POOL_METADATA_USED_BYTES,
                      Metric.THIN_POOL_METADATA_CAPACITY_BYTES))
              .above(warning(0.70), critical(0.85), critical(0.90))
              .remedies(
                  DOCTOR,
                  manual(
                      "Delete unneeded snapshots: each uses more metadata as it diverges"
                          + " from its origin."));
      case POOL_DATA_FULL ->
          share(
                  new Ratio(
                      Metric.THIN_POOL_DATA_ALLOCATED_BYTES, Metric.THIN_POOL_DATA_CAPACITY_BYTES))
              .above(warning(0.80), warning(0.85), critical(0.90))
              .remedies(
                  manual("Extend the pool, trim its file systems, or delete unneeded snapshots."),
                  DOCTOR);
      // Other files can fill the disk while the pool is almost empty.
      case POOL_DISK_FULL ->
          share(new Gauge(Metric.THIN_POOL_DISK_USED_RATIO))
              .above(warning(0.90), critical(0.95))
              .remedies(
                  manual("Free or add space on the disk that holds the pool's files."), DOCTOR);
      case SNAPSHOT_FULL ->
          share(new Gauge(Metric.SNAPSHOT_COW_USED_RATIO))
              .above(warning(0.70), warning(0.80), critical(0.90))
              .remedies(
                  manual("Extend the snapshot, or delete it if it is no longer needed."), DOCTOR);
      case FILE_SYSTEM_FULL ->
          share(new Ratio(Metric.FILESYSTEM_AVAIL_BYTES, Metric.FILESYSTEM_SIZE_BYTES))
              .below(warning(0.10), critical(0.05))
              .remedies(inspect("df -h {mountpoint}"), DOCTOR);
      // A failed mount never recovers by itself, so a second check would add nothing.
      case MOUNT_FAILED, POOL_IO_ERRORS, POOL_DATA_DAMAGED ->
          checked(code, critical(1)).minutes(0, 0);
      case SNAPSHOT_FREEZE_FAILED -> checked(code, warning(1)).minutes(0, 0);
      case POOL_CHECKSUMS_MISSING -> checked(code, warning(1)).minutes(5, 0);
      case SWAP_ON_VOLUME -> checked(code, critical(1)).minutes(0, 0);
      case POOL_NOT_MONITORED ->
          flag(Metric.THIN_POOL_AUTOEXTEND_MISCONFIGURED, WARNING)
              .remedies(
                  inspect("lvs -o+lv_profile,seg_monitor {vg}/{pool}"),
                  inspect("systemctl status lvm2-monitor"),
                  DOCTOR);
      case GROUP_CANNOT_EXTEND ->
          share(new Ratio(Metric.VG_FREE_BYTES, Metric.VG_EXTENSION_STEP_BYTES))
              .below(warning(1))
              .hysteresis(0.1)
              .remedies(inspect("vgs {vg}"), DOCTOR);
      // This needs no filling, so it fires at the first poll of a host.
      case POOL_METADATA_FILLS_FIRST ->
          share(
                  new Ratio(
                      Metric.THIN_POOL_METADATA_SIZE_BYTES, Metric.THIN_POOL_METADATA_NEEDED_BYTES))
              .below(warning(1))
              .hysteresis(0.1)
              .minutes(5, 5)
              .remedies(manual("Extend the pool's metadata."), DOCTOR);
      // Such snapshots live for hours: a week's horizon would alert on ones gone tomorrow.
      case SNAPSHOT_STORE_FULL_SOON ->
          fullSoon(Metric.SNAPSHOT_COW_TIME_TO_FULL_SECONDS, DAY)
              .remedies(
                  manual("Extend the snapshot, or delete it if it is no longer needed."), DOCTOR);
      case SNAPSHOT_STORE_FILLING_FAST ->
          fillingFast(Metric.SNAPSHOT_COW_BURN_TIME_TO_FULL_SECONDS)
              .remedies(manual("Extend the snapshot immediately."), DOCTOR);
      case SNAPSHOT_CLEAN_UP_FAILED ->
          flag(Metric.CLEANUP_FAILED, WARNING)
              .remedies(
                  RemedyAction.LIST_AUDIT_LOG.of("policy:{policy}").readOnly(),
                  manual(
                      "A snapshot that is mounted or exported cannot be removed: unmount it, and the next run removes it."));
      case EXTENSION_FAILED ->
          flag(Metric.EXTENSION_FAILED, CRITICAL)
              .remedies(
                  RemedyAction.EXPLAIN_GROWTH.of("{host}").readOnly(),
                  DOCTOR,
                  manual("Add space or extend manually; the agent retries after the cooldown."));
      case AUTO_EXTEND_BEYOND_LIMIT ->
          flag(Metric.THIN_POOL_EXTENSION_OVER_LIMIT, WARNING)
              .remedies(
                  RemedyAction.EXPLAIN_GROWTH.of("{host}").readOnly(),
                  manual(
                      "Add a device to the volume group, raise the maximum size in the"
                          + " growth rule, or set 'mode: managed' so that Lumeo extends the pool"
                          + " within the rule's limits."));
      case POOL_FULL_SOON ->
          fullSoon(Metric.THIN_POOL_TIME_TO_FULL_SECONDS, 7 * DAY)
              .remedies(
                  RemedyAction.FORECAST.of("{vg}/{pool}", "{host}").readOnly(),
                  manual("Plan to extend the pool, or delete unneeded data."));
      case POOL_FILLING_FAST ->
          fillingFast(Metric.THIN_POOL_BURN_TIME_TO_FULL_SECONDS)
              .remedies(
                  inspect("iostat -x 5 3"),
                  manual("Find and stop the process that is writing, or add space immediately."));
      case FILE_SYSTEM_FULL_SOON ->
          fullSoon(Metric.FILESYSTEM_TIME_TO_FULL_SECONDS, 7 * DAY)
              .remedies(
                  inspect("df -h {mountpoint}"),
                  manual("Plan to extend the volume, or delete unneeded data."));
      case FILE_SYSTEM_FILLING_FAST ->
          fillingFast(Metric.FILESYSTEM_BURN_TIME_TO_FULL_SECONDS)
              .remedies(
                  inspect("lsof -w +D {mountpoint}"),
                  manual("Find and stop the process that is writing, or add space immediately."));
      case POLICY_MATCHES_NOTHING ->
          new RuleBuilder(new Gauge(Metric.POLICY_VOLUMES), COUNT)
              .below(warning(1))
              .minutes(15, 0)
              .remedies(
                  RemedyAction.SHOW_POLICY.of("{policy}").readOnly(),
                  RemedyAction.LIST_VOLUMES.of().readOnly(),
                  manual("Correct the policy's volumes, or turn it off with 'enabled: false'."));
      case GROWTH_RULE_MATCHES_NOTHING ->
          new RuleBuilder(new Gauge(Metric.GROWTH_RULE_OBJECTS), COUNT)
              .below(warning(1))
              .minutes(15, 0)
              .remedies(
                  RemedyAction.EXPLAIN_GROWTH.of().readOnly(),
                  RemedyAction.SHOW_HOST.of().readOnly());
      case SNAPSHOTS_LEFT_BEHIND ->
          new RuleBuilder(new Gauge(Metric.SNAPSHOTS_LEFT_BEHIND), COUNT)
              .above(warning(1))
              .minutes(15, 0)
              .remedies(
                  RemedyAction.EXPLAIN_RETENTION.of("{host}").readOnly(),
                  manual(
                      "If the policy was renamed, restore its old id: snapshots are tied"
                          + " to the id."),
                  manual(
                      "If the snapshots are not needed, prune them; a dry run lists them first."),
                  RemedyAction.PREVIEW_PRUNE.of("{policy}", "{host}").readOnly());
      case SNAPSHOT_RUN_FAILED ->
          flag(Metric.POLICY_FAILED, WARNING)
              .remedies(
                  RemedyAction.LIST_AUDIT_LOG.of("policy:{policy}").readOnly(),
                  manual(
                      "Fix the error shown in the audit log, then run the policy; test it"
                          + " with a dry run."),
                  RemedyAction.PREVIEW_POLICY.of("{policy}").readOnly());
      case POLICY_OVERDUE ->
          flag(Metric.POLICY_OVERDUE, WARNING)
              .remedies(
                  RemedyAction.SHOW_POLICY.of("{policy}").readOnly(),
                  manual("Check the audit log for the result of the last run."));
      case VERIFICATION_FAILED ->
          flag(Metric.VERIFICATION_FAILED, CRITICAL)
              .remedies(
                  RemedyAction.LIST_AUDIT_LOG.of("policy:{policy}", "snapshot.verify").readOnly(),
                  manual(
                      "Put a hold on the older snapshots to prevent their deletion, and"
                          + " verify them manually."));
      case VERIFICATION_OLD ->
          new RuleBuilder(new Age(Metric.VERIFY_LAST_SUCCESS_TIMESTAMP_SECONDS), SECONDS)
              .above(warning(8 * DAY))
              .minutes(0, 0)
              .remedies(
                  manual(
                      "Verify a snapshot manually, and check the audit log for why the"
                          + " last verification failed or did not run."));
      // Connections drop occasionally, and replication resumes automatically.
      case COPY_FAILED ->
          new RuleBuilder(new Gauge(Metric.COPY_FAILED), FLAG)
              .above(warning(1))
              .minutes(15, 0)
              .remedies(
                  RemedyAction.LIST_AUDIT_LOG.of("policy:{policy}", "snapshot.copy").readOnly(),
                  manual(
                      "Fix the error shown in the audit log; to retry immediately, copy a"
                          + " snapshot manually."));
      case COPY_OLD ->
          new RuleBuilder(new Age(Metric.COPIED_UP_TO_TIMESTAMP_SECONDS), SECONDS)
              .above(warning(2 * DAY))
              .minutes(0, 0)
              .remedies(
                  RemedyAction.SHOW_POLICY.of("{policy}").readOnly(),
                  manual(
                      "If no snapshots were created, fix the snapshot policy first;"
                          + " otherwise check why replication fails or is slow."),
                  RemedyAction.LIST_AUDIT_LOG.of("", "snapshot.copy").readOnly());
      case RECEIVED_COPY_OLD ->
          new RuleBuilder(new Age(Metric.RECEIVED_UP_TO_TIMESTAMP_SECONDS), SECONDS)
              .above(warning(2 * DAY))
              .minutes(0, 0)
              .remedies(
                  RemedyAction.LIST_REPLICAS.of("{host}").readOnly(),
                  manual(
                      "Check the sender's alerts. If it has deleted the volume, delete its"
                          + " copies."));
      case BACKUP_FAILED ->
          new RuleBuilder(new Gauge(Metric.BACKUP_FAILED), FLAG)
              .above(warning(1))
              .minutes(15, 0)
              .remedies(
                  RemedyAction.LIST_AUDIT_LOG.of("policy:{policy}").readOnly(),
                  manual("Fix the error; the agent then continues where it stopped."));
      case BACKUP_OLD ->
          new RuleBuilder(new Age(Metric.BACKED_UP_TO_TIMESTAMP_SECONDS), SECONDS)
              .above(warning(2 * DAY))
              .minutes(0, 0)
              .remedies(
                  RemedyAction.SHOW_POLICY.of("{policy}").readOnly(),
                  manual(
                      "If no snapshots were created, fix the snapshot policy first; otherwise check why backups fail or are slow."),
                  RemedyAction.LIST_AUDIT_LOG.of("policy:{policy}", "backup.create").readOnly());
      case BACKUP_VERIFICATION_FAILED ->
          flag(Metric.BACKUP_VERIFICATION_FAILED, CRITICAL)
              .remedies(
                  RemedyAction.LIST_AUDIT_LOG.of("policy:{policy}", "backup.verify").readOnly(),
                  manual(
                      "Check the repository's storage, verify all its backups, and forget those that stay damaged."));
      case BACKUP_OTHER_WRITER ->
          flag(Metric.BACKUP_OTHER_WRITER, WARNING)
              .remedies(
                  RemedyAction.SHOW_POLICY.of("{policy}").readOnly(),
                  manual(
                      "If the other installation is gone, adopt its backups; otherwise give one of the two another repository."));
      case BACKUP_HOLDS_FILL_POOL ->
          share(new Gauge(Metric.BACKUP_HOLDS_POOL_USED_RATIO))
              .above(warning(0.80))
              .remedies(
                  RemedyAction.EXPLAIN_RETENTION.of("{host}").readOnly(),
                  manual(
                      "Get the backups running or extend the pool; as a last resort, release the oldest held snapshots."));
      case HOST_DOWN ->
          new RuleBuilder(new Gauge(Metric.HOST_UP), FLAG)
              .below(critical(1))
              .minutes(2, 1)
              .remedies(RemedyAction.SHOW_HOST.of("{host}").readOnly());
      case INVENTORY_OLD ->
          new RuleBuilder(new Gauge(Metric.INVENTORY_AGE_SECONDS), SECONDS)
              .above(warning(15 * 60))
              .minutes(0, 0)
              .remedies(
                  RemedyAction.SHOW_HOST.of("{host}").readOnly(),
                  manual("A hung command on the host is often waiting for a failed device."),
                  inspect("ps -eo state,pid,args | grep ^D"));
      case METRIC_ABSENT ->
          new RuleBuilder(new Absent(Metric.HOST_UP), FLAG)
              .above(critical(1))
              .minutes(5, 0)
              .remedies(
                  inspect("systemctl status lumeo-agent"),
                  inspect("journalctl -u lumeo-agent -n 50"));
      case IOPS_DROPPED ->
          share(new Gauge(Metric.VOLUME_IOPS_DROP_RATIO))
              .above(warning(0.5))
              .hysteresis(0.1)
              .minutes(5, 5)
              .remedies(inspect("iostat -x 5 3"), DOCTOR);
      case LATENCY_HIGH ->
          new RuleBuilder(new Gauge(Metric.VOLUME_LATENCY_SECONDS), SECONDS)
              .above(warning(0.100))
              .hysteresis(0.020)
              .minutes(5, 5)
              .remedies(RemedyAction.SHOW_IO.of("{host}").readOnly(), DOCTOR);
      case PLAN_UNFINISHED ->
          new RuleBuilder(new Gauge(Metric.UNFINISHED_PLANS), COUNT)
              .above(warning(1))
              .minutes(15, 0)
              .remedies(
                  manual("Check the audit log for the plan and its last step."),
                  manual(
                      "The agent resumes or rolls back the plan once the host is reachable"
                          + " and not busy."));
      case AUDIT_LOG_BROKEN ->
          flag(Metric.AUDIT_LOG_BROKEN, CRITICAL)
              .remedies(
                  RemedyAction.VERIFY_AUDIT_LOG.of().readOnly(),
                  manual("Check whether the disk that holds the audit log is full."));
      case COMPONENT_FAILED ->
          flag(Metric.COMPONENT_FAILED, CRITICAL)
              .minutes(0, 1)
              .remedies(
                  manual(
                      "Fix the cause, which the doctor and the log name. The server retries the component by itself."));
      case CHANNEL_FAILING ->
          new RuleBuilder(new Gauge(Metric.ALERT_CHANNEL_FAILING), FLAG)
              .above(warning(1))
              .minutes(5, 0)
              .remedies(
                  RemedyAction.LIST_AUDIT_LOG.of("", "message.deliver").readOnly(),
                  manual("The audit log lists the undelivered messages and their errors."),
                  manual("Test the channel after fixing it."));
      case POOL_OVER_PROVISIONED, SNAPSHOT_OLD, GROUP_FULL, TOOL_WARNING, CLUSTER_PROBLEM ->
          checked(code, new Step(Severity.INFO, 1), warning(2));
      // A quorum is a fact that does not hover near a threshold.
      case NO_QUORUM -> checked(code, new Step(code.severity(), 1)).minutes(2, 0);
      default -> checked(code, new Step(code.severity(), 1));
    };
  }

  /// It waits for a second check: a volume is also suspended for a moment while a snapshot is made.
  private static RuleBuilder checked(ProblemCode code, Step... steps) {
    return new RuleBuilder(new Gauge(Metric.PROBLEM, Map.of("code", code.id())), FLAG)
        .above(steps)
        .minutes(2, 5)
        .remedies(DOCTOR);
  }

  private static RuleBuilder poolState(String state) {
    return new RuleBuilder(new Gauge(Metric.THIN_POOL_STATE, Map.of("state", state)), FLAG)
        .above(critical(1));
  }

  private static RuleBuilder flag(Metric metric, Severity severity) {
    return new RuleBuilder(new Gauge(metric), FLAG).above(new Step(severity, 1));
  }

  private static RuleBuilder share(MetricExpression measure) {
    return new RuleBuilder(measure, MetricUnit.RATIO).hysteresis(0.02);
  }

  /// A warning based on the growth over days.
  private static RuleBuilder fullSoon(Metric metric, double seconds) {
    return new RuleBuilder(new Gauge(metric, Map.of("quantile", "0.1")), SECONDS)
        .below(warning(seconds))
        .hysteresis(seconds / 7)
        .minutes(5, 60);
  }

  /// A critical alert based on the rate over minutes.
  private static RuleBuilder fillingFast(Metric metric) {
    return new RuleBuilder(new Gauge(metric), SECONDS).below(critical(30 * 60)).hysteresis(15 * 60);
  }

  private static Step warning(double threshold) {
    return new Step(WARNING, threshold);
  }

  private static Step critical(double threshold) {
    return new Step(CRITICAL, threshold);
  }

  /// Builds a [AlertRule]. By default it fires at once, has no hysteresis and clears after five
  /// minutes.
  private static final class RuleBuilder {
    private final MetricExpression measure;
    private final MetricUnit quantity;
    private AlertRule.Direction direction = ABOVE;
    private List<Step> steps = List.of();
    private double hysteresis;
    private List<Remedy> remedies = List.of();
    private Duration hold = Duration.ZERO;
    private Duration clearAfter = Duration.ofMinutes(5);

    RuleBuilder(MetricExpression measure, MetricUnit quantity) {
      this.measure = measure;
      this.quantity = quantity;
    }

    RuleBuilder above(Step... thresholds) {
      steps = List.of(thresholds);
      return this;
    }

    RuleBuilder below(Step... thresholds) {
      direction = BELOW;
      return above(thresholds);
    }

    RuleBuilder hysteresis(double margin) {
      hysteresis = margin;
      return this;
    }

    RuleBuilder minutes(int toFire, int toClear) {
      hold = Duration.ofMinutes(toFire);
      clearAfter = Duration.ofMinutes(toClear);
      return this;
    }

    RuleBuilder remedies(Remedy... next) {
      remedies = List.of(next);
      return this;
    }

    AlertRule rule(ProblemCode code) {
      return new AlertRule(
          code,
          measure,
          direction,
          steps,
          hysteresis,
          quantity,
          hold,
          clearAfter,
          remedies,
          Map.of());
    }
  }
}
