package io.lumeo.problem;

import com.fasterxml.jackson.annotation.JsonEnumDefaultValue;
import java.util.List;
import java.util.TreeMap;

/// The typed action of a [Remedy], with the names of its parameters.
public enum RemedyAction {
  /// Only an instruction for the operator.
  @JsonEnumDefaultValue
  NONE,
  /// Runs a third-party program, such as `lvs`.
  RUN_PROGRAM("command"),

  SHOW_HELP,
  SERVE_POOL("directory"),
  DIAGNOSE("host"),
  SHOW_HOST("host"),
  SHOW_IO("host"),
  FORECAST("name", "host"),
  MEASURE_LAYOUTS,
  SILENCE_ALERTS,
  LIST_SILENCES,
  ADD_CHANNEL,
  LIST_PLANS,
  LIST_POOLS,
  CREATE_POOL,
  CHECK_POOL,
  CLEAR_NEEDS_CHECK,
  DUMP_POOL,
  REPAIR_POOL,
  SCRUB_POOL("name"),
  REPAIR_POOL_DATA("name"),
  CLEAR_POOL_ERRORS("name"),
  MOVE_POOL("directory"),
  RESTORE_POOL,
  EXTEND_POOL_DATA("name", "size"),
  EXTEND_POOL_METADATA("name", "size"),
  SET_DISCARDS("name", "mode"),
  SET_AUTO_EXTEND("name", "threshold", "step"),
  ENABLE_ZEROING,
  ENABLE_WRITES,
  LIST_VOLUMES,
  SHOW_VOLUME("name"),
  EXPORT_VOLUME("name"),
  MOUNT_VOLUME("name", "path", "type", "key"),
  UNMOUNT_VOLUME("name", "directory"),
  REMOUNT_VOLUME("name", "path"),
  ATTACH_VOLUME("name"),
  PREPARE_LIBVIRT,
  DETACH_VOLUME("device"),
  INSTALL_SERVICE("directory"),
  REMOVE_PERSISTENT_MOUNT("path"),
  RESIZE_VOLUME("name", "size"),
  TRIM_VOLUME("name"),
  TRASH_VOLUME("name", "time"),
  DELETE_VOLUME("name"),
  CREATE_SNAPSHOT("name"),
  RELEASE_SNAPSHOT("name", "holder"),
  RESTORE_FILES("name", "path", "directory"),
  SHOW_FILE_HISTORY("name", "path"),
  TRASH_SNAPSHOT("name", "time"),
  DELETE_SNAPSHOT("name"),
  PRUNE_SNAPSHOTS("policy"),
  PREVIEW_PRUNE("policy", "host"),
  MEASURE_TRASH,
  RESTORE_FROM_TRASH("name"),
  PURGE_FROM_TRASH("name"),
  ADD_DEVICE("name", "device"),
  EXPLAIN_ADD_DEVICE,
  EXTEND_SNAPSHOT_STORE("name", "size"),
  REPAIR_LVM_POOL("name"),
  ACTIVATE_VOLUME("name"),
  LOCK_VOLUME("name"),
  UNLOCK_VOLUME("name", "key"),
  MAINTAIN_LVM("task", "name"),
  LIST_POLICIES,
  ADD_POLICY,
  EDIT_POLICY("policy", "repository"),
  SHOW_POLICY("policy"),
  RUN_POLICY("policy"),
  PREVIEW_POLICY("policy"),
  EXPLAIN_GROWTH("host"),
  EXPLAIN_RETENTION("host"),
  START_MIGRATION("name", "target"),
  LIST_MIGRATIONS,
  FINISH_MIGRATION("name"),
  CANCEL_MIGRATION("name"),
  LIST_REPLICAS("host"),
  FAIL_BACK("name", "target"),
  LIST_AUDIT_LOG("actor", "verb"),
  VERIFY_AUDIT_LOG,
  CHECK_CONFIG("file"),
  APPLY_CONFIG,
  SHOW_CONFIG_HISTORY,
  IMPORT_CONFIG,
  COPY_SNAPSHOT("name", "target"),
  COMPARE_COPIES("name", "target"),
  CREATE_REPOSITORY("address"),
  ADD_REPOSITORY("repository", "address"),
  TRUST_REPOSITORY("repository"),
  ADOPT_POLICY("policy"),
  CREATE_BACKUP,
  RESTORE_BACKUP("repository", "name", "target"),
  VERIFY_BACKUP("repository"),
  LIST_BACKUPS("repository"),
  LIST_TRASHED_BACKUPS("repository"),
  RESTORE_TRASHED_BACKUP("repository", "name"),
  LIST_ACCESS_KEYS,
  LIST_FILES,
  UNDELETE_FILE,
  LIST_DIRECTORY("path"),
  MOUNT_DIRECTORY("path"),
  TRASH_DIRECTORY("path"),
  FREE_FILE_SPACE,
  DELETE_DIRECTORY("path"),
  UNDELETE_DIRECTORY("path"),
  UPLOAD_FILE("directory"),
  VERIFY_FILES,
  DELETE_FILES,
  CREATE_CLUSTER,
  SHOW_CLUSTER,
  CREATE_JOIN_TOKEN,
  SCRUB_CLUSTER,
  UPGRADE_CLUSTER,
  BACK_UP_MASTERS,
  BACK_UP_CLUSTER_DATA,
  SHOW_RESTORE,
  RECOVER_FILES,
  RESUME_EXPIRY,
  EXPLAIN_MASTER_EXPORT,
  EXPLAIN_SALVAGE,
  RESOLVE_DISKS,
  LIMIT_REPAIR("rate"),
  DECOMMISSION_NODE("node"),
  END_MAINTENANCE("node"),
  APPROVE_RENEWALS,
  ISSUE_CREDENTIALS,
  ACCEPT_CLOCK,
  SET_VOLUME_OPTION("name", "option"),
  SET_DIRECTORY_MIN_REPLICAS("path", "count"),
  MOVE_MASTERS("move", "file"),
  SERVE_CONFIGURATION("file"),
  SERVE_POOL_FILES,
  LOG_IN("directory"),
  DIAGNOSE_ADDRESS("address"),
  LIST_POOL_PROPERTIES,
  PREVIEW_POOL_REPAIR,
  CREATE_VOLUME("name", "size"),
  SET_VOLUME_PROPERTY("name", "assignment"),
  CHANGE_KEY("name"),
  GRANT_TO_CLIENT("name", "client", "directory"),
  GRANT_TO_USER("name", "user"),
  LIST_SNAPSHOTS("name"),
  RESTORE_AS_VOLUME("name", "volume"),
  ROLL_BACK("name"),
  BACK_UP_DAILY("name", "repository"),
  SALVAGE_BACKUP("repository", "name", "target"),
  PRUNE_BACKUPS("repository"),
  CREATE_ACCESS_KEY("key"),
  RUN_MASTER("file"),
  REMOVE_NODE("node"),
  ADOPT_ORPHAN,
  DISCARD_ORPHAN("orphan");

  @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
  private final List<String> parameters;

  RemedyAction(String... parameters) {
    this.parameters = List.of(parameters);
  }

  /// A remedy with this action.
  ///
  /// @param values in the order of the [#parameters]; one that is empty or omitted stays unset
  /// @throws IndexOutOfBoundsException if there are more values than parameters
  public Remedy of(Object... values) {
    var arguments = new TreeMap<String, String>();
    for (int i = 0; i < values.length; i++) {
      arguments.put(parameters.get(i), values[i].toString());
    }
    arguments.values().removeIf(String::isEmpty);
    return new Remedy(Remedy.Kind.MANUAL, this, arguments, List.of(), Remedy.COMMAND);
  }

  public List<String> parameters() {
    return parameters;
  }

  /// Whether Lumeo itself performs the action.
  public boolean isBuiltIn() {
    return this != NONE && this != RUN_PROGRAM;
  }
}
