package io.lumeo.lvm.health;

import static io.lumeo.common.text.HumanFormat.shellQuote;
import static io.lumeo.problem.Remedy.manual;

import io.lumeo.lvm.execution.LvmBackupStatus;
import io.lumeo.lvm.inventory.LvmInventoryMapper;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.Pool;
import io.lumeo.storage.health.ProblemCollector;
import io.lumeo.storage.plan.Change.MaintenanceTask;
import java.util.List;

/// Host-wide LVM health checks: dmeventd, metadata backups and unfinished moves.
record LvmHostChecks(
    LvmHealthCheckContext host, LvmBackupStatus backups, ProblemCollector problems) {
  /// Each change of a group adds files to the archive, and LVM reads all their names.
  private static final int MAX_ARCHIVED_FILES = 5_000;

  void run() {
    checkDaemon();
    for (var pool : host.inventory().pools()) {
      if (!pool.isThin()) {
        checkBackup(pool);
        checkMoves(pool);
      }
    }
    checkBackupSettings();
  }

  // --- the daemon

  private void checkDaemon() {
    var settings = host.state().settings();
    boolean wanted =
        settings.snapshots().isEnabled()
            || host.inventory().pools().stream().anyMatch(pool -> pool.autoExtend() != null);
    if (!wanted || (settings.monitoring() && settings.monitorAlive())) {
      return;
    }
    problems.add(
        ProblemCode.MONITOR_NOT_RUNNING,
        host.inventory().system(),
        settings.monitorAlive()
            ? "LVM auto-extension is enabled, but activation/monitoring is 0 in"
                + " lvm.conf, which disables it"
            : "LVM auto-extension is enabled, but dmeventd is not running",
        settings.monitorAlive()
            ? List.of(manual("Set activation/monitoring to 1 in lvm.conf."))
            : List.of(
                manual("Enable and restart the lvm2-monitor service."),
                host.diagnosticCommand("systemctl status lvm2-monitor")));
  }

  // --- backups of LVM's metadata

  private void checkBackupSettings() {
    if (host.state().report().groups().isEmpty()) {
      return;
    }

    if (!backups.enabled()) {
      problems.add(
          ProblemCode.BACKUPS_OFF,
          host.inventory().system(),
          "LVM metadata backups are disabled: backup/backup is 0 in lvm.conf",
          List.of(manual("Set backup/backup to 1 in lvm.conf.")));
    }
    if (backups.archivedFiles() > MAX_ARCHIVED_FILES) {
      problems.add(
          ProblemCode.ARCHIVE_TOO_LARGE,
          backups.archiveDirectory(),
          "%d files have accumulated in %s"
              .formatted(backups.archivedFiles(), backups.archiveDirectory()),
          List.of(manual("Lower backup/retain_days in lvm.conf, or delete the older files.")));
    }
  }

  private void checkBackup(Pool group) {
    boolean usable =
        LvmInventoryMapper.canBeChanged(
            host.group(group).group(), host.state().settings().systemId());
    if (!backups.enabled() || !usable) {
      return;
    }
    var sequence = backups.sequences().get(group.name());
    if (sequence != null && sequence >= group.sequence()) {
      return;
    }
    problems.add(
        ProblemCode.BACKUP_OUTDATED,
        group,
        sequence == null
            ? "volume group %s has no metadata backup in %s"
                .formatted(group.name(), backups.directory())
            : ("the metadata backup of volume group %s is out of date: it is at sequence"
                    + " %d, but the current sequence is %d")
                .formatted(group.name(), sequence, group.sequence()),
        host.maintain(group.uuid(), MaintenanceTask.BACKUP));
  }

  private void checkMoves(Pool group) {
    var moves = host.group(group).volumes().stream().filter(row -> row.attributes().isMove());
    for (var move : moves.map(LogicalVolumeRow::name).toList()) {
      problems.add(
          ProblemCode.MOVE_UNFINISHED,
          group,
          "data is being moved in volume group %s (%s)".formatted(group.name(), move),
          List.of(
              host.diagnosticCommand("lvs -a -o+copy_percent " + shellQuote(group.name())),
              manual("If the move was interrupted, resume or abort it; see pvmove(8).")));
    }
  }
}
