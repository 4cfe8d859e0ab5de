package io.lumeo.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.MetadataFileCorruptor;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Verifies that every destructive pool command asks for confirmation and that dry runs change
/// nothing. New commands must be added here.
class PoolConfirmationTest {
  private static final int BLOCK_BYTES = 65536;

  /// A destructive invocation of each command on the test pool; `%s` is the pool directory.
  private static final Map<String, String> ASKING =
      Map.of(
          "pool message",
          "delete 0",
          "pool repair",
          "--meta %1$s/damaged --data %1$s/pool.data",
          "pool restore",
          "%s/dump.xml",
          "pool scrub",
          "--accept",
          "snapshot delete",
          "s --now",
          "trash purge",
          "gone",
          "snapshot rollback",
          "v --to s",
          "volume delete",
          "v --now",
          "volume resize",
          "v 1M");

  /// A dry-run invocation of each command on the test pool.
  private static final Map<String, String> DRY =
      Map.ofEntries(
          Map.entry("pool clear-errors", ""),
          Map.entry("pool move", "%s-moved"),
          Map.entry("pool create", "--data-size 64M"),
          Map.entry("pool extend", "--data-size +64M --meta-size 32M"),
          Map.entry("pool message", "delete 0"),
          Map.entry("pool repair", "--meta %1$s/damaged --data %1$s/pool.data"),
          Map.entry("pool restore", "%s/dump.xml"),
          Map.entry("pool scrub", "--repair"),
          Map.entry("pool set", "low-water=1M read-only=true"),
          Map.entry("snapshot create", "v t"),
          Map.entry("snapshot delete", "s"),
          Map.entry("snapshot mount", "s /mnt/nowhere"),
          Map.entry("snapshot umount", "s"),
          Map.entry("snapshot rename", "s t"),
          Map.entry("snapshot rollback", "v --to s --no-safety"),
          Map.entry("trash purge", "gone"),
          Map.entry("trash restore", "gone"),
          Map.entry("volume attach", "v"),
          Map.entry("volume detach", "v"),
          Map.entry("volume change-key", "v --new-key-file key"),
          Map.entry("volume clone", "s c"),
          Map.entry("volume create", "w 1G --tag a"),
          Map.entry("volume delete", "v"),
          Map.entry("volume grant", "v --user root"),
          Map.entry("volume import", "w %s/pool.data --format raw"),
          Map.entry("volume revoke", "v --user root"),
          Map.entry("volume mount", "v /mnt/nowhere"),
          Map.entry("volume rename", "v w"),
          Map.entry("volume resize", "v 1M"),
          Map.entry("volume set", "v quota=5M --tag b"),
          Map.entry("volume trim", "v"),
          Map.entry("volume umount", "v"));

  /// Read-only commands. `pool check` is its own dry run: without `--clear-needs-check` it only
  /// reports whether the flag would be cleared.
  private static final Set<String> READING =
      Set.of(
          "pool get",
          "volume get",
          "doctor",
          "iostat",
          "pool check",
          "pool dump",
          "pool list",
          "pool show",
          "pool status",
          "snapshot list",
          "snapshot show",
          "trash list",
          "volume explain",
          "volume export",
          "volume list",
          "volume shares",
          "volume show");

  /// Commands that fail for another reason when the pool is offline, or find nothing to change.
  private static final Map<String, Integer> OBJECTING =
      Map.ofEntries(
          Map.entry("volume change-key", 4),
          Map.entry("pool create", 11),
          Map.entry("pool scrub", 0),
          Map.entry("pool clear-errors", 0),
          Map.entry("volume mount", 15),
          Map.entry("volume umount", 3),
          Map.entry("volume revoke", 3),
          Map.entry("volume attach", 15),
          Map.entry("volume detach", 3),
          Map.entry("snapshot mount", 15),
          Map.entry("snapshot umount", 3));

  @TempDir Path scratch;

  private Path directory;
  private CommandLineFixture lumeo;
  private CommandTree commands;

  @BeforeEach
  void createPoolWithData() throws IOException {
    directory = scratch.resolve("pool");
    lumeo = new CommandLineFixture(directory);
    commands = new CommandTree(scratch);
    ok("pool create --data-size 64M --meta-size 2M");
    ok("volume create v 1G --tag kept");
    write(7);
    ok("snapshot create v s");
    write(0);
    ok("volume create gone 1G");
    ok("volume delete gone");
    Files.writeString(directory.resolve("dump.xml"), lumeo.run("pool", "dump").out());
    var damaged = Files.copy(directory.resolve("pool.meta"), directory.resolve("damaged"));
    new MetadataFileCorruptor(damaged).setInSuperblock(MetadataFileCorruptor.FLAGS, 2);
  }

  private void ok(String line) {
    var outcome = lumeo.run(line.split(" ", -1));
    assertThat(outcome.err()).as(line).isEmpty();
    assertThat(outcome.exitCode()).as(line).isZero();
  }

  private void write(int value) throws IOException {
    try (var volumes = ThinVolumeManager.open(PoolFiles.in(directory), null);
        var device = volumes.open("v");
        var arena = Arena.ofConfined()) {
      device.write(0, arena.allocate(2L * BLOCK_BYTES).fill((byte) value));
      device.flush();
    }
  }

  /// Returns the size of the data file and the contents of all other files.
  private Map<String, Object> onDisk() throws IOException {
    var content = new TreeMap<String, Object>();
    try (var files = Files.list(directory)) {
      for (var file : files.filter(Files::isRegularFile).toList()) {
        var name = file.getFileName().toString();
        content.put(
            name,
            name.equals("pool.data")
                ? Files.size(file)
                : HexFormat.of().formatHex(Files.readAllBytes(file)));
      }
    }
    return content;
  }

  @Test
  void noCommandIsForgotten() {
    var asking = new TreeSet<>(ASKING.keySet());
    asking.add("volume mount"); // not destructive; prompts only for another user's pool
    asking.add("snapshot mount");
    asking.add("volume attach");
    // Only with --force; see MountedVolumeFaultsIT.
    asking.addAll(Set.of("volume umount", "volume detach", "snapshot umount"));
    asking.add("pool move"); // only from a read-only disk; see FailingDiskIT
    assertThat(commands.ofPools("--yes", "--dir")).isEqualTo(asking);
    assertThat(commands.ofPools("--dry-run", "--dir")).isEqualTo(DRY.keySet());
    assertThat(commands.having("--dry-run")).containsAll(commands.ofPools("--yes", "--dir"));
  }

  @Test
  void poolChangesSupportDryRun() {
    var changing = new TreeSet<>(commands.ofPools("--dir"));
    changing.removeAll(READING);
    assertThat(changing).isEqualTo(DRY.keySet());
    assertThat(commands.ofPools("--output", "--dir"))
        .as("what lists or shows does so for programs too")
        .contains("pool list", "pool show", "snapshot list", "snapshot show")
        .contains("volume list", "volume show");
  }

  @Test
  void withoutConsentOrATerminalNothingIsDestroyed() throws IOException {
    var before = onDisk();

    ASKING.forEach((command, arguments) -> {
      var outcome = lumeo.run((command + " " + arguments.formatted(directory)).split(" ", -1));
      assertThat(outcome.err())
          .as(command)
          .startsWith("lumeo: ")
          .endsWith("; use --yes to proceed\n")
          .hasLineCount(1);
      assertThat(outcome.out()).as(command).isEmpty();
      assertThat(outcome.exitCode()).as(command).isEqualTo(2);
    });

    assertThat(onDisk()).isEqualTo(before);
  }

  @Test
  void aNoAtTheTerminalDestroysNothingEither() throws IOException {
    var before = onDisk();

    ASKING.forEach((command, arguments) -> {
      var outcome =
          lumeo.answering("n", (command + " " + arguments.formatted(directory)).split(" ", -1));
      assertThat(outcome.err()).as(command).contains("Continue? [y/N]", "nothing was changed");
      assertThat(outcome.exitCode()).as(command).isEqualTo(1);
    });

    assertThat(onDisk()).isEqualTo(before);
  }

  @Test
  void tryingDryChangesNothing() throws IOException {
    var before = onDisk();

    DRY.forEach((command, arguments) -> {
      var line = command + " " + arguments.formatted(directory) + " --dry-run";
      var outcome = lumeo.run(line.split(" +", -1));
      int expected = OBJECTING.getOrDefault(command, ExitCode.WOULD_CHANGE.code());
      assertThat(outcome.exitCode()).as(line + ": " + outcome).isEqualTo(expected);
      assertThat(outcome.out().startsWith("would "))
          .as(line)
          .isEqualTo(!OBJECTING.containsKey(command));
    });

    assertThat(onDisk()).isEqualTo(before);
  }
}
