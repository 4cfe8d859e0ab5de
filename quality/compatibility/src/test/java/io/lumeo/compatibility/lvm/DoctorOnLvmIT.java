package io.lumeo.compatibility.lvm;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.alerts.Alert;
import io.lumeo.alerts.AlertEvaluator;
import io.lumeo.alerts.AlertSettings;
import io.lumeo.alerts.AlertState;
import io.lumeo.alerts.BuiltInAlertRules;
import io.lumeo.alerts.metrics.StorageMetrics;
import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.compatibility.HostShell;
import io.lumeo.lvm.LvmDriverConfig;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.Severity;
import io.lumeo.reports.doctor.HealthCheckFormatter;
import io.lumeo.reports.doctor.HealthChecker;
import io.lumeo.storage.health.ChangeRemedyConverter;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.testing.RepositoryPaths;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests every `doctor` problem on real LVM, with the remedies from `doctor` and the alerts.
/// `sick-host.sh` creates all the problems in one guest.
@Tag("reports")
@Tag("problem")
class DoctorOnLvmIT {
  private static final Path SCRIPT =
      RepositoryPaths.path(
          Path.of("quality/compatibility/src/test/resources/io/lumeo/compatibility/sick-host.sh"));

  /// The problems whose remedies are applied: every maintenance task, and an extension that must be
  /// reduced to fit.
  private static final List<ProblemCode> REPAIRED =
      List.of(
          ProblemCode.GROUP_METADATA_DAMAGED,
          ProblemCode.DEVICE_GROWN,
          ProblemCode.BACKUP_OUTDATED,
          ProblemCode.ACTIVATION_SKIPPED,
          ProblemCode.POOL_DATA_FULL,
          ProblemCode.POOL_NOT_MONITORED);

  @TempDir Path directory;

  /// Returns the expected subject of a problem. A new check fails the test until it has a case
  /// here.
  private static String subject(ProblemCode code) {
    return switch (code) {
      case POOL_FAILED -> "vg/failed";
      case POOL_READ_ONLY -> "vg/frozen";
      case POOL_OUT_OF_SPACE, POOL_OVER_PROVISIONED, NO_METADATA_SPARE -> "vg/out";
      case POOL_NEEDS_CHECK -> "vg/marked";
      case TRANSACTION_ID_MISMATCH -> "vg/ahead";
      case POOL_METADATA_FULL, POOL_NOT_MONITORED, DISCARDS_IGNORED -> "vg/meta";
      case POOL_METADATA_FILLS_FIRST, METADATA_SNAPSHOT_HELD -> "vg/lopsided";
      case POOL_INACTIVE -> "vg/asleep";
      case POOL_DATA_FULL -> "narrow/pool";
      case POOL_NOT_EXTENDED, SNAPSHOTS_REFUSED -> "tight/pool";
      case GROUP_CANNOT_EXTEND, GROUP_FULL -> "tight";
      case DEVICE_MISSING -> "half";
      case VOLUME_FAILED -> "half/gone";
      case VOLUME_DEGRADED -> "half/mirrored";
      case DEVICE_DUPLICATE -> "/dev/loop21";
      case DEVICE_SHRUNK -> "/dev/loop11";
      case DEVICE_MISMATCH -> "astray/data";
      case DEVICE_ORPHANED -> "/dev/loop17";
      case DEVICE_OFFLINE -> "/dev/sda";
      case DEVICE_READ_ONLY -> "/dev/loop20";
      case DEVICE_FILE_DELETED, DEVICE_NOT_ALLOCATABLE -> "/dev/loop9";
      case DEVICE_GROWN -> "/dev/loop10";
      case DEVICE_RETURNED -> "/dev/loop23";
      case DEVICES_FILE_STALE -> "/dev/sdz";
      case ARRAY_DEGRADED -> "/dev/md0";
      case PATH_FAILED -> "/dev/mapper/disk-paths";
      case GROUP_METADATA_DAMAGED -> "/dev/loop13";
      case GROUP_METADATA_STALE -> "/dev/loop8";
      case GROUP_METADATA_FULL -> "wordy";
      case GROUP_NAME_TOO_LONG -> "0".repeat(90);
      case GROUP_NAME_DUPLICATE -> "twin";
      case GROUP_NOT_USABLE -> "away";
      case MOVE_UNFINISHED -> "moving";
      case MERGE_FAILED -> "worn/snap";
      case MERGE_WAITING -> "vg/merging";
      case SNAPSHOT_INVALID -> "vg/lost";
      case SNAPSHOT_FULL -> "vg/filling";
      case SNAPSHOT_OLD, SNAPSHOT_NOT_EXTENDED -> "vg/old";
      case SNAPSHOT_FROM_THE_FUTURE, CLASSIC_SNAPSHOT_OF_THIN -> "vg/early";
      case TOO_MANY_CLASSIC_SNAPSHOTS -> "vg/origin";
      case FILE_SYSTEM_FULL -> "vg/full";
      case FILE_SYSTEM_BEHIND -> "vg/behind";
      case EXTENSION_BLOCKED, AMBIGUOUS_AT_BOOT -> "vg/blocked";
      case VOLUME_SUSPENDED -> "vg/stuck";
      case ACTIVATION_SKIPPED -> "vg/skipped";
      case SIGNATURES_AMBIGUOUS -> "vg/twofold";
      case MOUNTED_READ_ONLY -> "vg/viewed";
      case TRASH_EXPIRED -> "vg/lumeo-trash-gone";
      case INSPECTION_LEFT -> "vg/inspected";
      case REPAIR_COPY_KEPT -> "vg/asleep_meta0";
      case BACKUP_OUTDATED -> "astray";
      case ARCHIVE_TOO_LARGE -> "/run/lvm-system/archive";
      case MONITOR_NOT_RUNNING, BACKUPS_OFF, TOOL_WARNING -> "guest";
      default -> throw new AssertionError("the sick host has no case of " + code);
    };
  }

  @Test
  void everyFaultIsFoundAndEveryAdvisedCommandIsAccepted() throws IOException {
    try (var guest = LvmGuest.boot(directory, 300)) {
      makeSick(guest);
      var unchanged = remembering(guest.rig.commands());
      var system =
          LvmGuest.system(unchanged, directory, LvmDriverConfig.defaults().reservePercent());
      var diagnosis =
          system.monitoring().diagnose(seen -> new RemedyAdvisor(seen, system::preview, List.of()));
      var advisor = new RemedyAdvisor(diagnosis.inventory(), system::preview, List.of());
      var findings =
          HealthChecker.check(diagnosis, advisor, BuiltInAlertRules.defaults()).problems();
      var now = diagnosis.inventory().takenAt();
      var alerts =
          AlertEvaluator.evaluate(
                  AlertState.empty(),
                  StorageMetrics.of(diagnosis.inventory(), List.of(), now),
                  _ -> Optional.of(advisor),
                  AlertSettings.defaults(),
                  now)
              .state()
              .alerts();
      var advice =
          Stream.concat(
                  findings.stream().map(Problem::remedies), alerts.stream().map(Alert::remedies))
              .flatMap(List::stream)
              .distinct()
              .toList();

      theGuardsHold(findings, alerts);
      assertThat(findings)
          .flatExtracting(HealthCheckFormatter::headline, HealthCheckFormatter::consequence)
          .as("commands that were not planned")
          .noneMatch(text -> text.toString().contains("`"));
      everyChangeIsPlannedAsTyped(new HostShell(guest.rig, directory).through(unchanged), advice);
      repair(guest, findings);

      var all = new ArrayList<>(findings);
      all.addAll(withOtherSettings(guest));
      assertThat(ProblemCode.alerts())
          .filteredOn(code ->
              code.compareTo(ProblemCode.TOOL_WARNING) <= 0
                  || BuiltInAlertRules.of(code).isChecked())
          .filteredOn(code ->
              !EnumSet.range(ProblemCode.MOUNT_FAILED, ProblemCode.VOLUME_UNUSED).contains(code))
          // Only a pool in sparse files has a disk underneath that can fill up.
          .filteredOn(code -> code != ProblemCode.POOL_DISK_FULL)
          .filteredOn(code -> code != ProblemCode.POOL_IO_ERRORS) // LVM does not count them
          .filteredOn(code -> code != ProblemCode.VOLUME_AT_QUOTA) // nor has it quotas
          .filteredOn(code -> find(all, code, subject(code)).isEmpty())
          .as("not found")
          .isEmpty();
      assertThat(findings)
          .filteredOn(finding ->
              finding.code() == ProblemCode.TOOL_WARNING && finding.severity() != Severity.INFO)
          .as("all else that LVM warns of is understood")
          .allMatch(finding ->
              HealthCheckFormatter.headline(finding).contains("segment type does not match"));
    }
  }

  private static void makeSick(LvmGuest guest) {
    guest.rig.loadDrivers(
        "block/loop",
        "md/md-mod",
        "md/raid1",
        "md/dm-log",
        "md/dm-region-hash",
        "md/dm-mirror",
        "md/dm-flakey",
        "scsi/scsi_common",
        "scsi/scsi_mod",
        "scsi/sd_mod",
        "scsi/scsi_debug",
        "md/dm-multipath",
        "md/dm-round-robin");
    // Run in parts, so that no command times out on a busy machine.
    for (var part : List.of("pools", "volumes", "groups", "stacks", "damage")) {
      guest.rig.run("sh", SCRIPT, part).expectSuccess();
    }
    guest.fillMetadata("meta", 370);
    guest.fillMetadata("lopsided", 200);
  }

  /// Caches command results while the guest is unchanged.
  private static CommandRunner remembering(CommandRunner guest) {
    var answers = new HashMap<List<String>, CommandResult>();
    return new CommandRunner() {
      @Override
      public String host() {
        return guest.host();
      }

      @Override
      public synchronized CommandResult run(HostCommand command)
          throws HostCommandException, InterruptedException {
        var answer = answers.get(command.arguments());
        if (answer == null) {
          answer = guest.run(command.withTimeout(Duration.ofMinutes(3)));
          answers.put(command.arguments(), answer);
        }
        return answer;
      }
    };
  }

  private static void theGuardsHold(List<Problem> findings, List<Alert> alerts) {
    isRefused(advice(findings, ProblemCode.FILE_SYSTEM_BEHIND, "vg/machine"), "is in use");
    isRefused(
        advice(findings, ProblemCode.FILE_SYSTEM_FULL, "vg/blocked"), "has classic snapshots");
    isRefused(advice(alerts, "FileSystemFull", "vg/blocked"), "has classic snapshots");
    isRefused(advice(findings, ProblemCode.BACKUP_OUTDATED, "copied"), "same physical volume");
    // The orphaned device looks free.
    isRefused(advice(findings, ProblemCode.GROUP_FULL, "tight"), "Attach a blank disk");
    assertThat(
            find(findings, ProblemCode.VOLUME_FAILED, "worn/origin")
                .map(HealthCheckFormatter::headline))
        .contains("the merge into worn/origin has failed");
    assertThat(find(findings, ProblemCode.SNAPSHOT_INVALID, "worn/snap")).isEmpty();
    assertThat(alerts)
        .filteredOn(alert -> alert.object().equals("vg/lost"))
        .flatExtracting(Alert::remedies)
        .extracting(Remedy::text)
        .containsOnly("lumeo snapshot delete vg/lost --keep-for 0s");
    assertThat(advice(alerts, "PoolDataFull", "narrow/pool"))
        .isEqualTo(advice(findings, ProblemCode.POOL_DATA_FULL, "narrow/pool"))
        .extracting(Remedy::text)
        .containsExactly("lumeo pool extend narrow/pool --data 25M");
  }

  private static void isRefused(List<Remedy> advice, String reason) {
    assertThat(advice)
        .allMatch(step -> step.kind() == Remedy.Kind.MANUAL)
        .anyMatch(step -> step.text().contains(reason));
  }

  private static void everyChangeIsPlannedAsTyped(HostShell shell, List<Remedy> advice) {
    for (var step : advice) {
      switch (step.kind()) {
        case CHANGE -> {
          assertThat(step.text()).startsWith("lumeo ");
          shell.run(step.text() + " --dry-run", "advice");
        }
        case READ_ONLY ->
            assertThat(step.text())
                .matches(
                    "(lvs|vgs|pvs|lsblk|dmesg|cat|findmnt|pgrep|journalctl|timedatectl|systemctl status|df|losetup --list|wipefs --no-act|dmsetup (status|info)|lumeo plan list)( .*)?");
        case MANUAL -> assertThat(step.text()).matches("[A-Z].*(\\.|: lumeo .*)");
      }
    }
  }

  private static void repair(LvmGuest guest, List<Problem> findings) throws StorageException {
    guest.shell(
        """
        dmsetup resume vg-stuck
        dmsetup message vg-ahead-tpool 0 set_transaction_id 7 1
        rmdir /run/lvm-system/backup/astray
        """);
    guest.system.basicInventory();
    for (var code : REPAIRED) {
      var change =
          Objects.requireNonNull(
              ChangeRemedyConverter.toChange(advice(findings, code, subject(code)).getFirst()));
      guest.system.apply(guest.system.planFromCachedState(change), ProgressMonitor.none());
    }
    var left = guest.examine().problems();
    assertThat(REPAIRED)
        .filteredOn(code -> find(left, code, subject(code)).isPresent())
        .as("not repaired")
        .isEmpty();
  }

  /// Returns the problems that cannot coexist with the others. The devices file hides all volume
  /// groups but one.
  private static List<Problem> withOtherSettings(LvmGuest guest) throws StorageException {
    guest.shell(
        """
        cd /run/lvm-system
        echo 'devices { use_devicesfile=1 }' >lvmlocal.conf
        mkdir -p devices
        lvm lvmdevices --adddev /dev/loop0
        echo 'IDTYPE=sys_wwid IDNAME=naa.1 DEVNAME=/dev/sdz PVID=%s' >>devices/system.devices
        """,
        "a".repeat(32));
    return guest.examine().problems();
  }

  private static Optional<Problem> find(List<Problem> findings, ProblemCode code, String subject) {
    return findings.stream()
        .filter(finding -> finding.code() == code && finding.subject().equals(subject))
        .findFirst();
  }

  private static List<Remedy> advice(List<Problem> findings, ProblemCode code, String subject) {
    return find(findings, code, subject)
        .orElseThrow(() -> new AssertionError("no %s of %s".formatted(code, subject)))
        .remedies();
  }

  private static List<Remedy> advice(List<Alert> alerts, String rule, String object) {
    return alerts.stream()
        .filter(alert -> alert.rule().equals(rule) && alert.object().equals(object))
        .flatMap(alert -> alert.remedies().stream())
        .toList();
  }
}
