package io.lumeo.cli.operations;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cli.lvm.HostFixture;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.lvm.SimulatedHost;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.testing.ScriptedCommandRunner;
import io.lumeo.testing.Slow;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests `lumeo migration` between native pools and on a simulated LVM host.
@Slow
class MigrationCommandsTest {
  private static final int MIB = 1 << 20;

  @TempDir Path directory;

  private final SimulatedHost host = HostFixture.example();
  private HostFixture lumeo;

  @BeforeEach
  void configure() throws IOException {
    lumeo = new HostFixture(directory, ScriptedCommandRunner.answering(this::answer));
    lumeo.now = Instant.now(); // snapshot timestamps come from the system clock
    var format =
        new ThinVolumeManager.FormatOptions(64 << 10, 16L * MIB, 4L * MIB, PoolOptions.DEFAULT);
    for (var pool : List.of("old", "new")) {
      ThinVolumeManager.create(PoolFiles.in(Files.createDirectory(directory.resolve(pool))), format)
          .close();
    }
    try (var volumes = open("old")) {
      volumes.createVolume("photos", 4L * MIB, Set.of("family"), null, null);
    }
    Files.writeString(
        directory.resolve("lumeo.yaml"),
        """
        state: %1$s/state
        audit: {file: %1$s/audit.jsonl}
        hosts:
          - {name: here, kind: lvm}
          - {name: old, kind: pool, directory: %1$s/old}
          - {name: new, kind: pool, directory: %1$s/new}
        policies:
          - {id: daily, volumes: [{host: old}], schedule: "@daily"}
        """
            .formatted(directory));
  }

  /// The simulated volumes contain no data.
  private CommandResult answer(HostCommand command)
      throws HostCommandException, InterruptedException {
    if (command.program().equals("/bin/stop")) {
      host.named("mail").unmounted();
      return ScriptedCommandRunner.success("");
    }
    if (!command.program().matches("thin_delta|thin_dump")) {
      return host.run(command);
    }
    if (command.arguments().contains("-V")) {
      return ScriptedCommandRunner.success("1.1.0");
    }
    var nothing = "<superblock data_block_size=\"128\">\n<diff>\n</diff>\n</superblock>\n";
    try {
      command.streams().sink().write(ByteBuffer.wrap(nothing.getBytes(UTF_8)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return ScriptedCommandRunner.success("");
  }

  /// Returns the output of a command that reports its steps on standard error.
  private String stepwise(String line) {
    var result = lumeo.run(line.split(" "));
    assertThat(result.exitCode()).as(result.err()).isZero();
    return result.out();
  }

  private ThinVolumeManager open(String pool) throws IOException {
    return ThinVolumeManager.open(PoolFiles.in(directory.resolve(pool)), null);
  }

  private void write(String pool, int mebibyte, int value) throws IOException {
    try (var volumes = open(pool);
        var device = volumes.open("photos");
        var arena = Arena.ofConfined()) {
      device.write((long) mebibyte * MIB, arena.allocate(MIB).fill((byte) value));
      device.flush();
    }
  }

  /// The first byte of each mebibyte.
  private byte[] content(String pool) throws IOException {
    try (var volumes = open(pool);
        var device = volumes.open("photos");
        var arena = Arena.ofConfined()) {
      var all = arena.allocate(4L * MIB);
      device.read(0, all);
      var firsts = new byte[4];
      for (int i = 0; i < firsts.length; i++) {
        firsts[i] = all.get(ValueLayout.JAVA_BYTE, (long) i * MIB);
      }
      return firsts;
    }
  }

  @Test
  void volumeMigratesAndMigratesBackIncrementally() throws IOException {
    write("old", 0, 1);
    write("old", 1, 2);
    assertThat(stepwise("migration start old:photos new"))
        .contains("2 MiB transferred", "no agent is running", "lumeo migration finish old:photos");
    assertThat(lumeo.ok("migration list")).containsPattern("new:photos +copying +2.* 0 B");
    write("old", 2, 3);
    lumeo.ok("volume set old:photos quota=3M max-iops=500");
    lumeo.ok("policy add old:photos --weekly --name named");
    assertThat(lumeo.run("migration", "finish", "old:photos").toString())
        .contains("would no longer protect");
    lumeo.ok("policy remove named --yes");

    assertThat(stepwise("migration finish old:photos"))
        .contains("is now %s/new:photos; 1 MiB transferred".formatted(directory))
        .contains("policy 'daily' selected the old volume");
    assertThat(content("new")).containsExactly(1, 2, 3, 0);
    assertThat(lumeo.ok("volume show new:photos")).contains("family");
    assertThat(lumeo.ok("volume get new:photos"))
        .containsPattern("quota +3M")
        .containsPattern("max-iops +500");
    assertThat(lumeo.ok("policy list")).doesNotContain("move-");
    assertThat(lumeo.ok("audit list --verb migration.finish")).contains("done");

    write("new", 0, 4);
    assertThat(stepwise("migration start new:photos " + directory.resolve("old")))
        .contains("1 MiB transferred");
    var back = stepwise("migration finish new:photos");
    assertThat(content("old")).containsExactly(4, 2, 3, 0);
    back.lines()
        .filter(line -> line.startsWith("  lumeo "))
        .forEach(line -> lumeo.ok(line.replaceAll("^  lumeo | #.*", "")));
    assertThat(lumeo.ok("volume list new:")).doesNotContain("photos");
  }

  @Test
  void startPrintsStepsWithoutTerminal() {
    var started = lumeo.run("migration", "start", "old:photos", "new", "--output", "json");

    assertThat(started.err())
        .containsSubsequence("adding policy 'move-", "and transferring a snapshot");
    assertThat(started.out()).startsWith("{");
  }

  @Test
  void aVolumeMovesBetweenDirectoriesThatNoConfigurationNames() throws IOException {
    Files.delete(directory.resolve("lumeo.yaml"));
    write("old", 0, 1);
    var start = "migration start %1$s/old:photos %1$s/new".formatted(directory);
    assertThat(stepwise(start)).contains("moves to %s/new:photos: 1 MiB".formatted(directory));
    assertThat(lumeo.ok("snapshot list %s/new: --output json".formatted(directory)))
        .as("what keeps an agent of the target from taking the copies for its own")
        .contains(VolumeTags.installation(""));
    write("old", 1, 2);
    assertThat(stepwise(start)).contains("1 MiB transferred");

    assertThat(stepwise("migration finish %s/old:photos".formatted(directory)))
        .contains("is now %s/new:photos".formatted(directory));
    assertThat(content("new")).containsExactly(1, 2, 0, 0);
    assertThat(stepwise("migration start %1$s/new:photos %1$s/old".formatted(directory)))
        .contains("0 B transferred");
  }

  @Test
  void reverseMigrationRequiresFinishedMigration() throws IOException {
    Files.delete(directory.resolve("lumeo.yaml"));
    stepwise("migration start %1$s/old:photos %1$s/new".formatted(directory));
    Path policies;
    try (var files = Files.walk(directory.resolve("old"))) {
      policies = files.filter(file -> file.endsWith("policies.yaml")).findFirst().orElseThrow();
    }
    var underWay = Files.readString(policies);
    assertThat(lumeo.run("migration", "finish", directory + "/old:photos").err())
        .as("without a terminal too")
        .containsSubsequence(
            "checking both pools", "transferring the final", "creating the new volume");
    Files.writeString(policies, underWay); // as if it was killed before its last step

    var refusal =
        lumeo.run("migration", "start", directory + "/new:photos", directory + "/old").err();

    assertThat(refusal).contains("is not finished");
    stepwise(refusal.replaceAll("(?s).*first: lumeo ", "").strip());
    stepwise("migration start %1$s/new:photos %1$s/old".formatted(directory));
  }

  @Test
  void aHostThatOnlySshKnowsDoesNotJoinTheConfiguration() throws IOException {
    host.pool("second", 100);
    stepwise("migration start here:mail root@far.example:vg/second --as post");

    assertThat(lumeo.ok("migration list")).contains("root@far.example:vg/second/post");
    assertThat(new ConfigurationFile(directory.resolve("lumeo.yaml")).read().hosts()).hasSize(3);
    assertThat(lumeo.run("migration", "finish", "here:mail", "--", "/bin/stop").out())
        .contains("is now root@far.example:vg/post");
  }

  @Test
  void migrationThatCannotCompleteIsNotStarted() {
    lumeo.fails(
        3, "if you meant a directory, write ./elsewhere", "migration start old:photos elsewhere");
    lumeo.ok("migration start old:photos %s/elsewhere --dry-run".formatted(directory));
    assertThat(directory.resolve("elsewhere")).doesNotExist();
    lumeo.fails(4, "already in that pool", "migration start old:photos old");
    lumeo.fails(11, "vg/home", "migration start old:photos here --as home");
    assertThat(lumeo.run("migration", "start", "here:data", "new").err()).contains("is not thin");
    lumeo.fails(3, "no migration of", "migration finish old:photos");
    assertThat(lumeo.ok("migration start old:photos new --dry-run")).startsWith("would");

    assertThat(directory.resolve("conf.d/policies.yaml")).doesNotExist();
    assertThat(lumeo.ok("snapshot list old:")).doesNotContain("photos");
  }

  @Test
  void cancelPromptsAndLeavesOnlyTheVolume() {
    stepwise("migration start old:photos new");
    lumeo.fails(4, "already being migrated to new:photos", "migration start old:photos here");
    assertThat(lumeo.ok("migration finish old:photos --dry-run")).startsWith("would");
    var id = lumeo.ok("migration list").replaceAll("(?s).*(move-\\S+).*", "$1");
    lumeo.fails(4, "is a migration", "policy remove %s --yes".formatted(id));
    lumeo.fails(2, "use --yes", "migration cancel old:photos");
    assertThat(lumeo.ok("migration list")).contains("copying");

    lumeo.ok("migration cancel old:photos --yes");

    assertThat(lumeo.ok("migration list")).doesNotContain("photos");
    assertThat(lumeo.ok("snapshot list old:") + lumeo.ok("snapshot list new:"))
        .doesNotContain("photos");
  }

  @Test
  void onLvmAMountedVolumeIsStoppedFirstAndAKilledFinishIsRunAgain() {
    host.pool("second", 100);
    stepwise("migration start here:mail here:vg/second");
    var began = lumeo.now;
    assertThat(lumeo.run("migration", "finish", "here:mail", "--wait", "5s").err())
        .contains("vg/mail is mounted at /mail");
    assertThat(lumeo.now).isEqualTo(began.plusSeconds(5));
    host.beforeEachChange(arguments -> {
      if (arguments.toString().matches(".*mail-new-\\w+, mail\\b.*")) {
        throw new SimulatedHost.SimulatedCrash();
      }
    });
    assertThat(lumeo.run("migration", "finish", "here:mail", "--", "/bin/stop").exitCode())
        .isNotZero();
    host.beforeEachChange(_ -> {});
    assertThat(lumeo.ok("migration list")).contains("finishing");

    assertThat(stepwise("migration finish here:mail"))
        .contains(
            "is now here:vg/mail, at /dev/vg/mail", "delete it with the tool that created it");
    assertThat(lumeo.ok("plan list --system here")).doesNotContain("rename");
  }

  @Test
  void aFinishedOrUnknownTransferIsNotAnnouncedAsZeroBytes() {
    assertThat(MigrationCommands.agentProgress(0L)).startsWith("the copy is up to date");
    assertThat(MigrationCommands.agentProgress(null)).contains("will transfer its data");
    assertThat(MigrationCommands.agentProgress(69L << 20)).contains("will transfer 69 MiB");
  }
}
