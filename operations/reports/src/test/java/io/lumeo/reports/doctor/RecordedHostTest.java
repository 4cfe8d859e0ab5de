package io.lumeo.reports.doctor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.lumeo.alerts.BuiltInAlertRules;
import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.lvm.LvmDriverConfig;
import io.lumeo.lvm.LvmStorageSystem;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Severity;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.testing.CommandTranscript;
import io.lumeo.testing.ScriptedCommandRunner;
import io.lumeo.testing.SyntheticLvmHost;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Checks a real host, using output recorded from two LVM versions.
class RecordedHostTest {
  /// Half a day after the recordings.
  private static final Instant NOW = Instant.parse("2026-11-27T12:00:00Z");

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"debian12.transcript", "debian13.transcript"})
  void findsProblemsOfExampleHost(String recording) throws StorageException {
    var recorded = CommandTranscript.ofLvmHost(recording);
    var host =
        ScriptedCommandRunner.answering(
            command -> recorded.answer(command).orElseGet(() -> backups(command)));
    var examined = examine(system(host));
    assertThat(examined.problems())
        .extracting(Problem::severity, Problem::code, Problem::subject)
        .contains(
            tuple(Severity.CRITICAL, ProblemCode.DEVICE_MISSING, "half"),
            tuple(Severity.CRITICAL, ProblemCode.VOLUME_FAILED, "half/across"),
            tuple(Severity.CRITICAL, ProblemCode.SNAPSHOT_INVALID, "main/over-snap"),
            tuple(Severity.WARNING, ProblemCode.POOL_OVER_PROVISIONED, "main/pool"),
            tuple(Severity.WARNING, ProblemCode.FILE_SYSTEM_BEHIND, "main/grown"),
            tuple(Severity.WARNING, ProblemCode.BACKUP_OUTDATED, "wide"),
            tuple(Severity.INFO, ProblemCode.SNAPSHOT_NOT_EXTENDED, "main/before-upgrade"));
    assertThat(examined.problems())
        .filteredOn(finding -> finding.code() == ProblemCode.FILE_SYSTEM_BEHIND)
        .flatExtracting(SampleHost::changes)
        .containsExactly("resize-volume main/grown");
    assertThat(NagiosOutput.of(examined).exit()).isEqualTo(2);
    assertThat(directory).as("nothing is written").isEmptyDirectory();
  }

  /// Adds data missing from the recordings: a current backup of `main`, and none of `wide`.
  private static CommandResult backups(HostCommand command) {
    return switch (command.program()) {
      case "lvm" ->
          ScriptedCommandRunner.success(
              "backup=1\nbackup_dir=\"/etc/lvm/backup\"\narchive_dir=\"/etc/lvm/archive\"\n");
      case "thin_delta" -> ScriptedCommandRunner.success("0.9.0\n");
      case "lsblk" -> ScriptedCommandRunner.success("{}");
      case "grep" -> ScriptedCommandRunner.success("/etc/lvm/backup/main\0\tseqno = 99999\n");
      case "find" -> ScriptedCommandRunner.success("/etc/lvm/archive/main_00001-1.vg\n");
      default -> throw new AssertionError("not recorded: " + command);
    };
  }

  @Test
  void twoHundredVolumesAreHealthy() throws StorageException {
    var examined = examine(system(new SyntheticLvmHost(200)));
    assertThat(examined.problems())
        .extracting(Problem::code)
        .as("but for a spare and a backup, of which that host says nothing")
        .containsExactly(
            ProblemCode.NO_METADATA_SPARE,
            ProblemCode.NO_METADATA_SPARE,
            ProblemCode.BACKUP_OUTDATED);
    assertThat(examined.gauges()).hasSize(4);
  }

  private static HealthCheckReport examine(LvmStorageSystem system) throws StorageException {
    var diagnosis =
        system.monitoring().diagnose(seen -> new RemedyAdvisor(seen, system::preview, List.of()));
    var advisor = new RemedyAdvisor(diagnosis.inventory(), system::preview, List.of());
    return HealthChecker.check(diagnosis, advisor, BuiltInAlertRules.defaults());
  }

  private LvmStorageSystem system(CommandRunner commands) {
    return new LvmStorageSystem(
        "host",
        commands,
        directory,
        new LvmDriverConfig(0, directory.resolve("vgcfg"), 50, 30, Path.of("/run/lumeo/inspect")),
        InstantSource.fixed(NOW),
        new Random(1));
  }
}
