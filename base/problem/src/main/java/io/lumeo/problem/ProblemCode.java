package io.lumeo.problem;

import static io.lumeo.problem.Severity.CRITICAL;
import static io.lumeo.problem.Severity.INFO;
import static io.lumeo.problem.Severity.WARNING;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The stable code of a [Problem]. Codes may be added, but never renamed: scripts, configuration
/// files and the cluster protocol use their [#id]. Problems of equal severity are listed in
/// declaration order.
public enum ProblemCode {
  // Alerts on a host, its pools and its volumes.
  POOL_FAILED(CRITICAL),
  POOL_READ_ONLY(CRITICAL),
  POOL_OUT_OF_SPACE(CRITICAL),
  POOL_NEEDS_CHECK(CRITICAL),
  TRANSACTION_ID_MISMATCH(CRITICAL),
  DEVICE_MISSING(CRITICAL),
  DEVICE_DUPLICATE(CRITICAL),
  DEVICE_SHRUNK(CRITICAL),
  DEVICE_MISMATCH(CRITICAL),
  DEVICE_ORPHANED(CRITICAL),
  DEVICE_OFFLINE(CRITICAL),
  DEVICE_READ_ONLY(CRITICAL),
  DEVICE_FILE_DELETED(CRITICAL),
  GROUP_METADATA_DAMAGED(CRITICAL),
  VOLUME_FAILED(CRITICAL),
  MERGE_FAILED(CRITICAL),
  SNAPSHOT_INVALID(CRITICAL),
  POOL_METADATA_FULL(CRITICAL),
  POOL_DATA_FULL(CRITICAL),
  POOL_DISK_FULL(CRITICAL),
  SNAPSHOT_FULL(CRITICAL),
  FILE_SYSTEM_FULL(CRITICAL),
  VOLUME_SUSPENDED(CRITICAL),
  VOLUME_DEGRADED(WARNING),
  ARRAY_DEGRADED(WARNING),
  PATH_FAILED(WARNING),
  DEVICE_RETURNED(WARNING),
  GROUP_METADATA_STALE(WARNING),
  GROUP_NAME_DUPLICATE(WARNING),
  DEVICES_FILE_STALE(WARNING),
  MONITOR_NOT_RUNNING(WARNING),
  POOL_NOT_MONITORED(WARNING),
  POOL_NOT_EXTENDED(WARNING),
  GROUP_CANNOT_EXTEND(WARNING),
  POOL_OVER_PROVISIONED(WARNING),
  POOL_METADATA_FILLS_FIRST(WARNING),
  NO_METADATA_SPARE(WARNING),
  SNAPSHOTS_REFUSED(WARNING),
  SNAPSHOT_NOT_EXTENDED(INFO),
  FILE_SYSTEM_BEHIND(WARNING),
  EXTENSION_BLOCKED(WARNING),
  MERGE_WAITING(WARNING),
  MOVE_UNFINISHED(WARNING),
  CLASSIC_SNAPSHOT_OF_THIN(WARNING),
  TOO_MANY_CLASSIC_SNAPSHOTS(WARNING),
  SNAPSHOT_OLD(WARNING),
  SNAPSHOT_FROM_THE_FUTURE(WARNING),
  AMBIGUOUS_AT_BOOT(WARNING),
  ACTIVATION_SKIPPED(WARNING),
  SIGNATURES_AMBIGUOUS(WARNING),
  MOUNTED_READ_ONLY(INFO),
  GROUP_FULL(WARNING),
  GROUP_METADATA_FULL(WARNING),
  GROUP_NAME_TOO_LONG(WARNING),
  BACKUPS_OFF(WARNING),
  BACKUP_OUTDATED(WARNING),
  ARCHIVE_TOO_LARGE(INFO),
  GROUP_NOT_USABLE(INFO),
  DEVICE_GROWN(INFO),
  DEVICE_NOT_ALLOCATABLE(INFO),
  DISCARDS_IGNORED(INFO),
  METADATA_SNAPSHOT_HELD(INFO),
  POOL_INACTIVE(INFO),
  TRASH_EXPIRED(INFO),
  INSPECTION_LEFT(INFO),
  REPAIR_COPY_KEPT(INFO),
  TOOL_WARNING(WARNING),
  MOUNT_FAILED(CRITICAL),
  MOUNT_WAITING(WARNING),
  SETTING_INEFFECTIVE(WARNING),

  // Alerts on systems with several nodes.
  NO_QUORUM(CRITICAL),
  MASTERS_ROLLED_BACK(CRITICAL),
  DATA_UNAVAILABLE(CRITICAL),
  NODE_DOWN(WARNING),
  DISK_FAILED(WARNING),
  REPLICAS_MISSING(WARNING),
  REPLICA_DAMAGED(WARNING),
  REPLICAS_COLOCATED(WARNING),
  ZONES_TOO_FEW(WARNING),
  ERASURE_CODING_STALLED(WARNING),
  RESTORE_UNFINISHED(WARNING),
  WAL_ASYNC(INFO),
  CLUSTER_SLOW(INFO),
  DISK_NEARLY_FULL(WARNING),
  TOO_FEW_REPLICAS(WARNING),
  FLAG_LEFT_SET(WARNING),
  CLOCK_SKEW(WARNING),
  VERSIONS_MIXED(INFO),
  CLUSTER_PROBLEM(WARNING),
  SNAPSHOTS_HOLD_SPACE(INFO),
  VOLUME_UNUSED(INFO),

  // Alerts that need an agent's history or configuration.
  SNAPSHOT_STORE_FULL_SOON(WARNING),
  SNAPSHOT_STORE_FILLING_FAST(CRITICAL),
  SNAPSHOT_CLEAN_UP_FAILED(WARNING),
  EXTENSION_FAILED(CRITICAL),
  AUTO_EXTEND_BEYOND_LIMIT(WARNING),
  POOL_FULL_SOON(WARNING),
  POOL_FILLING_FAST(CRITICAL),
  FILE_SYSTEM_FULL_SOON(WARNING),
  FILE_SYSTEM_FILLING_FAST(CRITICAL),
  POLICY_MATCHES_NOTHING(WARNING),
  GROWTH_RULE_MATCHES_NOTHING(WARNING),
  SNAPSHOTS_LEFT_BEHIND(WARNING),
  SNAPSHOT_RUN_FAILED(WARNING),
  POLICY_OVERDUE(WARNING),
  VERIFICATION_FAILED(CRITICAL),
  VERIFICATION_OLD(WARNING),
  COPY_FAILED(WARNING),
  COPY_OLD(WARNING),
  BACKUP_FAILED(WARNING),
  BACKUP_OLD(WARNING),
  BACKUP_VERIFICATION_FAILED(CRITICAL),
  BACKUP_HOLDS_FILL_POOL(WARNING),
  HOST_DOWN(CRITICAL),
  INVENTORY_OLD(WARNING),
  METRIC_ABSENT(CRITICAL),
  IOPS_DROPPED(WARNING),
  LATENCY_HIGH(WARNING),
  PLAN_UNFINISHED(WARNING),
  AUDIT_LOG_BROKEN(CRITICAL),
  CHANNEL_FAILING(WARNING),

  // Cluster status, each with the alert that it raises.
  QUORUM_LOST(CRITICAL, NO_QUORUM),
  ROLLBACK_DETECTED(CRITICAL, MASTERS_ROLLED_BACK),
  HISTORY_UNCONFIRMED(CRITICAL, DATA_UNAVAILABLE),
  DUPLICATE_IDENTITY(WARNING, CLUSTER_PROBLEM),
  DATANODE_FILE_SYSTEM_FULL(WARNING, DISK_NEARLY_FULL),
  MASTER_DOWN(WARNING, NODE_DOWN),
  DATANODE_DOWN(WARNING, NODE_DOWN),
  GATEWAY_DOWN(WARNING, NODE_DOWN),
  HEARTBEATS_MISSING(WARNING, NODE_DOWN),
  DATANODE_DECOMMISSIONED(INFO, CLUSTER_PROBLEM),
  MAINTENANCE_OVERDUE(WARNING, FLAG_LEFT_SET),
  DATANODE_DISK_FAILED(WARNING, DISK_FAILED),
  DATANODE_DISK_FULL(WARNING, DISK_NEARLY_FULL),
  FRAGMENTS_SHARE_ZONE(WARNING, ZONES_TOO_FEW),
  DATANODE_STALE(WARNING, RESTORE_UNFINISHED),
  EXTENTS_ORPHANED(WARNING, RESTORE_UNFINISHED),
  SEGMENTS_HELD(WARNING, RESTORE_UNFINISHED),
  BACKUP_RUNNING(INFO, CLUSTER_PROBLEM),
  EXTENTS_UNREADABLE(CRITICAL, DATA_UNAVAILABLE),
  EXTENTS_UNRECOVERABLE(CRITICAL, DATA_UNAVAILABLE),
  PLACEMENT_VIOLATED(WARNING, REPLICAS_COLOCATED),
  REPAIR_BLOCKED(WARNING, REPLICAS_MISSING),
  ERASURE_CODING_BLOCKED(WARNING, ERASURE_CODING_STALLED),
  PROTOCOL_CONFLICT(WARNING, NODE_DOWN),

  // Errors.
  OUT_OF_RANGE,
  INVALID_ARGUMENT,
  NOT_FOUND,
  ALREADY_EXISTS,
  BUSY,
  DENIED,
  READ_ONLY,
  UNSUPPORTED,
  REFUSED,
  MOVED,
  COMMAND_FAILED,
  PARTIAL,
  OUT_OF_SPACE,
  DAMAGED,
  FAILED,
  IO_ERROR,
  INTERNAL,
  UNAUTHORIZED,
  FOREIGN_HOST,
  METHOD_NOT_ALLOWED,
  UNSUPPORTED_MEDIA_TYPE,
  TOO_LARGE,
  TOO_MANY,
  DEADLINE_EXCEEDED,
  STILL_RUNNING,
  PROVIDER_UNAVAILABLE,
  CHANGED,
  KEY_REUSED,
  BAD_REQUEST,
  @EnumFallback
  UNKNOWN,

  EVENT(Category.EVENT, INFO, null);

  /// The context in which a code is reported.
  public enum Category {
    /// A condition with an alert rule; reported by the doctor and the agent.
    ALERT,
    /// A condition that the masters report in a cluster's status.
    CLUSTER_STATUS,
    /// The failure of a request.
    ERROR,
    /// A notification that is sent once and needs no action.
    EVENT
  }

  private final Category category;
  private final Severity severity;
  private final @Nullable ProblemCode alert;
  private final String id = name().toLowerCase(Locale.ROOT).replace('_', '-');
  private final String ruleName = camelCase(id);

  ProblemCode() {
    this(Category.ERROR, WARNING, null);
  }

  ProblemCode(Severity severity) {
    this(Category.ALERT, severity, null);
  }

  ProblemCode(Severity severity, ProblemCode alert) {
    this(Category.CLUSTER_STATUS, severity, alert);
  }

  ProblemCode(Category category, Severity severity, @Nullable ProblemCode alert) {
    this.category = category;
    this.severity = severity;
    this.alert = alert;
  }

  /// The codes that have an alert rule.
  public static List<ProblemCode> alerts() {
    return Stream.of(values()).filter(code -> code.category == Category.ALERT).toList();
  }

  /// The code in JSON, documents and the configuration: `pool-metadata-full`.
  public String id() {
    return id;
  }

  /// The code as the name of an alert rule: `PoolMetadataFull`.
  public String ruleName() {
    return ruleName;
  }

  public Category category() {
    return category;
  }

  /// The highest severity that a problem with this code has by default.
  public Severity severity() {
    return severity;
  }

  /// The alert that a cluster status code raises; empty for other categories.
  public Optional<ProblemCode> alert() {
    return Optional.ofNullable(alert);
  }

  private static String camelCase(String id) {
    var name = new StringBuilder();
    for (var word : id.split("-", -1)) {
      name.append(Character.toUpperCase(word.charAt(0))).append(word, 1, word.length());
    }
    return name.toString();
  }
}
