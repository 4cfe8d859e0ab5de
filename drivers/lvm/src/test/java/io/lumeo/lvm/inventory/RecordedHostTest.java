package io.lumeo.lvm.inventory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.LocalCommandRunner;
import io.lumeo.lvm.ExampleHost;
import io.lumeo.lvm.report.LogicalVolumeAttributes;
import io.lumeo.testing.CommandTranscript;
import io.lumeo.testing.ScriptedCommandRunner;
import io.lumeo.testing.SeededTest;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The example host as two LVMs reported it in the rig; [io.lumeo.lvm.execution.LvmInventoryIT]
/// records it.
class RecordedHostTest {
  private static final Instant NOW = Instant.parse("2026-11-26T22:00:00Z");

  @ParameterizedTest
  @ValueSource(strings = {"debian12.transcript", "debian13.transcript"})
  void itIsWhatItWas(String recording) throws StorageException {
    var host = CommandTranscript.ofLvmHost(recording).replay();
    var state = read(CommandTranscript.ofLvmHost(recording));
    ExampleHost.check(state);
    ExampleHost.checkSamples(state, new LvmStateReader(host, InstantSource.system()).usage(state));
    assertThat(state.takenAt()).isEqualTo(NOW);
  }

  @ParameterizedTest
  @ValueSource(strings = {"debian12.transcript", "debian13.transcript"})
  void lettersAndFieldsAgreeAboutAllOfIt(String recording) throws StorageException {
    assertThat(
            LogicalVolumeAttributes.mismatches(
                read(CommandTranscript.ofLvmHost(recording)).report()))
        .isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"debian12.transcript", "debian13.transcript"})
  void aMessageBeforeTheReportIsAWarning(String recording) throws StorageException {
    var transcript = CommandTranscript.ofLvmHost(recording);
    var state =
        read(
            transcript.with(
                "lvm fullreport", old -> says("  WARNING: something new\n" + old.stdout(), old)));
    ExampleHost.check(state);
    assertThat(state.warnings()).contains("WARNING: something new");
  }

  @ParameterizedTest
  @ValueSource(strings = {"debian12.transcript", "debian13.transcript"})
  void missingKernelStatusIsAWarning(String recording) throws StorageException {
    var state =
        read(
            CommandTranscript.ofLvmHost(recording)
                .with(
                    "dmsetup status",
                    _ -> new CommandResult(1, "", "no kernel", Duration.ZERO, false)));
    assertThat(state.status()).isEmpty();
    assertThat(state.warnings()).anyMatch(line -> line.contains("no kernel"));
    var pool = LvmInventoryMapper.of("x", state).pool("pool").orElseThrow();
    assertThat(pool.data().ratio()).as("from LVM's percentage").isBetween(0.1, 0.9);
  }

  @ParameterizedTest
  @ValueSource(strings = {"debian12.transcript", "debian13.transcript"})
  void failsIfLvmPrintsNoVersion(String recording) {
    var host =
        CommandTranscript.ofLvmHost(recording)
            .with("lvm version", old -> says("hello", old))
            .replay();
    assertThatThrownBy(() -> new LvmStateReader(host, InstantSource.fixed(NOW)).version())
        .isInstanceOf(StorageException.CommandFailed.class)
        .hasMessageContaining("version");
  }

  /// LVM reports success if non-root users may take its locks.
  @ParameterizedTest
  @CsvSource({
    "0, '{\"report\": []}', WARNING: Running as a non-root user. Functionality may be unavailable.",
    "5, '{\"report\": []}', /run/lock/lvm/P_global:aux: open failed: Permission denied",
    "5, '', /run/lock/lvm/P_global:aux: open failed: Permission denied"
  })
  void permissionDeniedIsNotAnEmptyHost(int exit, String report, String complaint) {
    var host =
        ScriptedCommandRunner.answering(
            _ -> new CommandResult(exit, report, "  " + complaint + "\n", Duration.ZERO, false));
    assertThatThrownBy(() -> new LvmStateReader(host, InstantSource.fixed(NOW)).report())
        .isInstanceOf(StorageException.Denied.class)
        .hasMessageContaining("requires root privileges")
        .hasMessageNotContaining("--dir");
  }

  @Test
  void aUserWithoutAccessToTheLocalLvmLearnsHowToSelectAPool() {
    var host =
        new CommandRunner() {
          @Override
          public String host() {
            return LocalCommandRunner.HOST;
          }

          @Override
          public CommandResult run(HostCommand command) {
            return new CommandResult(5, "", "open failed: Permission denied", Duration.ZERO, false);
          }
        };
    assertThatThrownBy(() -> new LvmStateReader(host, InstantSource.fixed(NOW)).report())
        .hasMessageContaining("specify its directory with --dir");
  }

  @Test
  void retriesACorruptedReportInQuietMode() throws Exception {
    var transcript = CommandTranscript.ofLvmHost("debian12.transcript");
    var good = transcript.output("lvm fullreport");
    var asked = new ArrayList<Boolean>();
    var host =
        ScriptedCommandRunner.answering(command -> {
          boolean quiet = command.arguments().contains("-qq");
          asked.add(quiet);
          return ScriptedCommandRunner.success(
              quiet ? good : good.replaceFirst("\"vg\"", "  a thin pool is nearly full\n\"vg\""));
        });
    var reader = new LvmStateReader(host, InstantSource.fixed(NOW));
    assertThat(reader.report().groups()).hasSize(3);
    assertThat(asked).containsExactly(false, true);
  }

  @Test
  void aReportThatStaysUnreadableIsAFailure() {
    var reader =
        new LvmStateReader(
            ScriptedCommandRunner.answering(
                _ -> ScriptedCommandRunner.success("{\"report\": oops")),
            InstantSource.fixed(NOW));
    assertThatThrownBy(reader::report)
        .isInstanceOf(StorageException.CommandFailed.class)
        .hasMessageContaining("scripted");
    var failing =
        new LvmStateReader(
            ScriptedCommandRunner.answering(_ -> ScriptedCommandRunner.failure(5, "no locks")),
            InstantSource.fixed(NOW));
    assertThatThrownBy(failing::report).hasMessageContaining("no locks");
  }

  /// A scan either succeeds or throws a storage exception.
  @SeededTest
  void anUnreliableHostIsReadOrFails(Random random) {
    var recorded = CommandTranscript.ofLvmHost("debian13.transcript");
    for (int i = 0; i < 50; i++) {
      var host =
          ScriptedCommandRunner.answering(command ->
                  recorded
                      .answer(command)
                      .orElse(ScriptedCommandRunner.failure(2, "never asked when all was well")))
              .unreliable(random, 0.08);
      try {
        var state = new LvmStateReader(host, InstantSource.fixed(NOW)).read();
        LvmInventoryMapper.of("host", state);
        new LvmStateReader(host, InstantSource.system()).usage(state);
      } catch (StorageException expected) {
        assertThat(host.injectedFaults()).as(expected.getMessage()).isNotEmpty();
      } finally {
        assertThat(Thread.interrupted())
            .isEqualTo(
                host.injectedFaults().contains(ScriptedCommandRunner.InjectedFault.IS_INTERRUPTED));
      }
    }
  }

  private static CommandResult says(String stdout, CommandResult old) {
    return new CommandResult(old.exitCode(), stdout, old.stderr(), old.duration(), false);
  }

  private static LvmHostState read(CommandTranscript transcript) throws StorageException {
    return new LvmStateReader(transcript.replay(), InstantSource.fixed(NOW)).readInDetail();
  }
}
