package io.lumeo.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cli.lvm.HostFixture;
import io.lumeo.lvm.SimulatedHost;
import io.lumeo.testing.ScriptedCommandRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Verifies that every destructive host command asks for confirmation. New commands must be added
/// here.
class HostConfirmationTest {
  private static final Set<String> ASKING =
      Set.of(
          "config rollback",
          "lvm group restore",
          "lvm pool repair",
          "plan undo",
          "policy remove",
          "snapshot prune",
          "state restore",
          "tune chunk-size",
          "tune layout",
          "tune snapshot-cost");

  @TempDir Path directory;

  private final SimulatedHost host = HostFixture.example();
  private HostFixture lumeo;

  @BeforeEach
  void configure() throws IOException {
    lumeo = new HostFixture(directory, host);
    write("first");
  }

  private void write(String name) throws IOException {
    Files.writeString(
        directory.resolve("lumeo.yaml"),
        """
        state: %1$s/state
        audit:
          file: %1$s/audit.jsonl
        hosts:
          - name: here
            kind: lvm
        trim:
          - name: %2$s
            volumes:
              - name: mail
            schedule: "@daily"
        """
            .formatted(directory, name));
  }

  private void asks(SimulatedHost asked, HostFixture commands, String line) throws IOException {
    var before = asked.shape();
    var configuration = Files.readString(directory.resolve("lumeo.yaml"));

    commands.fails(2, "use --yes to proceed", line);
    var declined = commands.answering("n", line.split(" ", -1));

    assertThat(declined.err()).as(line).contains("Continue? [y/N]", "nothing was changed");
    assertThat(declined.exitCode()).as(line).isEqualTo(1);
    assertThat(asked.shape()).as(line).isEqualTo(before);
    assertThat(Files.readString(directory.resolve("lumeo.yaml"))).as(line).isEqualTo(configuration);
  }

  private void asks(String line) throws IOException {
    asks(host, lumeo, line);
  }

  @Test
  void noCommandIsForgotten() {
    var commands = new CommandTree(directory);
    var known = new TreeSet<>(ASKING);
    known.addAll(commands.ofPools("--yes", "--dir"));
    // They need a cluster: ClusterFileCommandsTest sees them ask.
    Stream.of("upload", "download", "delete", "restore", "rule")
        .forEach(verb -> known.add("client " + verb));
    known.add("backup init"); // covered by PolicyEditingTest
    known.add("backup forget"); // BackupServiceTest sees it ask
    known.add("backup restore"); // covered by MachineRecoveryIT
    known.addAll(List.of("backup unlock", "policy adopt")); // covered by BackupOwnershipIT
    known.add("backup repository trust"); // likewise
    known.addAll(List.of("policy add", "policy set")); // they ask before backups can expire
    known.add("migration cancel"); // covered by MigrationCommandsTest
    known.add("replica failback"); // covered by RemotePoolCommandsTest
    known.add("client gc"); // needs a cluster: covered by S3WebTrafficIT
    known.add("access-key revoke"); // needs a cluster: covered by S3ClientsIT
    known.add("cluster remove"); // needs a cluster: covered by ClusterCommandsTest
    known.add("cluster revoke"); // likewise
    known.add("cluster approve"); // likewise
    known.add("cluster accept-clock"); // likewise
    known.add("cluster salvage"); // likewise
    known.addAll(
        List.of(
            "cluster restore",
            "cluster discard",
            "cluster recover-files",
            "cluster resume-expiry")); // ClusterBackupTest

    assertThat(commands.having("--yes")).isEqualTo(known);
  }

  @Test
  void whatLosesDataAsks() throws IOException {
    asks("snapshot rollback vg/home-snap");
    asks("snapshot rollback vg/home-snap --safety before");
    asks("volume delete vg/old --now");
    asks("snapshot prune gone");
    lumeo.ok("volume delete vg/old --yes --keep-for 1d");
    lumeo.now = lumeo.now.plus(Duration.ofDays(2));
    asks("trash purge vg/old");
  }

  @Test
  void replacingCurrentStateRequiresConfirmation() throws IOException {
    var archive = directory.resolve("state.zip");
    lumeo.ok("state backup " + archive);
    write("second");
    asks("state restore " + archive);
  }

  @Test
  void volumeGroupMetadataRestoreRequiresConfirmation() throws IOException {
    var plain = new SimulatedHost();
    plain.thick("data", 50);
    plain.withBackup(directory.resolve("state/vgcfg/b.vg").toString());
    var commands = new HostFixture(directory, plain);
    commands.ok("lvm volume deactivate vg/data");

    asks(plain, commands, "lvm group restore vg --backup b.vg");
  }

  @Test
  void planRollbackRequiresConfirmation() throws IOException {
    host.beforeEachChange(arguments -> {
      if (arguments.toString().contains("old, lumeo-trash-")) {
        throw new SimulatedHost.SimulatedCrash();
      }
    });
    try {
      lumeo.run("volume", "delete", "vg/old", "--yes");
    } catch (SimulatedHost.SimulatedCrash thatIsWanted) {
      assertThat(thatIsWanted).isNotNull();
    }
    host.beforeEachChange(_ -> {});
    var half = (Map<?, ?>) ((List<?>) lumeo.json("plan list")).getFirst();

    asks("plan undo " + half.get("id"));

    assertThat((List<?>) lumeo.json("plan list")).hasSize(1);
  }

  @Test
  void filesAreNotReplacedUnasked() throws IOException {
    lumeo.ok("config apply");
    write("second");
    lumeo.ok("config apply");

    asks("config rollback 1");

    assertThat((List<?>) lumeo.json("config history")).hasSize(2);
  }

  /// Validation precedes the prompt, and the simulated pool is active.
  @Test
  void poolInUseIsNeverRepaired() {
    var before = host.shape();

    lumeo.fails(4, "is active", "lvm pool repair vg/pool");
    lumeo.fails(4, "is active", "lvm pool repair vg/pool --yes");

    assertThat(host.shape()).isEqualTo(before);
  }

  /// The prompt of a benchmark describes the work it is about to do.
  @Test
  void nothingIsMeasuredUnasked() {
    var programs = new TreeSet<String>();
    var roomy =
        new HostFixture(
            directory,
            ScriptedCommandRunner.answering(command -> {
              programs.add(String.join(" ", command.arguments().subList(0, 2)));
              return ScriptedCommandRunner.success(
                  command.arguments().contains("vg_size,vg_free")
                      ? "2000000000000\t1000000000000"
                      : "");
            }));

    for (var study : List.of("chunk-size", "layout", "snapshot-cost")) {
      var outcome = roomy.run("tune", study, "--group", "vg");
      assertThat(outcome.err())
          .as(study)
          .startsWith("lumeo: confirmation required: create scratch volumes of up to ")
          .endsWith("; use --yes to proceed\n")
          .hasLineCount(1);
      assertThat(outcome.exitCode()).as(study).isEqualTo(2);
      var declined = roomy.answering("n", "tune", study, "--group", "vg");
      assertThat(declined.err()).contains("Continue? [y/N]", "; nothing was changed");
      assertThat(declined.exitCode()).as(study).isEqualTo(1);
    }

    assertThat(programs).isSubsetOf("fio --version", "lvm lvs", "lvm vgs", "lvm pvs");
  }
}
