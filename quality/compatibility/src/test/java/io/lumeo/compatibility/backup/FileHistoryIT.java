package io.lumeo.compatibility.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.common.json.Json;
import io.lumeo.compatibility.FirstBatch;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Finds, compares and restores the files in snapshots, copies and backups, with the kernel.
@FirstBatch
@Tag("copies")
@Tag("host")
@Tag("service")
class FileHistoryIT {
  @TempDir Path directory;
  private BackupRig rig;
  private Path fileSystem;

  /// Stands in for the clock of `debugfs`, whose times have no fractions.
  private long seconds = 1_700_000_000;

  @BeforeEach
  void create() {
    rig =
        new BackupRig(
            directory,
            directory.resolve("repository").toString(),
            ExternalTool.find("restic"),
            16 * BackupRig.MIB);
    fileSystem = directory.resolve("ext4");
    ExternalTool.named("mkfs.ext4").run("-q", fileSystem, "4M").expectSuccess();
  }

  @Test
  void aDeletedFileIsFoundInACopyAndABackupAfterItsSnapshotsAreGone() throws IOException {
    edit("mkdir docs");
    put("docs/Plan.txt", "first");
    snapshot("a");
    rig.ok("backup create v@a REPO");
    put("docs/Plan.txt", "the second");
    snapshot("b");
    var offsite = directory.resolve("offsite");
    rig.ok("snapshot copy v@b " + offsite);
    put("other", "unrelated");
    snapshot("c");
    edit("rm docs/Plan.txt");
    snapshot("d");
    rig.ok("snapshot copy v@c " + offsite); // which moves the hold from b to c
    rig.ok("snapshot delete v@a v@b --now --yes");

    var missing = rig.lumeo("snapshot restore v@latest --file /docs/Plan.txt --to " + directory);
    assertThat(missing.toString()).contains("lumeo snapshot history v /docs/Plan.txt");
    assertThat(versions("history v /docs/Plan.txt"))
        .containsExactly("/docs/Plan.txt 5 v@a v@a null", "/docs/Plan.txt 10 v@b v@c v@d");
    assertThat(versions("find v plan")).isEqualTo(versions("history v docs/Plan.txt"));
    assertThat(versions("find v /docs/*.TXT --only-here"))
        .containsExactly("/docs/Plan.txt 10 v@c v@c v@d");
    assertThat(versions("history REPO:v /docs/Plan.txt")).hasSize(1);
    assertThat(rig.ok("snapshot history v /docs/Plan.txt"))
        .contains(rig.repository + ":v@a", "snapshot restore v@c --file /docs/Plan.txt");
    assertThat(rig.lumeo("snapshot history v /nothing").stderr())
        .contains("no such file in 4 snapshots");
    assertThat(rig.lumeo("backup restore REPO v@latest --file /other").stderr())
        .contains("snapshot history %s:v /other".formatted(rig.repository));

    // The same options mean the same for both.
    var time = Instant.now();
    rig.ok("backup restore REPO v@%s --file /docs/Plan.txt --to %s/x/a".formatted(time, directory));
    rig.ok(
        "snapshot restore %s:v@%s --file /docs/Plan.txt --to %s/x/b"
            .formatted(offsite, time, directory));
    assertThat(directory.resolve("x/a/Plan.txt")).hasContent("first");
    assertThat(directory.resolve("x/b/Plan.txt")).hasContent("the second");

    Files.move(offsite, directory.resolve("unplugged"));
    assertThat(rig.lumeo("snapshot history v /docs/Plan.txt").expectSuccess().stderr())
        .contains("skipped " + offsite);
  }

  /// The snapshots are taken first, so that several have the same date.
  @SeededTest(seeds = 2)
  void snapshotsOfOneSecondKeepTheirOrderInAnyPlace(Random random) throws IOException {
    int count = 8;
    var expected = new ArrayList<String>();
    for (int i = 0; i < count; i++) {
      put("file", "x".repeat(i + 1));
      snapshot("s" + i);
      expected.add("/file %d v@s%d v@s%2$d null".formatted(i + 1, i));
    }
    var deleted = new StringBuilder();
    for (int i = 0; i < count - 1; i++) {
      var commands =
          List.of(
              "backup create %s REPO",
              "snapshot copy %s " + directory.resolve("one"),
              "snapshot copy %s " + directory.resolve("two"));
      int place = random.nextInt(i == 0 ? commands.size() : commands.size() + 1);
      if (place < commands.size()) {
        rig.ok(commands.get(place).formatted("v@s" + i));
        deleted.append(" v@s").append(i);
      }
    }
    for (var pool : List.of("one", "two")) { // to move the holds
      rig.ok("snapshot copy v@s%d %s".formatted(count - 1, directory.resolve(pool)));
    }
    rig.ok("snapshot delete --now --yes" + deleted);

    assertThat(versions("history v /file")).isEqualTo(expected);
  }

  @SeededTest(seeds = 1)
  void theHistoryAgreesWithAModelAndSkipsSnapshotsThatCannotDiffer(Random random)
      throws IOException {
    var expected = new ArrayList<String>();
    String first = null;
    int size = 0;
    int changes = 0;
    for (int i = 0; i < 12; i++) {
      int choice = i == 0 ? 0 : random.nextInt(5);
      if (choice <= 1 && first != null) {
        expected.add(
            "/f %d %s v@s%d %s".formatted(size, first, i - 1, choice == 1 ? "v@s" + i : null));
        first = null;
      }
      switch (choice) {
        case 0 -> {
          size = random.nextInt(1, 3);
          put("f", "x".repeat(size));
          first = "v@s" + i;
        }
        case 1 -> edit("rm f");
        case 2 -> put("other", "unrelated");
        case 3 -> rig.write(8 * BackupRig.MIB, 4096, random); // outside the file system
        default -> {}
      }
      if (choice <= 2) {
        changes++;
        rig.write(0, Files.readAllBytes(fileSystem));
      }
      rig.ok("snapshot create v@s" + i);
    }
    if (first != null) {
      expected.add("/f %d %s v@s11 null".formatted(size, first));
    }

    var history = search("history v /f");

    assertThat(describe(history)).isEqualTo(expected);
    // Each of the two threads mounts its first snapshot.
    assertThat(((Number) Objects.requireNonNull(Json.at(history, "mounted"))).intValue())
        .isBetween(changes, changes + 1);
  }

  @Test
  void aJournalIsReplayedAndALinkIsNotFollowed() throws IOException {
    edit("symlink escape /etc");
    var mounted = Files.createDirectory(directory.resolve("mounted"));
    ExternalTool.named("sh")
        .run(
            "-c",
            "mount -o loop $0 $1 && trap 'umount $1' EXIT && echo late > $1/late && sync $1/late && cp $0 $0.crashed",
            fileSystem,
            mounted)
        .expectSuccess();
    rig.write(0, Files.readAllBytes(directory.resolve("ext4.crashed")));
    rig.ok("snapshot create v@crashed");

    assertThat(versions("history v /late")).containsExactly("/late 5 v@crashed v@crashed null");
    assertThat(rig.lumeo("snapshot history v /escape/passwd").stderr())
        .contains("symbolic link", "no such file");
    assertThat(versions("find v passwd")).isEmpty();
  }

  @Test
  void aDiffShowsRenames() throws IOException {
    put("old", "content");
    snapshot("a");
    edit("ln old new");
    edit("unlink old");
    snapshot("b");

    assertThat(rig.ok("snapshot diff v@a v@b").lines()).containsExactly("R /old -> /new");
  }

  private void put(String path, String content) throws IOException {
    var file = Files.writeString(directory.resolve("content"), content);
    edit("rm " + path);
    edit("write %s %s".formatted(file, path));
  }

  private void edit(String request) {
    ExternalTool.named("debugfs")
        .with("E2FSPROGS_FAKE_TIME", String.valueOf(seconds++))
        .run("-w", "-R", request, fileSystem)
        .expectSuccess();
  }

  private void snapshot(String name) throws IOException {
    rig.write(0, Files.readAllBytes(fileSystem));
    rig.ok("snapshot create v@" + name);
  }

  private List<String> versions(String command) throws IOException {
    return describe(search(command));
  }

  private Object search(String command) throws IOException {
    var output = rig.ok("snapshot %s -o json".formatted(command));
    return Objects.requireNonNull(Json.read(output.getBytes(StandardCharsets.UTF_8)));
  }

  private static List<String> describe(Object history) {
    return ((List<?>) Objects.requireNonNull(Json.at(history, "versions")))
        .stream()
            .map(it ->
                "%s %s %s %s %s"
                    .formatted(
                        Json.at(it, "path"),
                        Json.at(it, "sizeBytes"),
                        Json.at(it, "first", "name"),
                        Json.at(it, "last", "name"),
                        Json.at(it, "deletedIn", "name")))
            .toList();
  }
}
