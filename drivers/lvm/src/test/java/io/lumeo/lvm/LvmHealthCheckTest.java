package io.lumeo.lvm;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.lvm.health.DeviceFaultDetector;
import io.lumeo.lvm.health.LvmHealthCheck;
import io.lumeo.lvm.health.LvmHealthCheckContext;
import io.lumeo.lvm.inventory.LvmInventoryMapper;
import io.lumeo.lvm.plan.CowStoreSizer;
import io.lumeo.lvm.report.DmTargetStatus;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.lvm.report.LvmWarning;
import io.lumeo.lvm.report.PhysicalVolumeRow;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.storage.plan.Plan;
import io.lumeo.testing.CommandTranscript;
import io.lumeo.testing.ScriptedCommandRunner;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the LVM-specific health check input of the example host.
class LvmHealthCheckTest {
  private static final long MIB = 1 << 20;

  @ParameterizedTest
  @ValueSource(strings = {"debian12.transcript", "debian13.transcript"})
  void includesLvmSpecificState(String recording) throws StorageException {
    var recorded = CommandTranscript.ofLvmHost(recording);
    var checkup =
        checkup(
            ScriptedCommandRunner.answering(
                command -> recorded.answer(command).orElseGet(() -> backups(command))));
    var state = checkup.state();
    var host =
        LvmHealthCheckContext.of(
            new RemedyAdvisor(LvmInventoryMapper.of("host", state), _ -> null, List.of()), state);
    var inventory = host.inventory();
    assertThat(state.settings().snapshots().isEnabled()).isFalse();
    var main = host.group(inventory.pool("main").orElseThrow());
    assertThat(main.spareBytes()).isEqualTo(4 * MIB);
    assertThat(LvmInventoryMapper.canBeChanged(main.group(), "")).isTrue();
    assertThat(main.volumes()).noneMatch(row -> row.attributes().isMove());
    var half = host.group(inventory.pool("half").orElseThrow());
    assertThat(LvmInventoryMapper.canBeChanged(half.group(), ""))
        .as("a device is missing")
        .isFalse();

    var pool = host.row(inventory.pool("pool").orElseThrow().uuid());
    var running = (DmTargetStatus.ThinPool) state.status().get(pool.uuid());
    assertThat(pool.discards()).isEqualTo("passdown");
    assertThat(pool.segments().getFirst().transactionId()).hasValue(running.transactionId());
    assertThat(state.needsCheck(pool)).isFalse();
    assertThat(running.metadataSnapshotHeld()).isFalse();
    assertThat(pool.active()).isTrue();

    assertThat(state.contents().get(row(host, "main/grown").uuid()).sizeBytes())
        .isEqualTo(20 * MIB);
    assertThat(row(host, "main/files-night").skipsActivation()).isTrue();
    assertThat(CowStoreSizer.of(row(host, "main/before-upgrade"), 4 * MIB).maxExtents())
        .as("48 MiB and their exception table")
        .isEqualTo(13);
    assertThat(state.report().devices())
        .filteredOn(PhysicalVolumeRow::missing)
        .extracting(PhysicalVolumeRow::group)
        .containsExactly("half");
    assertThat(inventory.devices()).hasSize(6);
  }

  @Test
  void backupsAreKnownByTheirSequence() throws StorageException {
    var recorded = CommandTranscript.ofLvmHost("debian12.transcript");
    var checkup =
        checkup(
            ScriptedCommandRunner.answering(
                command -> recorded.answer(command).orElseGet(() -> backups(command))));
    var backups = checkup.backups();
    assertThat(backups.enabled()).isTrue();
    assertThat(backups.sequences()).containsOnly(Map.entry("main", 17L));

    assertThat(backups.archiveDirectory()).isEqualTo("/var/lib/lvm/archive");
    assertThat(backups.archivedFiles()).isEqualTo(2);
  }

  /// The doctor's tests cover the message of each check.
  @Test
  void everyWarningAndFaultIsAProblem() throws StorageException {
    var recorded = CommandTranscript.ofLvmHost("debian12.transcript");
    var seen =
        checkup(
            ScriptedCommandRunner.answering(
                command -> recorded.answer(command).orElseGet(() -> backups(command))));
    var faults =
        Stream.of(DeviceFaultDetector.DeviceFault.Kind.values())
            .map(kind -> new DeviceFaultDetector.DeviceFault(kind, "/dev/x", "/dev/x"))
            .toList();
    var warnings =
        Stream.of(LvmWarning.Kind.values())
            .map(kind -> new LvmWarning(kind, "/dev/x", ""))
            .toList();
    var sick = new LvmHealthCheck(seen.state(), seen.backups(), faults, warnings, Map.of());
    var inventory = LvmInventoryMapper.of("host", seen.state());
    var steps = List.of(new Plan.Step("do it", List.of(), List.of()));
    var advisor =
        new RemedyAdvisor(
            inventory,
            change -> new Plan("", "", change, "", 0, List.of(), steps, List.of(), List.of()),
            List.of());
    var problems = sick.diagnose(advisor).problems();
    assertThat(problems)
        .filteredOn(problem -> (problem.subject() + problem.detail()).contains("/dev/x"))
        .hasSize(faults.size() + warnings.size());
    assertThat(problems)
        .filteredOn(problem -> problem.code() == ProblemCode.FILE_SYSTEM_BEHIND)
        .extracting(Problem::subjectId)
        .contains(inventory.volume("main/grown").orElseThrow().uuid());
  }

  private static CommandResult backups(HostCommand command) {
    return switch (command.program()) {
      case "lvm" ->
          ScriptedCommandRunner.success(
              "backup=1\nbackup_dir=\"/etc/lvm/backup\"\narchive_dir=\"/var/lib/lvm/archive\"\n");
      case "lsblk" -> ScriptedCommandRunner.success("{}");
      case "grep" ->
          ScriptedCommandRunner.success("/etc/lvm/backup/main\0\tseqno = 17\nodd line\n");
      case "find" -> ScriptedCommandRunner.success("/var/lib/lvm/archive/a.vg\n/x/b.vg\n\n");
      default -> throw new AssertionError("not recorded: " + command);
    };
  }

  private static LvmHealthCheck checkup(CommandRunner commands) throws StorageException {
    var tracker = new LvmHostTracker(commands, InstantSource.fixed(Instant.EPOCH));
    return new LvmMonitoring("host", tracker).readHealthCheck();
  }

  private static LogicalVolumeRow row(LvmHealthCheckContext host, String name) {
    return host.row(host.inventory().volume(name).orElseThrow().uuid());
  }
}
