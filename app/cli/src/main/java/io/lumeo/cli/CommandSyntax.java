package io.lumeo.cli;

import io.lumeo.problem.RemedyAction;
import java.util.Set;

/// The syntax of the command for a [RemedyAction].
///
/// @param template the arguments of the program. `{name}` is an argument, which is omitted with its
///   option if it is unset. `{name|NAME}` is then replaced by a placeholder instead
/// @param selectors the options by which the command can select its storage
/// @param needsRoot whether only root can run it
record CommandSyntax(String template, Selectors selectors, boolean needsRoot) {

  /// The sets of selecting options that commands accept.
  enum Selectors {
    NONE(),
    /// The directory is an argument instead of an option.
    DIRECTORY(),
    FILES("--meta", "--data", "--catalog"),
    POOL_FILES("--dir", "--meta", "--data", "--catalog"),
    CONFIGURATION("--dir", "--config"),
    HOST("--dir", "--config", "--system", "--sudo"),
    CLUSTER("--dir", "--config", "--system", "--sudo", "--credentials"),
    SYSTEM("--dir", "--config", "--system", "--sudo", "--state", "--meta", "--data", "--catalog");

    @SuppressWarnings("ImmutableEnumChecker") // Set.of is immutable
    private final Set<String> options;

    Selectors(String... options) {
      this.options = Set.of(options);
    }

    /// Whether any command selects its storage by this option.
    static boolean isSelector(String option) {
      return SYSTEM.accepts(option) || CLUSTER.accepts(option);
    }

    boolean accepts(String option) {
      return options.contains(option);
    }

    private CommandSyntax of(String template) {
      return new CommandSyntax(template, this, false);
    }
  }

  /// @param action one that is [built in][RemedyAction#isBuiltIn]
  static CommandSyntax of(RemedyAction action) {
    return switch (action) {
      case SHOW_HELP -> Selectors.NONE.of("--help");
      case SERVE_POOL -> Selectors.DIRECTORY.of("up {directory}");
      case DIAGNOSE -> Selectors.SYSTEM.of("doctor --system {host}");
      case SHOW_HOST -> Selectors.SYSTEM.of("system show --system {host}");
      case SHOW_IO -> Selectors.SYSTEM.of("iostat --system {host}");
      case FORECAST -> Selectors.SYSTEM.of("forecast {name} --system {host}");
      case MEASURE_LAYOUTS -> Selectors.HOST.of("tune layout");
      case ADD_CHANNEL -> Selectors.CONFIGURATION.of("channel add NAME");
      case SILENCE_ALERTS -> Selectors.CONFIGURATION.of("alerts silence --for TIME");
      case LIST_SILENCES -> Selectors.CONFIGURATION.of("alerts silences");
      case LIST_PLANS -> Selectors.SYSTEM.of("plan list");
      case LIST_POOLS -> Selectors.SYSTEM.of("pool list");
      case CREATE_POOL -> Selectors.POOL_FILES.of("pool create");
      case CHECK_POOL -> Selectors.POOL_FILES.of("pool check");
      case CLEAR_NEEDS_CHECK -> Selectors.POOL_FILES.of("pool check --clear-needs-check");
      case DUMP_POOL -> Selectors.POOL_FILES.of("pool dump");
      case REPAIR_POOL -> Selectors.POOL_FILES.of("pool repair");
      case CLEAR_POOL_ERRORS -> Selectors.SYSTEM.of("pool clear-errors {name}");
      case MOVE_POOL -> Selectors.SYSTEM.of("pool move {directory}");
      case SCRUB_POOL -> Selectors.SYSTEM.of("pool scrub {name}");
      case REPAIR_POOL_DATA -> Selectors.SYSTEM.of("pool scrub {name} --repair");
      case RESTORE_POOL -> Selectors.POOL_FILES.of("pool restore DUMP");
      case EXTEND_POOL_DATA -> Selectors.SYSTEM.of("pool extend {name} --data {size}");
      case EXTEND_POOL_METADATA -> Selectors.SYSTEM.of("pool extend {name} --metadata {size}");
      case SET_DISCARDS -> Selectors.SYSTEM.of("pool set {name} discard={mode}");
      case SET_AUTO_EXTEND ->
          Selectors.SYSTEM.of(
              "pool set {name} --auto-extend-at {threshold} --auto-extend-step {step}%");
      case ENABLE_ZEROING -> Selectors.SYSTEM.of("pool set zero-new-blocks=true");
      case ENABLE_WRITES -> Selectors.SYSTEM.of("pool set read-only=false");
      case LIST_VOLUMES -> Selectors.SYSTEM.of("volume list");
      case SHOW_VOLUME -> Selectors.SYSTEM.of("volume show {name|VOLUME}");
      case EXPORT_VOLUME -> Selectors.SYSTEM.of("volume export {name}");
      case MOUNT_VOLUME ->
          Selectors.CONFIGURATION
              .of("volume mount {name|VOLUME} {path|MOUNTPOINT} --fs {type} --key-file {key}")
              .asRoot();
      case ATTACH_VOLUME -> Selectors.CONFIGURATION.of("volume attach {name}").asRoot();
      case REMOVE_PERSISTENT_MOUNT ->
          Selectors.CONFIGURATION.of("volume umount {path} --persistent").asRoot();
      case INSTALL_SERVICE -> Selectors.DIRECTORY.of("service install {directory}").asRoot();
      case PREPARE_LIBVIRT -> Selectors.NONE.of("service prepare-libvirt").asRoot();
      case DETACH_VOLUME -> Selectors.CONFIGURATION.of("volume detach {device}");
      case UNMOUNT_VOLUME ->
          Selectors.CONFIGURATION.of("volume umount {name} --dir {directory}").asRoot();
      case REMOUNT_VOLUME -> Selectors.CONFIGURATION.of("volume mount {name} {path}").asRoot();
      case RESIZE_VOLUME -> Selectors.SYSTEM.of("volume resize {name} {size}");
      case SET_VOLUME_OPTION -> Selectors.SYSTEM.of("volume set {name} --option {option}");
      case SET_DIRECTORY_MIN_REPLICAS ->
          Selectors.CLUSTER.of("client rule {path} --min-replicas {count}");
      case TRIM_VOLUME -> Selectors.SYSTEM.of("volume trim {name}");
      case TRASH_VOLUME -> Selectors.SYSTEM.of("volume delete {name} --keep-for {time}");
      case DELETE_VOLUME -> Selectors.SYSTEM.of("volume delete {name} --now");
      case CREATE_SNAPSHOT -> Selectors.SYSTEM.of("snapshot create {name|VOLUME}");
      case RELEASE_SNAPSHOT -> Selectors.SYSTEM.of("snapshot release {name} --by {holder}");
      case RESTORE_FILES ->
          Selectors.SYSTEM
              .of("snapshot restore {name|SNAPSHOT} --file {path|PATH} --to {directory}")
              .asRoot();
      case SHOW_FILE_HISTORY ->
          Selectors.SYSTEM.of("snapshot history {name|VOLUME} {path|PATH}").asRoot();
      case TRASH_SNAPSHOT -> Selectors.SYSTEM.of("snapshot delete {name} --keep-for {time}");
      case DELETE_SNAPSHOT -> Selectors.SYSTEM.of("snapshot delete {name} --now");
      case PRUNE_SNAPSHOTS -> Selectors.HOST.of("snapshot prune {policy}");
      case PREVIEW_PRUNE -> Selectors.HOST.of("snapshot prune {policy} --system {host} --dry-run");
      case MEASURE_TRASH -> Selectors.SYSTEM.of("trash list --exact");
      case RESTORE_FROM_TRASH -> Selectors.SYSTEM.of("trash restore {name}");
      case PURGE_FROM_TRASH -> Selectors.SYSTEM.of("trash purge {name}");
      case ADD_DEVICE -> Selectors.SYSTEM.of("lvm group extend {name} {device}");
      case EXPLAIN_ADD_DEVICE -> Selectors.NONE.of("lvm group extend --help");
      case EXTEND_SNAPSHOT_STORE -> Selectors.SYSTEM.of("lvm snapshot extend {name} {size}");
      case REPAIR_LVM_POOL -> Selectors.SYSTEM.of("lvm pool repair {name}");
      case ACTIVATE_VOLUME -> Selectors.SYSTEM.of("lvm volume activate {name}");
      case LOCK_VOLUME -> Selectors.SYSTEM.of("lvm volume lock {name}");
      case UNLOCK_VOLUME -> Selectors.SYSTEM.of("lvm volume unlock {name} --key-file {key}");
      case MAINTAIN_LVM -> Selectors.SYSTEM.of("lvm maintain {task} {name}");
      case LIST_POLICIES -> Selectors.CONFIGURATION.of("policy list");
      case ADD_POLICY -> Selectors.CONFIGURATION.of("policy add VOLUME");
      case EDIT_POLICY ->
          Selectors.CONFIGURATION.of("policy set {policy} --stop-backup {repository}");
      case SHOW_POLICY -> Selectors.CONFIGURATION.of("policy show {policy}");
      case RUN_POLICY -> Selectors.HOST.of("policy run {policy}");
      case PREVIEW_POLICY -> Selectors.HOST.of("policy run {policy} --dry-run");
      case EXPLAIN_GROWTH -> Selectors.HOST.of("auto-extend explain --system {host}");
      case EXPLAIN_RETENTION -> Selectors.HOST.of("policy explain --system {host}");
      case START_MIGRATION -> Selectors.CONFIGURATION.of("migration start {name} {target|TARGET}");
      case LIST_MIGRATIONS -> Selectors.CONFIGURATION.of("migration list");
      case FINISH_MIGRATION -> Selectors.CONFIGURATION.of("migration finish {name}");
      case CANCEL_MIGRATION -> Selectors.CONFIGURATION.of("migration cancel {name}");
      case LIST_REPLICAS -> Selectors.HOST.of("replica list --system {host}");
      case FAIL_BACK -> Selectors.HOST.of("replica failback {name} {target|TARGET}");
      case LIST_AUDIT_LOG -> Selectors.CONFIGURATION.of("audit list --actor {actor} --verb {verb}");
      case VERIFY_AUDIT_LOG -> Selectors.CONFIGURATION.of("audit verify");
      case CHECK_CONFIG -> Selectors.CONFIGURATION.of("config check --config {file}");
      case APPLY_CONFIG -> Selectors.CONFIGURATION.of("config apply");
      case SHOW_CONFIG_HISTORY -> Selectors.CONFIGURATION.of("config history");
      case IMPORT_CONFIG -> Selectors.NONE.of("config import FILE");
      case COPY_SNAPSHOT -> Selectors.SYSTEM.of("snapshot copy {name} {target|TARGET}");
      case COMPARE_COPIES -> Selectors.SYSTEM.of("snapshot verify {name} --copies {target|TARGET}");
      case CREATE_REPOSITORY -> Selectors.CONFIGURATION.of("backup init {address|ADDRESS}");
      case ADD_REPOSITORY ->
          Selectors.CONFIGURATION.of("backup init {repository|NAME} {address|ADDRESS}");
      case TRUST_REPOSITORY -> Selectors.CONFIGURATION.of("backup repository trust {repository}");
      case ADOPT_POLICY -> Selectors.CONFIGURATION.of("policy adopt {policy}");
      case CREATE_BACKUP -> Selectors.SYSTEM.of("backup create VOLUME REPOSITORY");
      case RESTORE_BACKUP ->
          Selectors.SYSTEM.of("backup restore {repository|REPOSITORY} {name|BACKUP} {target}");
      case VERIFY_BACKUP -> Selectors.CONFIGURATION.of("backup verify {repository}");
      case LIST_BACKUPS -> Selectors.CONFIGURATION.of("backup list {repository|REPOSITORY}");
      case LIST_TRASHED_BACKUPS ->
          Selectors.CONFIGURATION.of("backup list {repository} --include-deleted");
      case RESTORE_TRASHED_BACKUP ->
          Selectors.SYSTEM.of("backup restore {repository} {name} --include-deleted");
      case LIST_ACCESS_KEYS -> Selectors.CLUSTER.of("access-key list");
      case LIST_FILES -> Selectors.CLUSTER.of("client list");
      case UNDELETE_FILE -> Selectors.CLUSTER.of("client restore FILE");
      case LIST_DIRECTORY -> Selectors.CLUSTER.of("client list -r {path}");
      case MOUNT_DIRECTORY -> Selectors.CLUSTER.of("client mount DIR {path}");
      case TRASH_DIRECTORY -> Selectors.CLUSTER.of("client delete -r {path}");
      case DELETE_DIRECTORY -> Selectors.CLUSTER.of("client delete -r --now {path}");
      case UNDELETE_DIRECTORY -> Selectors.CLUSTER.of("client restore -r {path}");
      case UPLOAD_FILE -> Selectors.CLUSTER.of("client upload FILE {directory|DIRECTORY}");
      case VERIFY_FILES -> Selectors.CLUSTER.of("client verify FILE");
      case DELETE_FILES -> Selectors.CLUSTER.of("client delete --now FILE");
      case CREATE_CLUSTER -> Selectors.NONE.of("cluster init DIR --config FILE");
      case SHOW_CLUSTER -> Selectors.CLUSTER.of("cluster status");
      case CREATE_JOIN_TOKEN -> Selectors.CLUSTER.of("cluster token ROLE");
      case SCRUB_CLUSTER -> Selectors.CLUSTER.of("cluster scrub");
      case UPGRADE_CLUSTER -> Selectors.CLUSTER.of("cluster upgrade");
      case BACK_UP_MASTERS -> Selectors.CLUSTER.of("cluster backup TARGET");
      case BACK_UP_CLUSTER_DATA -> Selectors.CLUSTER.of("cluster backup --data TARGET");
      case SHOW_RESTORE -> Selectors.CLUSTER.of("cluster restore");
      case RECOVER_FILES -> Selectors.CLUSTER.of("cluster recover-files");
      case RESUME_EXPIRY -> Selectors.CLUSTER.of("cluster resume-expiry");
      case EXPLAIN_MASTER_EXPORT -> Selectors.NONE.of("cluster export-master --help");
      case EXPLAIN_SALVAGE -> Selectors.NONE.of("cluster salvage --help");
      case MOVE_MASTERS ->
          Selectors.NONE.of("cluster move-masters {move|NAME=HOST} --config {file|FILE}");
      case RESOLVE_DISKS -> Selectors.NONE.of("cluster resolve-disks --config FILE --set-aside");
      case LIMIT_REPAIR -> Selectors.CLUSTER.of("cluster repair --limit {rate}");
      case DECOMMISSION_NODE -> Selectors.CLUSTER.of("cluster decommission {node}");
      case APPROVE_RENEWALS -> Selectors.CLUSTER.of("cluster approve");
      case ISSUE_CREDENTIALS -> Selectors.NONE.of("cluster credentials DIR --config FILE");
      case FREE_FILE_SPACE -> Selectors.CLUSTER.of("client gc --empty-trash");
      case ACCEPT_CLOCK -> Selectors.CLUSTER.of("cluster accept-clock");
      case END_MAINTENANCE -> Selectors.CLUSTER.of("cluster maintenance {node} --stop");
      case SERVE_CONFIGURATION -> Selectors.NONE.of("up --config {file|FILE}");
      case SERVE_POOL_FILES -> Selectors.FILES.of("up");
      case LOG_IN -> Selectors.DIRECTORY.of("login {directory}");
      case DIAGNOSE_ADDRESS -> Selectors.SYSTEM.of("doctor {address}");
      case LIST_POOL_PROPERTIES -> Selectors.SYSTEM.of("pool get");
      case PREVIEW_POOL_REPAIR -> Selectors.POOL_FILES.of("pool repair --dry-run");
      case CREATE_VOLUME -> Selectors.SYSTEM.of("volume create {name|NAME} {size|SIZE}");
      case SET_VOLUME_PROPERTY -> Selectors.SYSTEM.of("volume set {name|VOLUME} {assignment}");
      case CHANGE_KEY ->
          Selectors.SYSTEM.of("volume change-key {name} --key-file OLD --new-key-file NEW");
      case GRANT_TO_CLIENT ->
          Selectors.SYSTEM.of("volume grant {name} --client {client} --credentials {directory}");
      case GRANT_TO_USER -> Selectors.SYSTEM.of("volume grant {name|VOLUME} --user {user}");
      case LIST_SNAPSHOTS -> Selectors.SYSTEM.of("snapshot list {name}");
      case RESTORE_AS_VOLUME -> Selectors.SYSTEM.of("snapshot restore {name} --to {volume|NAME}");
      case ROLL_BACK -> Selectors.SYSTEM.of("snapshot rollback {name}");
      case BACK_UP_DAILY ->
          Selectors.CONFIGURATION.of("policy add {name|VOLUME} --daily --backup {repository}");
      case SALVAGE_BACKUP ->
          Selectors.SYSTEM.of("backup restore {repository} {name} {target} --salvage");
      case PRUNE_BACKUPS -> Selectors.CONFIGURATION.of("backup prune {repository}");
      case CREATE_ACCESS_KEY -> Selectors.CLUSTER.of("access-key create {key|NAME}");
      case RUN_MASTER -> Selectors.NONE.of("cluster master -config {file}");
      case REMOVE_NODE -> Selectors.CLUSTER.of("cluster remove {node}");
      case ADOPT_ORPHAN -> Selectors.CLUSTER.of("cluster adopt ORPHAN NAME");
      case DISCARD_ORPHAN -> Selectors.CLUSTER.of("cluster discard {orphan|ORPHAN}");
      case NONE, RUN_PROGRAM -> throw new IllegalArgumentException(action + " is not built in");
    };
  }

  private CommandSyntax asRoot() {
    return new CommandSyntax(template, selectors, true);
  }
}
