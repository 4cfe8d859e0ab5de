package io.lumeo.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.FileDevice;
import io.lumeo.block.StorageException;
import io.lumeo.cli.CommandLineFixture.Outcome;
import io.lumeo.common.json.Json;
import io.lumeo.state.StateDatabaseException;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.MetadataFileCorruptor;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.Reader;
import java.io.StringWriter;
import java.lang.foreign.Arena;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/// Tests the commands on an offline pool.
class CommandsTest {
  @TempDir Path directory;

  private CommandLineFixture lumeo;

  @BeforeEach
  void makeAPool() {
    lumeo = new CommandLineFixture(directory);
    assertThat(lumeo.run("pool", "create", "--data-size", "64M").exitCode()).isZero();
  }

  private Outcome ok(String... words) {
    return ends(ExitCode.OK, words);
  }

  /// Runs a dry run that must report pending changes.
  private Outcome would(String... words) {
    return ends(ExitCode.WOULD_CHANGE, words);
  }

  private Outcome ends(ExitCode code, String... words) {
    var outcome = lumeo.run(words);
    assertThat(outcome.err()).isEmpty();
    assertThat(outcome.exitCode()).as(String.join(" ", words)).isEqualTo(code.code());
    return outcome;
  }

  private void fails(int exitCode, String message, Outcome outcome) {
    assertThat(outcome.err()).startsWith("lumeo: ").contains(message);
    assertThat(outcome.err().lines()).hasSize(1);
    assertThat(outcome.exitCode()).isEqualTo(exitCode);
  }

  private Object json(String... words) throws IOException {
    var all = new java.util.ArrayList<>(List.of(words));
    all.addAll(List.of("--output", "json"));
    var text = lumeo.run(all.toArray(String[]::new)).out();
    return CommandLineFixture.content(text);
  }

  @SuppressWarnings("unchecked")
  private Map<String, Object> fields(String... words) throws IOException {
    return (Map<String, Object>) json(words);
  }

  private Map<String, String> bytesOnDisk() throws IOException {
    var checksums = new TreeMap<String, String>();
    try (var files = Files.list(directory)) {
      for (var file : files.filter(Files::isRegularFile).toList()) {
        checksums.put(file.getFileName().toString(), digest(file));
      }
    }
    return checksums;
  }

  private static String digest(Path file) throws IOException {
    try (var in = new CheckedInputStream(Files.newInputStream(file), new CRC32C())) {
      in.transferTo(OutputStream.nullOutputStream());
      return Long.toHexString(in.getChecksum().getValue());
    }
  }

  private void fill(String volume, int blocks) throws IOException {
    try (var volumes = ThinVolumeManager.open(PoolFiles.in(directory), null);
        var device = volumes.open(volume);
        var arena = Arena.ofConfined()) {
      device.write(0, arena.allocate(blocks * 65536L).fill((byte) 7));
    }
  }

  @Test
  void aVolumeLivesFromCreateToDelete() throws Exception {
    assertThat(ok("volume", "create", "v", "1G", "--tag", "a", "-O", "quota=32M").out())
        .isEqualTo("volume 'v' of 1 GiB created\n");
    fill("v", 3);
    assertThat(ok("volume", "list").out())
        .startsWith("NAME  KIND     SIZE     USED  EXCLUSIVE  ORIGIN  CREATED")
        .contains("v     volume  1 GiB  192 KiB    192 KiB  -       20");
    assertThat(ok("volume", "resize", "v", "+1G").out())
        .startsWith("volume 'v' resized to 2 GiB\nan ext4 or XFS file system on it grows");
    assertThat(ok("volume", "show", "v").out())
        .contains("size:             2 GiB (2147483648)")
        .contains("exclusive:        192 KiB (196608)")
        .contains("properties:       quota=32M");
    assertThat(ok("volume", "trim", "v").out()).endsWith("0 B reclaimed from 'v'\n");
    assertThat(ok("volume", "delete", "v", "--now", "--yes").out())
        .isEqualTo("volume 'v' deleted\n");
    assertThat(json("volume", "list")).isEqualTo(List.of());
  }

  @Test
  void aSnapshotIsTakenRolledBackToClonedAndDeleted() throws Exception {
    ok("volume", "create", "v", "1G");
    fill("v", 1);
    assertThat(ok("snapshot", "create", "v", "monday", "--tag", "daily").out())
        .isEqualTo("snapshot 'monday' taken\n");
    fill("v", 2);
    assertThat(ok("volume", "clone", "monday", "c").out())
        .isEqualTo("'c' is a clone of 'monday'\n");
    assertThat(ok("snapshot", "rollback", "v", "--to", "monday", "-y", "--no-safety").out())
        .isEqualTo("'v' rolled back to 'monday'\n");
    assertThat(Json.at(fields("volume", "show", "v"), "space", "usedBytes")).isEqualTo(65536L);
    assertThat(ok("snapshot", "list", "v").out()).contains("monday  snapshot");
    assertThat(json("snapshot", "list", "c")).isEqualTo(List.of());
    assertThat(ok("snapshot", "delete", "monday", "--now", "--yes").out())
        .isEqualTo("snapshot 'monday' deleted\n");
    assertThat(ok("pool", "check").out()).startsWith("clean: 2 devices, 1 data block");
  }

  @Test
  void rollbackKeepsPreviousContentByDefault() throws Exception {
    ok("volume", "create", "v", "1G");
    ok("snapshot", "create", "v", "monday");
    fill("v", 2);
    fails(
        2, "either", lumeo.run("snapshot", "rollback", "v@monday", "--safety", "s", "--no-safety"));

    assertThat(ok("snapshot", "rollback", "v@monday", "-y").out())
        .startsWith(
            "'v' rolled back to 'monday'; its previous content is saved in snapshot"
                + " 'v-before-restore-");
    assertThat(Json.at(fields("snapshot", "show", "v@latest"), "space", "usedBytes"))
        .isEqualTo(2 * 65536L);

    ok("volume", "delete", "v");
    assertThat(ok("volume", "list").out())
        .startsWith(
            "there are no volumes, only snapshots or copies (2); list them with: lumeo snapshot list")
        .hasLineCount(1);
  }

  @Test
  void rollingBackAVolumeInTheTrashSuggestsRestoringIt() throws Exception {
    ok("volume", "create", "v", "8M");
    ok("snapshot", "create", "v@a");
    ok("volume", "delete", "v");

    assertThat(lumeo.run("snapshot", "rollback", "v@a", "--yes").err())
        .contains("is in the trash; restore it first with 'lumeo trash restore v");
  }

  @Test
  void spaceThatOnlySnapshotsShareIsShownAndPredicted() throws Exception {
    ok("volume", "create", "v", "8M");
    fill("v", 32);
    ok("snapshot", "create", "v@a");
    ok("snapshot", "create", "v@b");
    fill("v", 16);

    assertThat(Json.at(fields("volume", "show", "v"), "space", "snapshotsBytes"))
        .isEqualTo(1L << 20);

    assertThat(ok("volume", "list").out()).containsPattern("2 MiB +1 MiB +1 MiB ");
    assertThat(would("volume", "delete", "v", "--now", "-n").out())
        .endsWith("deleting this volume would free 1 MiB\n");
    assertThat(would("snapshot", "delete", "a", "b", "-n").out())
        .endsWith("purging the 2 snapshots from the trash would free 1 MiB\n");
    fails(
        2,
        "deleting the 2 snapshots would free 1 MiB",
        lumeo.run("snapshot", "delete", "a", "b", "--now"));

    ok("snapshot", "delete", "a");
    assertThat(would("snapshot", "delete", "b", "--now", "-n").out()).endsWith("would free 0 B\n");
    assertThat(Json.at(fields("volume", "show", "v"), "space", "snapshotsBytes"))
        .isEqualTo(1L << 20);
    ok("volume", "clone", "b", "c");
    assertThat(Json.at(fields("volume", "show", "v"), "space", "snapshotsBytes")).isEqualTo(0L);
  }

  @Test
  void aDiffWithOneSnapshotComparesWithTheVolumeAndLeavesNothing() throws Exception {
    ok("volume", "create", "v", "1M");
    fill("v", 3);
    ok("snapshot", "create", "v@s");
    fill("v", 1);

    assertThat(ok("snapshot", "diff", "--blocks", "v@latest", "-o", "csv").out())
        .isEqualTo("offset,lengthBytes,kind\n0,65536,written\n");
    assertThat(ok("snapshot", "list").out()).hasLineCount(2);
    assertThat(json("trash", "list")).isEqualTo(List.of());
  }

  @Test
  void listsRangesToReadForBackup() throws Exception {
    ok("volume", "create", "v", "1M");
    ok("snapshot", "create", "v", "empty");
    fill("v", 2);
    ok("snapshot", "create", "v", "full");

    assertThat(ok("snapshot", "diff", "--blocks", "empty", "full").out())
        .isEqualTo("OFFSET   LENGTH  CHANGE\n     0  128 KiB  written\n");
    assertThat(ok("snapshot", "diff", "--blocks", "full", "empty", "--output", "csv").out())
        .isEqualTo("offset,lengthBytes,kind\n0,131072,emptied\n");
    assertThat(ok("snapshot", "diff", "--blocks", "--full", "full").out()).contains("written");
    fails(
        3,
        "v on " + directory + " is a volume, not a snapshot",
        lumeo.run("snapshot", "diff", "--blocks", "--full", "v"));
    fails(3, "is a volume, not a snapshot", lumeo.run("snapshot", "diff", "--blocks", "v", "full"));
  }

  @Test
  void snapshotsOfManyVolumesAreOfOneInstant() throws Exception {
    ok("volume", "create", "a", "1G");
    ok("volume", "create", "b", "1G");

    ok("snapshot", "create", "a", "a1", "b", "b1");
    fails(2, "'b' has no name for its snapshot", lumeo.run("snapshot", "create", "a", "a2", "b"));
    fails(11, "'b1'", lumeo.run("snapshot", "create", "a", "a2", "b", "b1"));

    assertThat((List<?>) json("snapshot", "list")).hasSize(2);
    assertThat(fields("pool", "show")).containsEntry("snapshotTime", 1L);
  }

  @Test
  void thePoolIsShownExtendedSetAndDumped() throws Exception {
    assertThat(ok("pool", "status").out())
        .matches(
            "0 131072 thin-pool 0 \\d+/4096 0/1024 - rw discard_passdown queue_if_no_space -"
                + " 1024\n");
    assertThat(ok("pool", "list").out()).contains("pool  ok       64 MiB   0 B  64 MiB    0.0");
    ok("pool", "extend", "--data", "+64M", "--metadata=32M");
    ok(
        "pool",
        "set",
        "low-water=1M",
        "discard=no-passdown",
        "error-if-no-space=true",
        "zero-new-blocks=false",
        "no-space-timeout=5",
        "commit-period=30",
        "--auto-extend-step",
        "1M",
        "--auto-extend-max",
        "1G");
    assertThat(fields("pool", "show"))
        .containsEntry("dataSizeBytes", 128L << 20)
        .containsEntry("metadataSizeBytes", 32L << 20)
        .containsEntry("lowWaterBytes", 1L << 20)
        .containsEntry("discard", "no-passdown")
        .containsEntry("errorIfNoSpace", true)
        .containsEntry("zeroNewBlocks", false)
        .containsEntry("noSpaceTimeoutSeconds", 5L)
        .containsEntry("commitPeriodSeconds", 30L)
        .containsEntry("autoExtendStepBytes", 1L << 20);
    assertThat(ok("pool", "dump").out())
        .startsWith("<superblock uuid=\"\" time=\"0\" transaction=\"0\" version=\"2\"")
        .endsWith("</superblock>\n");
  }

  @Test
  void settingsAreReportedByPropertyName() {
    assertThat(ok("pool", "set", "low-water=1M", "discard=no-passdown", "no-space-timeout=5").out())
        .isEqualTo("set discard=nopassdown low-water=1M no-space-timeout=5s\n");
    assertThat(
            would(
                    "pool",
                    "set",
                    "--auto-extend-step",
                    "1M",
                    "--auto-extend-max",
                    "1G",
                    "zero-new-blocks=true",
                    "error-if-no-space=false",
                    "-n")
                .out())
        .isEqualTo(
            "would set auto-extend=step:1M,max:1G error-if-no-space=false zero-new-blocks=true for the pool\n");
  }

  @Test
  void aLowWaterMarkAboveThePoolsSizeIsRefusedWithTheLimit(@TempDir Path empty) {
    for (var dry : new String[] {"--dry-run=false", "--dry-run"}) {
      fails(
          2,
          "a low-water mark of 65 MiB exceeds the pool size of 64 MiB",
          lumeo.run("pool", "set", "low-water=65M", dry));
    }
    ok("pool", "set", "low-water=64M");
    fails(
        2,
        "exceeds the pool size of 64 MiB",
        new CommandLineFixture(empty)
            .run("pool", "create", "--data-size", "64M", "-O", "low-water=1G"));
  }

  @Test
  void printsFullPoolPath() {
    var here = Path.of("").toAbsolutePath().relativize(directory.toAbsolutePath());

    assertThat(new CommandLineFixture(here).run("pool", "show", "-o", "json").out())
        .contains("\"metadata\" : \"" + directory.resolve("pool.meta") + "\"")
        .contains("\"data\" : \"" + directory.resolve("pool.data") + "\"");
  }

  @Test
  void permissionErrorNamesFileOwner() throws Exception {
    var file = directory.resolve("pool.meta");
    for (var denial :
        List.of(
            new AccessDeniedException(file.toString()),
            new StateDatabaseException("no permission", new AccessDeniedException(file.toString())),
            StorageException.Denied.forPath(file))) {
      var text = new StringWriter();
      var out = new PrintWriter(text);
      var console =
          new CliConsole(new BufferedReader(Reader.nullReader()), out, out, () -> false, "lumeo");
      int exitCode = new LumeoCommand(console).fail(denial);
      fails(
          8,
          "pool.meta: it belongs to " + Files.getOwner(file).getName(),
          new Outcome(exitCode, "", text.toString()));
    }
  }

  @Test
  void metadataBeyondFormatLimitIsRejected() {
    fails(4, "the format limit is 15.8", lumeo.run("pool", "extend", "--meta-size", "20G", "-n"));
    assertThat(would("pool", "extend", "--meta-size", "32M", "-n").out())
        .isEqualTo("would extend the pool's metadata to 32 MiB\n");
  }

  @Test
  void deleteMovesToTrashAndPrintsNextSteps() throws IOException {
    ok("volume", "create", "v", "1G");
    fill("v", 2);
    var hints = ok("volume", "rm", "v").out().lines().toList();
    assertThat(hints.getFirst())
        .matches("volume 'v' moved to the trash until [-0-9]{10} [:0-9]{5} \\S+");
    assertThat(json("volume", "list")).isEqualTo(List.of());
    assertThat(ok("trash", "list").out())
        .containsPattern("\nv +volume +1 GiB +128 KiB +128 KiB +-");
    fails(3, "in the trash; restore it first", lumeo.run("volume", "show", "v"));
    ok("volume", "create", "v", "1M");
    fails(11, "rename the existing one first", pasted(hints.get(1), null));
    ok("volume", "rename", "v", "other");
    assertThat(pasted(hints.get(1), null).out()).isEqualTo("'v' restored\n");

    ok("volume", "delete", "v");
    fails(2, "use --yes", pasted(hints.get(2), null));
    assertThat(pasted(hints.get(2), "y").out()).isEqualTo("'v' purged\n");
    assertThat(fields("pool", "show")).containsEntry("dataUsedBytes", 0L);
  }

  private static Outcome pasted(String hint, @Nullable String answer) {
    return CommandLineFixture.run(answer, hint.replaceFirst(".*: +lumeo ", "").split(" ", -1));
  }

  @Test
  void purgingAllTrashPromptsOnce() throws IOException {
    assertThat(ok("trash", "purge", "--all").out()).startsWith("nothing to do");
    ok("volume", "create", "v", "1G");
    assertThat(ok("snapshot", "create", "v").out()).matches("snapshot 'v-\\d{8}T\\d{6}Z' taken\n");
    ok("snapshot", "create", "v@s");
    ok("snapshot", "rm", "v@s");
    ok("volume", "delete", "v");
    var purged = lumeo.answering("y", "trash", "purge", "--all");
    assertThat(purged.err()).containsOnlyOnce("Continue?");
    assertThat(json("trash", "list")).isEqualTo(List.of());
    assertThat((List<?>) json("snapshot", "list")).hasSize(1);
  }

  @Test
  void negativeSizeAfterDoubleDashShrinksVolume() {
    ok("volume", "create", "v", "2G");
    String[] words = {
      "volume", "resize", "v", "--dir", directory.toString(), "--yes", "--", "-512M"
    };
    assertThat(CommandLineFixture.run(null, words).out())
        .isEqualTo("volume 'v' resized to 1.5 GiB\n");
  }

  @Test
  void helpHasNoConsecutiveBlankLines() {
    for (var words : List.of("--help", "pool --help", "pool set --help", "volume clone --help")) {
      assertThat(CommandLineFixture.run(null, words.split(" ")).out())
          .as(words)
          .doesNotContain("\n\n\n");
    }
  }

  @Test
  void theKernelsMessagesAreTaken() {
    ok("pool", "message", "create_thin", "0");
    ok("pool", "message", "create_snap 1 0");
    ok("pool", "message", "set_transaction_id", "0", "7");
    ok("pool", "message", "reserve_metadata_snap");
    assertThat(ok("pool", "status").out()).contains("thin-pool 7 ").doesNotContain(" - rw");
    ok("pool", "message", "release_metadata_snap");
    assertThat(ok("volume", "list").out()).contains("thin-0").contains("thin-1");
    fails(2, "use --yes", lumeo.run("pool", "message", "delete", "1"));
    ok("pool", "message", "delete", "1", "--yes");
    assertThat(lumeo.run("pool", "message", "set_transaction_id", "0", "8").exitCode()).isNotZero();
  }

  @Test
  void yamlHasTheFieldsOfJson() {
    ok("volume", "create", "v", "1G");

    assertThat(ok("volume", "show", "v", "-o", "yaml").out())
        .startsWith(
            "apiVersion: lumeo/v1\nname: v\nkind: volume\naddress: v\nsizeBytes: 1073741824\n");
  }

  @Test
  void dryRunPrintsPlanAndChangesNothing() throws Exception {
    ok("volume", "create", "v", "1G");
    ok("snapshot", "create", "v", "s");
    var before = bytesOnDisk();

    assertThat(would("volume", "create", "w", "2G", "--dry-run").out())
        .isEqualTo("would create volume 'w' of 2 GiB\n");
    assertThat(would("volume", "delete", "v", "-n").out())
        .isEqualTo(
            "would move 'v' to the trash\npurging this volume from the trash would free 0 B\n");
    assertThat(would("volume", "resize", "v", "1M", "-n").out())
        .isEqualTo("would shrink 'v' to 1 MiB\n");
    assertThat(would("volume", "trim", "v", "-n").out()).startsWith("would deallocate");
    assertThat(would("snapshot", "create", "v", "t", "-n").out()).contains("would take");
    assertThat(would("snapshot", "rollback", "v", "--to", "s", "-n", "--no-safety").out())
        .contains("would roll 'v'");
    assertThat(would("snapshot", "delete", "s", "-n").out()).contains("would move 's'");
    assertThat(would("volume", "clone", "s", "c", "-n").out())
        .isEqualTo("would clone 's' as 'c'\n");
    assertThat(would("pool", "extend", "--data-size", "+1G", "-n").out()).contains("would extend");
    assertThat(would("pool", "set", "low-water=1M", "-n").out()).contains("would set");
    assertThat(would("pool", "message", "create_thin 9", "-n").out()).contains("would send");
    assertThat(fields("volume", "create", "w", "2G", "--dry-run"))
        .containsEntry("change", "create-volume")
        .containsEntry("dryRun", true);
    assertThat(would("volume", "create", "w", "2G", "-n", "-o", "wide").out())
        .contains("steps:", "undone by: lumeo volume delete w --now --yes");
    fails(11, "'v'", lumeo.run("volume", "create", "v", "1G", "--dry-run"));

    assertThat(bytesOnDisk()).isEqualTo(before);
  }

  @Test
  void aRollbackToASnapshotOfSomethingElseIsRefusedEvenWhenDry() {
    ok("volume", "create", "v", "1G");
    ok("volume", "create", "w", "1G");
    ok("snapshot", "create", "w", "s");

    for (var how : List.of("--yes", "--dry-run")) {
      fails(
          4,
          "'s' is not a snapshot of 'v'",
          lumeo.run("snapshot", "rollback", "v", "--to", "s", how));
    }
  }

  @Test
  void aReadOnlyPoolIsNotWrittenUntilItIsSetOtherwise() throws Exception {
    ok("volume", "create", "v", "1G");
    assertThat(ok("pool", "set", "read-only=true").out()).isEqualTo("set read-only=true\n");

    assertThat(fields("pool", "show")).containsEntry("readOnly", true);
    var before = bytesOnDisk();
    fails(13, "read-only", lumeo.run("volume", "create", "w", "1G"));
    fails(13, "read-only", lumeo.run("pool", "set", "low-water=1M"));
    assertThat(ok("volume", "list").out()).contains("v ");
    assertThat(bytesOnDisk()).isEqualTo(before);

    ok("pool", "set", "read-only=false");
    ok("volume", "create", "w", "1G");
  }

  @Test
  void aPoolCanBeReadOnlyFromTheBeginning(@TempDir Path empty) {
    var other = new CommandLineFixture(empty);
    assertThat(other.run("pool", "create", "--data-size", "64M", "--read-only").exitCode())
        .isZero();
    fails(13, "read-only", other.run("volume", "create", "v", "1G"));
  }

  @Test
  void poolIsNotCreatedOverOtherContent(@TempDir Path scratch) throws IOException {
    var content = new byte[16 << 20];
    content[1024] = 1; // the version
    content[1029] = 1; // the last page
    System.arraycopy("SWAPSPACE2".getBytes(StandardCharsets.US_ASCII), 0, content, 4086, 10);
    var used = Files.write(scratch.resolve("used"), content);
    var metadata = scratch.resolve("meta");

    var result =
        new CommandLineFixture(scratch)
            .run("pool", "create", "--meta", metadata.toString(), "--data", used.toString());

    fails(11, "contains swap", result);
    assertThat(used).hasBinaryContent(content);
    assertThat(metadata).doesNotExist();
  }

  @Test
  void poolCreationDryRunDetectsConflicts(@TempDir Path scratch) throws Exception {
    var empty = new CommandLineFixture(scratch.resolve("new"));
    assertThat(empty.run("pool", "create", "--data-size", "64M", "-n").out())
        .isEqualTo(
            "would create a pool of 64 MiB in blocks of 64 KiB in %1$s/new: 16 MiB of metadata in %1$s/new/pool.meta (new), data in %1$s/new/pool.data (new)%n"
                .formatted(scratch));
    assertThat(scratch).isEmptyDirectory();

    fails(11, "already", lumeo.run("pool", "create", "-n"));
    fails(2, "is smaller than one block", empty.run("pool", "create", "--data-size", "1K", "-n"));
    fails(
        2,
        "exceeds the auto-extend maximum of 1 MiB",
        empty.run(
            "pool",
            "create",
            "--data-size",
            "1G",
            "--auto-extend-step",
            "1M",
            "--auto-extend-max",
            "1M",
            "-n"));
    Files.writeString(scratch.resolve("file"), "");
    fails(
        2,
        "is not a directory",
        new CommandLineFixture(scratch.resolve("file/pool")).run("pool", "create", "-n"));

    String[] where = {
      "--meta", scratch.resolve("m").toString(), "--data", scratch.resolve("d").toString()
    };
    Files.write(scratch.resolve("m"), new byte[16 << 20]);
    assertThat(at(where, "pool", "create", "--data-size", "64M", "-n").out())
        .contains(scratch.resolve("m") + " (existing)", scratch.resolve("d") + " (new)");
    try (var held = FileDevice.open(scratch.resolve("m"), FileDevice.AccessMode.READ_WRITE)) {
      held.lockExclusively();
      fails(7, "in use", at(where, "pool", "create", "--data-size", "64M", "-n"));
    }
    Files.write(scratch.resolve("m"), "foreign".repeat(10_000).getBytes(StandardCharsets.UTF_8));
    fails(11, "is not empty", at(where, "pool", "create", "--data-size", "64M", "-n"));
    assertThat(scratch.resolve("d")).doesNotExist();
  }

  @Test
  void whatDestroysAsks() {
    ok("volume", "create", "v", "1G");

    fails(2, "use --yes", lumeo.run("volume", "delete", "v", "--now"));
    fails(2, "use --yes", lumeo.run("volume", "delete", "v", "--keep-for", "0s"));
    fails(2, "use --yes", lumeo.run("volume", "resize", "v", "1M"));

    var declined = lumeo.answering("n", "volume", "delete", "v", "--now");
    assertThat(declined.exitCode()).isEqualTo(1);
    assertThat(declined.err())
        .contains("pool/v will be permanently deleted. Continue? [y/N]")
        .contains("nothing was changed");
    assertThat(ok("volume", "list").out()).contains("v ");

    assertThat(lumeo.answering("yes", "volume", "delete", "v", "--now").exitCode()).isZero();
  }

  @Test
  void growAndExtendNeverShrink() {
    ok("volume", "create", "v", "2G");
    for (var verb : List.of("grow", "extend")) {
      fails(2, "cannot shrink", lumeo.run("volume", verb, "v", "1G", "--yes"));
    }
    assertThat(ok("volume", "grow", "v", "+1G").out()).contains("3 GiB");
  }

  @Test
  void aSnapshotOfAnotherSystemIsNotTakenForItsNamesake() {
    ok("volume", "create", "v", "1G");
    ok("snapshot", "create", "v", "s");

    fails(2, "different systems", lumeo.run("snapshot", "rollback", "v", "--to", "b:v@s", "-y"));
    fails(2, "different systems", lumeo.run("snapshot", "diff", "--blocks", "s", "b:s"));
  }

  @Test
  void volumesAndSnapshotsAreNotTakenForEachOther() {
    ok("volume", "create", "v", "1G");
    ok("snapshot", "create", "v", "s");

    fails(
        3,
        "s on " + directory + " is a snapshot, not a volume",
        lumeo.run("volume", "delete", "s", "-y"));
    fails(
        3,
        "v on " + directory + " is a volume, not a snapshot",
        lumeo.run("snapshot", "delete", "v", "-y"));
    fails(
        3,
        "v on " + directory + " is a volume",
        lumeo.run("snapshot", "rollback", "v", "--to", "v", "-y"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '^',
      textBlock =
          """
          volume create v 10X           | 2 | lumeo: SIZE: '10X' has the unknown unit 'X'
          volume create v 10XB          | 2 | unknown unit
          volume create v 0             | 2 | 0 bytes
          volume create v 65537         | 2 | 65537 bytes
          volume create v 20            | 2 | '20' has no unit and would be read as bytes; write 20M or 20G
          volume create v -- -5         | 2 | is not a size
          volume create                 | 2 | Missing required parameter: 'NAME'
          volume create a/b 1G          | 3 | pool a does not exist
          volume create .. 1G           | 2 | invalid volume name '..'
          volume create é 1G            | 2 | invalid volume name
          volume create thin-5 1G       | 2 | are reserved for devices created outside Lumeo
          volume create v 1G --tag a,b  | 2 | invalid tag
          volume create v 1G more        | 2 | lumeo: unexpected argument 'more'; see 'lumeo volume create --help'
          volume create v 1G --frob     | 2 | unknown option '--frob'; see 'lumeo volume create --help'
          volume create v 1G --sise=1G  | 2 | unknown option '--sise' (did you mean '--size'?)
          volume list --output xml      | 2 | lumeo: --output: 'xml' is not one of table, wide, json, yaml, csv; see
          volume resize none 1G         | 3 | none does not exist on /
          volume resize none -1G        | 2 | '-1G' was read as an option; to pass it as a value, end the command with '-- -1G'
          volume show none              | 3 | none does not exist on /
          snapshot create none s        | 3 | none does not exist on /
          snapshot create v@a w         | 2 | 'w' has no name for its snapshot; write VOLUME@NAME for each
          snapshot create v@a b:w@a     | 2 | name different systems
          volume show @a                | 2 | is not an address
          trash purge                   | 2 | specify either a name or --all
          trash restore v               | 3 | v is not in the trash
          snapshot create               | 2 | Missing required parameter: 'VOLUME@NAME'
          snapshot list none            | 3 | none does not exist on /
          snapshot rename none s        | 3 | none does not exist on /
          volume rename none v          | 3 | none does not exist on /
          volume clone none c           | 3 | none does not exist on /
          snapshot rollback none        | 3 | snapshot none does not exist
          snapshot rollback none --to s | 3 | volume none does not exist
          pool create --block-size 65K  | 2 | 64 KiB to 1 GiB in steps of 64 KiB
          pool set read-only=perhaps    | 2 | perhaps
          volume list --catalog names | 2 | --meta and --data must be specified together
          volum list                    | 2 | unknown command 'volum' (did you mean 'volume'?)
          vol list                      | 2 | unknown command 'vol' (did you mean 'volume'?)
          send                      | 2 | 'lumeo snapshot copy' copies a snapshot elsewhere
          rm nothing --yes          | 3 | volume nothing does not exist
          pool lst                      | 2 | unknown command 'lst' (did you mean 'list'?)
          restore v                     | 2 | 'lumeo trash restore' undoes a deletion
          pond --help                   | 2 | unknown command 'pond'; see 'lumeo --help'
          help pool lst                 | 2 | unknown command 'lst' (did you mean 'list'?)
          pond                          | 2 | unknown command 'pond'; see 'lumeo --help'
          --dir here volume list        | 2 | unknown option '--dir'; put a command's options after the command; see 'lumeo --help'
          pool delete                   | 2 | unknown command 'delete'; see
          pool extend                   | 2 | nothing to extend
          pool extend --data-size 1M    | 2 | cannot shrink
          pool set                      | 2 | nothing to set
          pool set discard=all        | 2 | expected one of
          pool set --auto-extend-max 1M | 2 | exceeds the auto-extend maximum
          pool set --auto-extend-step 1M --auto-extend-max 63M | 2 | exceeds the auto-extend maximum of 63 MiB
          pool set --auto-extend-step 1M --auto-extend-max 63M -n | 2 | exceeds the auto-extend maximum
          pool message frobnicate       | 2 | frobnicate
          pool message create_thin 16777216 | 2 | 16777216
          pool create --data-size 64M   | 11 | already
          pool list --output xml        | 2 | xml
          volume umount /mnt/nowhere    | 3 | '/mnt/nowhere' is not mounted
          """)
  void anErrorIsOneLineAndAnExitCode(String words, int exitCode, String message)
      throws IOException {
    var before = bytesOnDisk();

    fails(exitCode, message, lumeo.run(words.split(" ")));

    assertThat(bytesOnDisk()).isEqualTo(before);
  }

  @Test
  void everyFormOfHelpRequestPrintsHelp() {
    var help = bare("volume", "create", "--help");
    assertThat(help.out()).startsWith("Usage: lumeo volume create ");
    assertThat(bare("help", "volume", "create")).isEqualTo(help);
    assertThat(bare("help")).isEqualTo(bare("--help"));
    assertThat(bare("help", "snap", "create")).isEqualTo(bare("snapshot", "create", "--help"));

    for (var group : List.of(new String[] {}, new String[] {"volume"})) {
      var asked = bare(group);
      assertThat(asked.exitCode()).isEqualTo(2);
      assertThat(asked.err()).startsWith("Usage: lumeo ").contains("ommands:\n  ");
    }
  }

  private static CommandLineFixture.Outcome bare(String... words) {
    return CommandLineFixture.run(null, words);
  }

  @Test
  void renameChangesOnlyTheName() {
    ok("volume", "create", "v", "1G");
    ok("snapshot", "create", "v", "s");

    would("volume", "rename", "v", "w", "-n");
    assertThat(ok("volume", "rename", "v", "w").out()).isEqualTo("volume 'v' renamed to 'w'\n");
    ok("snapshot", "rename", "s", "t");

    assertThat(ok("snapshot", "list", "w").out()).contains("t  ");
    fails(11, "'t' already", lumeo.run("volume", "rename", "w", "t"));
    fails(3, "t on " + directory + " is a snapshot", lumeo.run("volume", "rename", "t", "u"));
    fails(2, "invalid volume name", lumeo.run("volume", "rename", "w", "a/b"));
  }

  @Test
  void aNameHas127CharactersAtMost() {
    ok("volume", "create", "n".repeat(127), "1G");
    fails(2, "invalid volume name", lumeo.run("volume", "create", "n".repeat(128), "1G"));
  }

  @Test
  void missingPoolIsReported(@TempDir Path empty) {
    fails(3, "no pool found in " + empty, new CommandLineFixture(empty).run("volume", "list"));
    assertThat(empty).isEmptyDirectory();
  }

  @Test
  void aNewPoolNamesItsDirectoryInTheCommandThatServesIt(@TempDir Path other) {
    assertThat(new CommandLineFixture(other).run("pool", "create", "--data-size", "64M").out())
        .contains("serve it with 'lumeo up %s' or".formatted(other));
  }

  @Test
  void twoFilesAreAPoolToo(@TempDir Path other) {
    String[] where = {
      "--meta", other.resolve("m").toString(), "--data", other.resolve("d").toString()
    };

    assertThat(at(where, "pool", "create", "--data-size", "64M", "--block-size", "1M").out())
        .contains("serve it with 'lumeo up --meta ");
    assertThat(at(where, "volume", "create", "v", "1G").exitCode()).isZero();
    assertThat(at(where, "volume", "list").out()).contains("v     volume");
    fails(
        2,
        "--meta and --data must be specified together",
        CommandLineFixture.run(null, new String[] {"volume", "list", "--meta", "m"}));
  }

  @Test
  void namesAreNotKeptWhereTheyAreForgotten(@TempDir Path other) {
    String[] devices = {"--meta", "/dev/no-such-meta", "--data", "/dev/no-such-data"};
    fails(2, "specify --catalog FILE", at(devices, "volume", "list"));
    fails(
        3,
        "no such file",
        at(devices, "volume", "list", "--catalog", other.resolve("names").toString()));
  }

  @Test
  void deleteMessagePromptsRegardlessOfQuoting() {
    ok("pool", "message", "create_thin 77");
    assertThat(lumeo.run("pool", "message", "delete 77").exitCode()).isNotZero();
    ok("volume", "show", "thin-77");
    ok("pool", "message", "delete 77", "--yes");
  }

  private static Outcome at(String[] where, String... words) {
    var all = new java.util.ArrayList<>(List.of(words));
    all.addAll(List.of(where));
    return CommandLineFixture.run(null, all.toArray(String[]::new));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "pool", "volume", "snapshot", "volume clone", "completion", "pool create"})
  void everyLevelHasHelp(String command) {
    var words = (command + " --help").strip().split(" ");

    var outcome = CommandLineFixture.run(null, words);

    assertThat(outcome.exitCode()).isZero();
    assertThat(outcome.out()).startsWith("Usage: " + ("lumeo " + command).strip());
  }

  @Test
  void helpListsEveryExitCode() {
    var help = CommandLineFixture.run(null, new String[] {"help", "exit-codes"}).out();

    for (var code : ExitCode.values()) {
      assertThat(help)
          .containsPattern("(?m)^ +%d +%s$".formatted(code.code(), Pattern.quote(code.meaning())));
    }
  }

  @Test
  void theVersionIsTheBuilds() {
    assertThat(CommandLineFixture.run(null, new String[] {"--version"}).out())
        .matches("lumeo \\d+\\.\\d+\\.\\d+(-SNAPSHOT)?\n");
  }

  @Test
  void tagsAndQuotaCanBeSetLater() {
    ok("volume", "create", "v", "1G", "--tag", "a");
    assertThat(ok("volume", "set", "v", "quota=5M").out()).isEqualTo("volume 'v' has quota=5M\n");
    assertThat(ok("volume", "set", "v", "--tag", "b", "--tag", "c", "quota=0").out())
        .isEqualTo("volume 'v' has quota=none and the tags b, c\n");
    assertThat(ok("volume", "set", "v", "--tag", "").out()).isEqualTo("volume 'v' has no tags\n");
    fails(2, "specify PROPERTY=VALUE", lumeo.run("volume", "set", "v"));
    fails(3, "none does not exist on " + directory, lumeo.run("volume", "set", "none", "quota=1M"));
  }

  @Test
  void ioLimitsAreChangedOneAtATimeAndKeptWithNewTags() {
    ok("volume", "create", "v", "1M");
    ok("volume", "set", "v", "max-iops=500", "max-bandwidth=50M");
    assertThat(ok("volume", "set", "v", "max-iops=100").out())
        .isEqualTo("volume 'v' has max-iops=100\n");
    assertThat(lumeo.run("volume", "set", "v", "--remove-tag", "lumeo.max-iops=100").err())
        .contains("are not tags");
    assertThat(lumeo.run("volume", "set", "v", "--tag", "lumeo.grant-user=nobody").err())
        .contains("are not tags");
    assertThat(lumeo.run("volume", "create", "w", "1M", "--tag", "lumeo.grant-user=nobody").err())
        .contains("are not tags");
    ok("volume", "set", "v", "max-iops=0", "--tag", "prod");
    assertThat(ok("volume", "show", "v").out())
        .containsPattern("tags: +prod\n")
        .containsPattern("properties: +max-bandwidth=50M\n");
    assertThat(ok("volume", "set", "v", "max-bandwidth=0").out())
        .isEqualTo("volume 'v' has max-bandwidth=none\n");
    fails(2, "from 256K", lumeo.run("volume", "set", "v", "max-bandwidth=1K"));
    ok("snapshot", "create", "v", "s");
    assertThat(lumeo.run("volume", "set", "v@s", "max-iops=100").err())
        .contains("which is a snapshot");
  }

  @Test
  void completionKnowsEveryCommand() {
    var script = CommandLineFixture.run(null, new String[] {"completion"}).out();

    assertThat(script).startsWith("#!/usr/bin/env bash").contains("umount", "rollback", "--yes");
  }

  @Test
  void alreadyAppliedChangeIsNoOp() {
    ok("volume", "create", "v", "1G");
    ok("pool", "set", "low-water=1M", "discard=ignore");
    for (var line :
        List.of(
            "volume resize v 1G",
            "pool extend --data-size 64M",
            "pool set low-water=1M discard=ignore --auto-extend-step 0")) {
      assertThat(ok(line.split(" ", -1)).out()).startsWith("nothing to do: ");
      assertThat(ok((line + " --dry-run").split(" ", -1)).out()).startsWith("nothing to do: ");
    }
    would("pool", "set", "low-water=1M", "discard=passdown", "-n");
  }

  @Test
  void snapshotsAreListedFromOldToNew() {
    ok("volume", "create", "v", "1G");
    var names = List.of("s9", "s10", "monday", "friday");
    names.forEach(name -> ok("snapshot", "create", "v", name));

    assertThat(ok("snapshot", "list").out()).containsSubsequence(names);
  }

  @Test
  void wideTablesHaveMoreColumns() {
    ok("volume", "create", "v", "1G", "-O", "quota=5M");
    assertThat(ok("volume", "list").out()).doesNotContain("PROPERTIES", "UUID");
    assertThat(ok("volume", "list", "--output", "wide").out())
        .containsPattern("NAME .* PROPERTIES +BACKED UP +EXTERNAL ORIGIN +UUID")
        .containsPattern("v .* quota=5M +- +- +[0-9a-f-]{36}");
  }

  @Test
  void csvHasARowForEachItemAndAColumnForEachField() throws IOException {
    assertThat(ok("volume", "list", "-o", "csv").out()).isEmpty();
    ok("volume", "create", "v", "1G", "--tag", "a", "--tag", "b");
    var lines = ok("volume", "list", "-o", "csv").out().lines().toList();
    var volume = (Map<?, ?>) ((List<?>) json("volume", "list")).getFirst();
    assertThat(lines.getFirst().replaceAll("(,space\\.\\w+)+", ",space").split(",", -1))
        .containsExactly(volume.keySet().toArray(String[]::new));
    assertThat(lines.get(1)).startsWith("v,volume,").contains(",1073741824,", ",\"a,b,");
    assertThat(lines).hasSize(2);
  }

  /// Uses a third-party parser.
  @Test
  void yamlOutputMatchesJson() throws IOException {
    ok("volume", "create", "v", "1G", "--tag", "no");
    ok("snapshot", "create", "v", "s");
    for (var command :
        List.of(
            "pool list",
            "pool show",
            "pool status",
            "volume list",
            "volume show v",
            "snapshot list",
            "snapshot show s")) {
      var words = command.split(" ", -1);
      var yaml = ok((command + " --output yaml").split(" ", -1)).out();
      var counted = "countedAt=[^,]*";
      var read = new Load(LoadSettings.builder().build()).loadFromString(yaml);
      assertThat(
              CommandLineFixture.content(Json.writeString(read)).toString().replaceAll(counted, ""))
          .as(command)
          .isEqualTo(json(words).toString().replaceAll(counted, ""));
    }
  }

  @Test
  void bashCompletesWithIt() throws IOException {
    var script =
        Files.writeString(
            directory.resolve("completion"),
            CommandLineFixture.run(null, new String[] {"completion"}).out());
    assertThat(completed(script, "lumeo vol")).containsExactly("volume");
    assertThat(completed(script, "lumeo snapshot ro")).containsExactly("rollback");
    assertThat(completed(script, "lumeo volume delete --y")).containsExactly("--yes");
    assertThat(completed(script, "lumeo pool set low")).containsExactly("low-water=");
    assertThat(completed(script, "lumeo pool set discard="))
        .containsExactly("passdown", "nopassdown", "ignore");
    assertThat(completed(script, "lumeo volume set photos thick=t")).containsExactly("true");
  }

  /// Returns the completions that bash offers for the line.
  private static List<String> completed(Path script, String line) {
    var press =
        """
        source "$1"
        COMP_LINE=$2 COMP_POINT=${#2} COMP_WORDS=(${2//=/ = }) COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
        "$(complete -p lumeo | sed 's/.*-F \\([^ ]*\\) .*/\\1/')" lumeo "${COMP_WORDS[-1]}"
        printf '%s\n' "${COMPREPLY[@]}"
        """;
    var reply =
        ExternalTool.named("bash").run("-c", press, "bash", script, line).expectSuccess().stdout();
    return reply.lines().map(String::strip).toList();
  }

  @Test
  void theTicksOfTheSnapshotClockAreShownAndTheLastIsTheLast() throws IOException {
    ok("volume", "create", "v", "1G");
    ok("snapshot", "create", "v", "first");
    assertThat(ok("pool", "show").out()).containsPattern("snapshot ticks left: +16777214\n");
    new MetadataFileCorruptor(directory.resolve("pool.meta"))
        .setInSuperblock(MetadataFileCorruptor.SNAPSHOT_TIME, (1 << 24) - 2);

    ok("snapshot", "create", "v", "last");

    assertThat(ok("pool", "show").out()).containsPattern("snapshot ticks left: +0\n");
    fails(4, "snapshot clock is exhausted", lumeo.run("snapshot", "create", "v", "more"));
    assertThat(ok("snapshot", "list").out()).doesNotContain("more");
  }

  @Test
  void onlyDebugShowsWhereInTheProgram() {
    assertThat(lumeo.run("volume", "show", "none").err()).doesNotContain("at io.lumeo");
    assertThat(lumeo.run("volume", "show", "none", "--debug").err()).contains("at io.lumeo");
  }
}
