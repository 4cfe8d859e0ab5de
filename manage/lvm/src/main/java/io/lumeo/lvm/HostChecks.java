package io.lumeo.lvm;

import static io.lumeo.storage.Advice.look;
import static io.lumeo.storage.Advice.manual;
import static io.lumeo.storage.Words.quoted;

import io.lumeo.storage.Change.Maintenance;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Symptoms;
import io.lumeo.storage.Trouble;
import java.util.List;

/// What can be wrong with LVM on a host: its daemon, its backups, and moves that have not ended.
record HostChecks(CheckedHost host, Checkup checkup, Symptoms symptoms) {

  /// Each change of a group adds files to the archive, and LVM reads all their names.
  private static final int ARCHIVED_FILES = 5_000;

  void run() {
    daemon();
    for (var pool : host.inventory().pools()) {
      if (!pool.isThin()) {
        backup(pool);
        moves(pool);
      }
    }
    backups();
  }

  // --- the daemon

  private void daemon() {
    var watching = checkup.watching();
    boolean wanted =
        watching.extendsSnapshots()
            || host.inventory().pools().stream().anyMatch(pool -> pool.selfExtension() != null);
    if (!wanted || (watching.monitoring() && watching.daemonRuns())) {
      return;
    }
    symptoms.add(
        Trouble.MONITOR_NOT_RUNNING,
        host.inventory().system(),
        watching.daemonRuns()
            ? "LVM is to extend things by itself, and activation/monitoring is 0"
            : "LVM is to extend things by itself, and dmeventd does not run",
        watching.daemonRuns()
            ? List.of(manual("Set activation/monitoring to 1 in lvm.conf."))
            : List.of(
                manual("Enable and restart the service lvm2-monitor."),
                look("systemctl status lvm2-monitor")));
  }

  // --- backups of LVM's metadata

  private void backups() {
    if (checkup.groups().isEmpty()) {
      return;
    }
    var backups = checkup.backups();
    if (!backups.enabled()) {
      symptoms.add(
          Trouble.BACKUPS_OFF,
          host.inventory().system(),
          "LVM keeps no backups of its metadata: backup/backup is 0",
          List.of(manual("Set backup/backup to 1 in lvm.conf.")));
    }
    if (backups.archivedFiles() > ARCHIVED_FILES) {
      symptoms.add(
          Trouble.ARCHIVE_CROWDED,
          backups.archiveFolder(),
          "%d files lie in %s".formatted(backups.archivedFiles(), backups.archiveFolder()),
          List.of(manual("Lower backup/retain_days in lvm.conf, or delete the older files.")));
    }
  }

  private void backup(Pool group) {
    var backups = checkup.backups();
    boolean usable = checkup.group(group.uuid()).map(Checkup.Group::usable).orElse(false);
    if (!backups.enabled() || !usable) {
      return;
    }
    var sequence = backups.sequence(group.name());
    if (sequence.isPresent() && sequence.getAsLong() >= group.sequence()) {
      return;
    }
    symptoms.add(
        Trouble.BACKUP_OUTDATED,
        group,
        sequence.isEmpty()
            ? "there is no backup of the metadata of group %s in %s"
                .formatted(group.name(), backups.folder())
            : "the backup of the metadata of group %s is at sequence %d and the group at %d"
                .formatted(group.name(), sequence.getAsLong(), group.sequence()),
        host.maintain(group.uuid(), Maintenance.BACKUP));
  }

  private void moves(Pool group) {
    for (var move : checkup.group(group.uuid()).map(Checkup.Group::moves).orElse(List.of())) {
      symptoms.add(
          Trouble.MOVE_UNFINISHED,
          group,
          "data are being moved in group %s (%s)".formatted(group.name(), move),
          List.of(
              look("lvs -a -o+copy_percent " + quoted(group.name())),
              manual("A move that was cut short is resumed or aborted; see pvmove(8).")));
    }
  }
}
