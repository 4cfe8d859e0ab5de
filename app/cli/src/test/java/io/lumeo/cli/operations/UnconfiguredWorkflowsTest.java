package io.lumeo.cli.operations;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cli.lvm.HostFixture;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.commands.LocalCommandRunner;
import io.lumeo.lvm.SimulatedHost;
import io.lumeo.testing.ScriptedCommandRunner;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Restoring, copying and forecasting as a new user types them, without any configuration.
class UnconfiguredWorkflowsTest {
  private static final int MIB = 1 << 20;

  @TempDir Path directory;

  private final SimulatedHost host = HostFixture.example();
  private final List<String> copiedOut = new ArrayList<>();
  private final CompletableFuture<Path> attached = new CompletableFuture<>();
  private HostFixture lumeo;
  private Path pool;

  @BeforeEach
  void standInTheDirectoryOfAPool() throws IOException {
    lumeo = new HostFixture(directory, ScriptedCommandRunner.answering(this::answer));
    lumeo.now = Instant.now(); // snapshot timestamps come from the system clock
    pool = Files.createDirectory(directory.resolve("demo"));
    var format =
        new ThinVolumeManager.FormatOptions(64 << 10, 4L * MIB, 4L * MIB, PoolOptions.DEFAULT);
    try (var volumes = ThinVolumeManager.create(PoolFiles.in(pool), format)) {
      volumes.createVolume("photos", 4L * MIB, Set.of(), null, null);
    }
    write(MIB, 1);
    lumeo.environment.put("PWD", pool.toString());
    lumeo.ok("snapshot create photos monday --dir " + pool);
  }

  /// Each file system contains a file `note`, and every target directory exists and is empty.
  private CommandResult answer(HostCommand command)
      throws HostCommandException, InterruptedException {
    var line = String.join(" ", command.arguments());
    if (line.startsWith("nbdfuse")) {
      attached.complete(Path.of(line.substring(line.indexOf("socket=") + "socket=".length())));
      return ScriptedCommandRunner.success("");
    }
    if (line.startsWith("losetup --find")) {
      assertThat(attached.join()).exists();
      return ScriptedCommandRunner.success("/dev/loop7\n");
    }
    if (line.matches("blkid .*/dev/loop7")) {
      return ScriptedCommandRunner.success("DEVNAME=/dev/loop7\nTYPE=ext4\n\n");
    }
    if (line.matches("losetup .*|.*-volume")) {
      return ScriptedCommandRunner.success("");
    }
    if (line.contains("find ./note")) {
      return ScriptedCommandRunner.success("./note\0f\0\0");
    }
    if (line.contains("cp -a")) {
      copiedOut.add(line.substring(line.lastIndexOf("restore ./")));
      return ScriptedCommandRunner.success("");
    }
    if (line.matches("test -e .*/note|test -O /var/admin/restored-wednesday .*")) {
      return ScriptedCommandRunner.failure(1, "");
    }
    return line.matches("pwd|test -d /(var|srv)/.*|test -O .*")
        ? ScriptedCommandRunner.success("/var/admin\n")
        : host.run(command);
  }

  private void write(int bytes, int value) throws IOException {
    try (var volumes = ThinVolumeManager.open(PoolFiles.in(pool), null);
        var device = volumes.open("photos");
        var arena = Arena.ofConfined()) {
      device.write(0, arena.allocate(bytes).fill((byte) value));
      device.flush();
    }
  }

  /// Runs the first printed command that contains `part`.
  private String paste(String output, String part) {
    var line =
        output.lines().filter(it -> it.startsWith("  lumeo ") && it.contains(part)).findFirst();
    assertThat(line).as(output).isPresent();
    return lumeo.ok(line.get().replaceAll("^  lumeo | #.*", "").replace("NAME", "again"));
  }

  private void snapshotOnLvm(String name, int daysAgo) {
    var taken = lumeo.now.minus(Duration.ofDays(daysAgo));
    host.thin(name, "pool", 100)
        .tagged("lumeo.managed", "lumeo.created=" + taken.getEpochSecond())
        .of("photos")
        .with("ext4", "");
  }

  @Test
  void restoresOneFileFromYesterday() {
    lumeo.environment.remove("PWD");
    lumeo.now = Instant.parse("2026-03-04T12:00:00Z");
    host.thin("photos", "pool", 100).with("ext4", "");
    snapshotOnLvm("monday", 2);
    snapshotOnLvm("tuesday", 1);
    snapshotOnLvm("wednesday", 0);

    assertThat(lumeo.ok("snapshot restore photos@yesterday --file note"))
        .startsWith("photos@yesterday is vg/photos@tuesday, taken at 2026-03-03T12:00:00Z.")
        .contains("copied to /var/admin/restored-tuesday/note");
    lumeo.fails(
        4,
        "is a symbolic link or belongs to another user",
        "snapshot restore photos@wednesday --file note");
    lumeo.ok("snapshot restore photos@monday --file note --to /srv/back");
    assertThat(copiedOut)
        .containsExactly(
            "restore ./note /var/admin/restored-tuesday/note false",
            "restore ./note /srv/back/note false");

    var monday = LocalDate.ofInstant(lumeo.now, ZoneId.systemDefault()).minusDays(2);
    assertThat(lumeo.ok("snapshot hold photos@" + monday)).contains("is vg/photos@monday");
    assertThat(lumeo.ok("snapshot hold photos@latest --by anna")).contains("photos@wednesday");
    lumeo.fails(4, "held by anna, not by you", "snapshot release photos@latest");
    lumeo.fails(3, "its oldest is vg/photos@monday", "snapshot verify photos@2020-01-01");
    snapshotOnLvm("latest", 9);
    assertThat(lumeo.ok("snapshot verify photos@latest --dry-run")).contains("vg/photos@latest ");
  }

  @Test
  void restoresOneFileFromOfflinePool() {
    assertThat(lumeo.ok("snapshot restore photos@latest --file note"))
        .contains("copied to /var/admin/restored-monday/note");
    assertThat(attached.join().getParent()).doesNotExist();
    assertThat(lumeo.ok("volume list --dir " + pool)).doesNotContain("verify");
  }

  @Test
  void pruningWithoutPolicyPrintsHint() {
    lumeo.fails(3, "create one with 'lumeo policy add VOLUME", "snapshot prune --yes");
  }

  @Test
  void copyToDirectoryCreatesPoolAndNextCopyIsIncremental() throws IOException {
    var backup = directory.resolve("backup");
    assertThat(lumeo.ok("snapshot copy photos@monday " + backup + " --dry-run"))
        .contains("would create a pool");
    assertThat(backup).doesNotExist();
    assertThat(lumeo.ok("snapshot copy photos@monday " + backup))
        .contains("created a pool of", "1 MiB transferred, a full copy");

    write(64 << 10, 2);
    var second = lumeo.ok("snapshot copy photos " + backup);
    assertThat(second)
        .contains("took snapshot photos@photos-", "64 KiB transferred, incremental from monday")
        .doesNotContain("created a pool");

    assertThat(paste(second, "snapshot copy")).contains("already");
    paste(second, "--to NAME");
    lumeo.ok("snapshot restore " + backup + ":photos@monday --to of-monday");
    try (var volumes = ThinVolumeManager.open(PoolFiles.in(backup), null);
        var again = volumes.open("again");
        var arena = Arena.ofConfined()) {
      var read = arena.allocate(MIB);
      again.read(0, read);
      var bytes = read.asByteBuffer();
      assertThat(List.of(bytes.get(0), bytes.get(MIB - 1))).containsExactly((byte) 2, (byte) 1);
    }
  }

  @Test
  void aDryRunWarnsOfAnotherSectorSize() {
    var disks = HostFixture.example();
    lumeo.addHost("db1", disks);
    lumeo.addHost(
        "db2",
        ScriptedCommandRunner.answering(command ->
            command.arguments().contains("--getss")
                ? ScriptedCommandRunner.success("4096\n")
                : disks.run(command)));
    assertThat(lumeo.ok("snapshot copy photos@monday db1:vg/pool --dry-run"))
        .doesNotContain("sector");
    assertThat(lumeo.ok("snapshot copy photos@monday db2:vg/pool --dry-run"))
        .contains("sector", "512", "4096");
    assertThat(lumeo.ok("snapshot copy photos db2:vg/pool --dry-run"))
        .contains("sector", "512", "4096");
  }

  @Test
  void aCopyOverSshNeedsNoConfiguration() throws IOException {
    var db1 = HostFixture.example();
    var device = directory.resolve("device");
    lumeo.addHost("db1", ScriptedCommandRunner.answering(command -> onFile(device, command, db1)));
    assertThat(lumeo.ok("snapshot copy photos@monday db1:vg/pool --dry-run"))
        .contains("would transfer 1 MiB");
    assertThat(device).doesNotExist();

    assertThat(lumeo.ok("snapshot copy photos@monday db1:vg/pool"))
        .contains("1 MiB transferred", "restore db1:vg/photos@monday --file PATH");
    assertThat(lumeo.connections).contains("db1");
    var transferred = new byte[MIB];
    Arrays.fill(transferred, (byte) 1);
    assertThat(Files.readString(device, ISO_8859_1)).contains(new String(transferred, ISO_8859_1));
    assertThat(lumeo.ok("snapshot copy photos@monday db1:vg/pool")).contains("already");
  }

  /// Replaces the target device with a file, so that the real `dd` and `sha256sum` can run.
  private static CommandResult onFile(Path device, HostCommand command, SimulatedHost host)
      throws HostCommandException, InterruptedException {
    var line = String.join(" ", command.arguments());
    if (line.startsWith("dmsetup create")) {
      var table = UTF_8.decode(command.input().duplicate()).toString();
      long sectors = table.lines().mapToLong(row -> Long.parseLong(row.split(" ", -1)[1])).sum();
      return LocalCommandRunner.direct()
          .run(HostCommand.of("truncate", "-s", "" + sectors * 512, "" + device));
    }
    if (line.equals("thin_delta -V")) {
      return ScriptedCommandRunner.success("1.1.0");
    }
    if (line.startsWith("thin_delta")) {
      var firstMib =
          "<superblock data_block_size=\"128\"><same begin=\"0\" length=\"16\"/></superblock>";
      try {
        command.streams().sink().write(UTF_8.encode(firstMib));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      return ScriptedCommandRunner.success("");
    }
    if (line.startsWith("dmsetup remove") || line.startsWith("thin_dump")) {
      return ScriptedCommandRunner.success("");
    }
    if (!line.matches("(dd|sha256sum) .*/dev/mapper/.*")) {
      return host.run(command);
    }
    var words = line.replaceFirst("/dev/mapper/\\S+", device.toString()).split(" ", -1);
    return LocalCommandRunner.direct().run(command.withArguments(List.of(words)));
  }

  @Test
  void theFullestComesFirstAndItsRemedyRunsWhenPasted() throws IOException {
    write(11 * MIB / 4, 2);
    var forecast = lumeo.ok("forecast");
    assertThat(forecast).contains("Not enough history", "local:vg/pool");
    assertThat(forecast.lines().skip(1).findFirst().orElseThrow())
        .startsWith(pool + " ")
        .matches(".* pool +data +3.75 MiB +4 MiB .*");

    lumeo.environment.remove("PWD");
    paste(forecast, "pool extend");
    assertThat(lumeo.ok("forecast " + pool + ":pool")).containsPattern("data +3.75 MiB +5 MiB");
  }
}
