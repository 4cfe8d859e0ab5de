package io.lumeo.compatibility.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.server.InProcessCli;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.Launcher;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.awaitility.Awaitility;

/// A real pool with the volume `v`, a repository, and both programs that use it.
final class BackupRig {
  static final int MIB = 1 << 20;
  static final String PASSWORD = "correct horse";

  final Map<String, String> variables = new HashMap<>();
  final Path directory;
  final Path pool;
  final String repository;
  private final Path restic;

  BackupRig(Path directory, String repository, Path restic, long volumeBytes) {
    this.directory = directory;
    this.repository = repository;
    this.restic = restic;
    pool = directory.resolve("home");
    variables.putAll(
        Map.of("LUMEO_DIR", pool.toString(), "RESTIC_PASSWORD", PASSWORD, "no_proxy", "*"));
    ok("pool create --data-size 1G --dir " + pool);
    ok("volume create v " + volumeBytes);
  }

  /// Runs a command in this process; `REPO` stands for the repository.
  ExternalTool.Result lumeo(String line) {
    return InProcessCli.runWith(variables, arguments(line));
  }

  String ok(String line) {
    return lumeo(line).expectSuccess().stdout();
  }

  /// Runs a policy in a later second than its last run, since the second identifies a run.
  ExternalTool.Result runPolicy(String arguments) {
    long second = Instant.now().getEpochSecond();
    Awaitility.await().until(() -> Instant.now().getEpochSecond() > second);
    return lumeo("policy run " + arguments).expectSuccess();
  }

  List<String> backupIds() {
    return ok("backup list REPO").lines().skip(1).map(line -> line.split(" +", 3)[1]).toList();
  }

  /// Whether the list of volumes shows a backup.
  boolean isBackedUp() {
    return ok("volume list -o json").contains("lumeo.backup=");
  }

  /// Starts a command in a process of its own.
  ExternalTool.Background start(String line) {
    return withVariables(List.of(Launcher.path()))
        .with("LUMEO_JAVA_OPTIONS", Launcher.SHORT_LIVED)
        .start(arguments(line));
  }

  ExternalTool restic() {
    return withVariables(List.of(restic.toString(), "--no-cache", "--repo", repository));
  }

  String restic(String line) {
    return restic().run(arguments(line)).expectSuccess().stdout();
  }

  void write(long offset, byte[] bytes) throws IOException {
    write("v", offset, bytes);
  }

  void write(String volume, long offset, byte[] bytes) throws IOException {
    try (var volumes = ThinVolumeManager.open(PoolFiles.in(pool), null);
        var device = volumes.open(volume)) {
      device.write(offset, MemorySegment.ofArray(bytes));
      device.flush();
    }
  }

  void write(long offset, int lengthBytes, Random random) throws IOException {
    var bytes = new byte[lengthBytes];
    random.nextBytes(bytes);
    write(offset, bytes);
  }

  static byte[] content(Path pool, String name) throws IOException {
    try (var volumes = ThinVolumeManager.open(PoolFiles.in(pool), null);
        var device = volumes.open(name)) {
      var bytes = new byte[(int) device.sizeBytes()];
      device.read(0, MemorySegment.ofArray(bytes));
      return bytes;
    }
  }

  /// Restores a backup with Lumeo into a new pool, and with restic, and compares both.
  void expectBothRestore(String snapshot, byte[] expected) throws IOException {
    var target = Files.createTempDirectory(directory, "restored");
    ok("backup restore REPO v@%s %s".formatted(snapshot, target.resolve("pool")));
    assertThat(Arrays.mismatch(content(target.resolve("pool"), "v"), expected))
        .as("Lumeo's %s", snapshot)
        .isEqualTo(-1);
    restic("restore latest --tag lumeo.snapshot=%s --target %s".formatted(snapshot, target));
    assertThat(Arrays.mismatch(Files.readAllBytes(target.resolve("v.img")), expected))
        .as("restic's %s", snapshot)
        .isEqualTo(-1);
  }

  /// Backs up a history of writes, discards, resizes and rollbacks, in which the two programs take
  /// turns to forget and prune. The volume must be small.
  void expectRandomHistoryRestores(Random random) throws IOException {
    var expected = new TreeMap<String, byte[]>();
    for (int day = 0; day < 6; day++) {
      int size = content(pool, "v").length;
      for (int writes = 0; writes < 3; writes++) {
        int offset = random.nextInt(size);
        write(offset, random.nextInt(1, Math.min(size - offset, 2 * MIB) + 1), random);
      }
      switch (day % 3) {
        case 0 -> discard(random.nextInt(size / 2), size / 4);
        case 1 -> ok("volume resize v " + (size + 4096L * random.nextInt(1, 1000)));
        default -> {
          ok("snapshot rollback v@day%d --yes".formatted(day - 1));
          write(0, 4096, random);
        }
      }
      ok("snapshot create v@day" + day);
      assertThat(ok("backup create v@day%d REPO".formatted(day)))
          .contains(day == 0 ? "as v@day0" : "incremental from");
      expected.put("day" + day, content(pool, "v"));
      if (day == 2) {
        ok("backup forget REPO v@day0 --yes");
        ok("backup prune REPO");
        expected.remove("day0");
      } else if (day == 4) {
        // The base of the next backup is gone, and the other packs are rewritten.
        restic("forget " + idOf("day4"));
        restic("prune --max-unused 0");
        expected.remove("day4");
      }
    }
    restic("check --read-data");
    ok("backup verify REPO");
    for (var backup : expected.entrySet()) {
      expectBothRestore(backup.getKey(), backup.getValue());
    }
  }

  String idOf(String snapshot) {
    return ok("backup list REPO")
        .lines()
        .filter(line -> line.startsWith("v@" + snapshot + " "))
        .findFirst()
        .orElseThrow()
        .split(" +", 3)[1];
  }

  void discard(long offset, long lengthBytes) throws IOException {
    try (var volumes = ThinVolumeManager.open(PoolFiles.in(pool), null);
        var device = volumes.open("v")) {
      device.discard(offset, lengthBytes);
      device.flush();
    }
  }

  private ExternalTool withVariables(List<String> command) {
    var tool = ExternalTool.of(command).within(TestTimeouts.LONG_JOB);
    for (var variable : variables.entrySet()) {
      tool = tool.with(variable.getKey(), variable.getValue());
    }
    return tool;
  }

  private Object[] arguments(String line) {
    return line.replace("REPO", repository).split(" ", -1);
  }
}
