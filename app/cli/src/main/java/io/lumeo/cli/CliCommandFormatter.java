package io.lumeo.cli;

import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.problem.RemedyCommandFormatter;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Formats remedies as `lumeo` command lines. Stateless.
public final class CliCommandFormatter implements RemedyCommandFormatter {
  /// An argument with its option, if it has one. Both are omitted if the argument is unset.
  private static final Pattern ARGUMENT = Pattern.compile("((?: --[\\w-]+)? )\\{(\\w+)}");

  /// Called by [java.util.ServiceLoader].
  public CliCommandFormatter() {}

  @Override
  public String format(Remedy remedy) {
    var line = new StringBuilder("lumeo ");
    line.append(
        ARGUMENT
            .matcher(syntax(remedy.action()))
            .replaceAll(match -> {
              var value = remedy.argument(match.group(2));
              return value.isEmpty()
                  ? ""
                  : Matcher.quoteReplacement(match.group(1) + HumanFormat.shellQuote(value));
            }));
    remedy.options().forEach(option -> line.append(' ').append(HumanFormat.shellQuote(option)));
    return line.toString();
  }

  private static String syntax(RemedyAction action) {
    return switch (action) {
      case SHOW_HELP -> "--help";
      case SERVE_POOL -> "up {directory}";
      case DIAGNOSE -> "doctor --system {host}";
      case SHOW_HOST -> "system show --system {host}";
      case SHOW_IO -> "iostat --system {host}";
      case FORECAST -> "forecast {name} --system {host}";
      case MEASURE_LAYOUTS -> "tune layout";
      case ADD_CHANNEL -> "channel add";
      case SILENCE_ALERTS -> "alerts silence";
      case LIST_SILENCES -> "alerts silences";
      case LIST_PLANS -> "plan list";
      case LIST_POOLS -> "pool list";
      case CREATE_POOL -> "pool create";
      case CHECK_POOL -> "pool check";
      case CLEAR_NEEDS_CHECK -> "pool check --clear-needs-check";
      case DUMP_POOL -> "pool dump";
      case REPAIR_POOL -> "pool repair";
      case CLEAR_POOL_ERRORS -> "pool clear-errors {name}";
      case MOVE_POOL -> "pool move {directory}";
      case SCRUB_POOL -> "pool scrub {name}";
      case REPAIR_POOL_DATA -> "pool scrub {name} --repair";
      case RESTORE_POOL -> "pool restore";
      case EXTEND_POOL_DATA -> "pool extend {name} --data {size}";
      case EXTEND_POOL_METADATA -> "pool extend {name} --metadata {size}";
      case SET_DISCARDS -> "pool set {name} --discard {mode}";
      case SET_AUTO_EXTEND ->
          "pool set {name} --auto-extend-at {threshold} --auto-extend-step {step}%";
      case ENABLE_ZEROING -> "pool set --zero-new-blocks";
      case ENABLE_WRITES -> "pool set --read-only false";
      case LIST_VOLUMES -> "volume list";
      case SHOW_VOLUME -> "volume show";
      case EXPORT_VOLUME -> "volume export {name}";
      case MOUNT_VOLUME -> "volume mount";
      case ATTACH_VOLUME -> "volume attach {name}";
      case REMOVE_PERSISTENT_MOUNT -> "volume umount {path} --persistent";
      case INSTALL_SERVICE -> "service install {directory}";
      case PREPARE_LIBVIRT -> "service prepare-libvirt";
      case DETACH_VOLUME -> "volume detach {device}";
      case UNMOUNT_VOLUME -> "volume umount {name} --dir {directory}";
      case REMOUNT_VOLUME -> "volume mount {name} {path}";
      case RESIZE_VOLUME -> "volume resize {name} {size}";
      case SET_VOLUME_OPTION -> "volume set {name} --option {option}";
      case SET_DIRECTORY_MIN_REPLICAS -> "client rule {path} --min-replicas {count}";
      case TRIM_VOLUME -> "volume trim {name}";
      case TRASH_VOLUME -> "volume delete {name} --keep-for {time}";
      case DELETE_VOLUME -> "volume delete {name} --now";
      case CREATE_SNAPSHOT -> "snapshot create";
      case RELEASE_SNAPSHOT -> "snapshot release {name} --by {holder}";
      case RESTORE_FILES -> "snapshot restore";
      case TRASH_SNAPSHOT -> "snapshot delete {name} --keep-for {time}";
      case DELETE_SNAPSHOT -> "snapshot delete {name} --now";
      case PRUNE_SNAPSHOTS -> "snapshot prune {policy}";
      case PREVIEW_PRUNE -> "snapshot prune {policy} --system {host} --dry-run";
      case MEASURE_TRASH -> "trash list --exact";
      case RESTORE_FROM_TRASH -> "trash restore {name}";
      case PURGE_FROM_TRASH -> "trash purge {name}";
      case ADD_DEVICE -> "lvm group extend {name} {device}";
      case EXPLAIN_ADD_DEVICE -> "lvm group extend --help";
      case EXTEND_SNAPSHOT_STORE -> "lvm snapshot extend {name} {size}";
      case REPAIR_LVM_POOL -> "lvm pool repair {name}";
      case ACTIVATE_VOLUME -> "lvm volume activate {name}";
      case LOCK_VOLUME -> "lvm volume lock {name}";
      case UNLOCK_VOLUME -> "lvm volume unlock {name} --key-file {key}";
      case MAINTAIN_LVM -> "lvm maintain {task} {name}";
      case LIST_POLICIES -> "policy list";
      case ADD_POLICY -> "policy add";
      case EDIT_POLICY -> "policy set {policy}";
      case SHOW_POLICY -> "policy show {policy}";
      case RUN_POLICY -> "policy run {policy}";
      case PREVIEW_POLICY -> "policy run {policy} --dry-run";
      case EXPLAIN_GROWTH -> "auto-extend explain --system {host}";
      case EXPLAIN_RETENTION -> "policy explain --system {host}";
      case START_MIGRATION -> "migration start {name}";
      case LIST_MIGRATIONS -> "migration list";
      case FINISH_MIGRATION -> "migration finish {name}";
      case CANCEL_MIGRATION -> "migration cancel {name}";
      case LIST_AUDIT_LOG -> "audit list --actor {actor} --verb {verb}";
      case VERIFY_AUDIT_LOG -> "audit verify";
      case CHECK_CONFIG -> "config check --config {file}";
      case APPLY_CONFIG -> "config apply";
      case SHOW_CONFIG_HISTORY -> "config history";
      case IMPORT_CONFIG -> "config import";
      case COPY_SNAPSHOT -> "snapshot copy {name}";
      case COMPARE_COPIES -> "snapshot verify --copies {name}";
      case CREATE_REPOSITORY, ADD_REPOSITORY -> "backup init";
      case TRUST_REPOSITORY -> "backup repository trust {repository}";
      case ADOPT_POLICY -> "policy adopt {policy}";
      case CREATE_BACKUP -> "backup create";
      case RESTORE_BACKUP -> "backup restore {repository} {name}";
      case VERIFY_BACKUP -> "backup verify {repository}";
      case LIST_BACKUPS -> "backup list {repository}";

      case LIST_TRASHED_BACKUPS -> "backup list {repository} --include-deleted";
      case RESTORE_TRASHED_BACKUP -> "backup restore {repository} {name} --include-deleted";
      case LIST_ACCESS_KEYS -> "access-key list";
      case LIST_FILES -> "client list";
      case UNDELETE_FILE -> "client restore";
      case LIST_DIRECTORY -> "client list -r {path}";
      case MOUNT_DIRECTORY -> "client mount DIR {path}";
      case TRASH_DIRECTORY -> "client delete -r {path}";
      case DELETE_DIRECTORY -> "client delete -r --now {path}";
      case UNDELETE_DIRECTORY -> "client restore -r {path}";
      case UPLOAD_FILE -> "client upload";
      case VERIFY_FILES -> "client verify";
      case DELETE_FILES -> "client delete --now";
      case CREATE_CLUSTER -> "cluster init";
      case SHOW_CLUSTER -> "cluster status";
      case CREATE_JOIN_TOKEN -> "cluster token";
      case SCRUB_CLUSTER -> "cluster scrub";
      case UPGRADE_CLUSTER -> "cluster upgrade";
      case BACK_UP_MASTERS -> "cluster backup";
      case BACK_UP_CLUSTER_DATA -> "cluster backup --data";
      case SHOW_RESTORE -> "cluster restore";
      case RECOVER_FILES -> "cluster recover-files";
      case RESUME_EXPIRY -> "cluster resume-expiry";
      case EXPLAIN_MASTER_EXPORT -> "cluster export-master --help";
      case EXPLAIN_SALVAGE -> "cluster salvage --help";
      case MOVE_MASTERS -> "cluster move-masters {move} --config {file}";
      case RESOLVE_DISKS -> "cluster resolve-disks";
      case LIMIT_REPAIR -> "cluster repair --limit {rate}";
      case DECOMMISSION_NODE -> "cluster decommission {node}";
      case APPROVE_RENEWALS -> "cluster approve";
      case ISSUE_CREDENTIALS -> "cluster credentials DIR --config FILE";
      case FREE_FILE_SPACE -> "client gc --empty-trash";
      case ACCEPT_CLOCK -> "cluster accept-clock";
      case END_MAINTENANCE -> "cluster maintenance {node} --stop";
      case NONE, RUN_PROGRAM -> throw new IllegalArgumentException(action + " is not built in");
    };
  }
}
