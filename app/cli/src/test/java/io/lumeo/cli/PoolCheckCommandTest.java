package io.lumeo.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cli.CommandLineFixture.Outcome;
import io.lumeo.cli.operations.CliCommandRegistry;
import io.lumeo.service.StopSignal;
import io.lumeo.service.config.PoolConfigFiles;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.testing.MetadataFileCorruptor;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Reader;
import java.io.StringWriter;
import java.io.Writer;
import java.lang.foreign.Arena;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the output, exit codes and effects of the check, dump, repair and restore commands.
class PoolCheckCommandTest {
  @TempDir Path directory;

  private CommandLineFixture lumeo;
  private MetadataFileCorruptor metadata;

  @BeforeEach
  void createPoolWithData() throws IOException {
    lumeo = new CommandLineFixture(directory);
    metadata = new MetadataFileCorruptor(directory.resolve("pool.meta"));
    ok("pool", "create", "--data-size", "64M");
    ok("volume", "create", "v", "1G");
    try (var volumes = ThinVolumeManager.open(PoolFiles.in(directory), null);
        var device = volumes.open("v");
        var arena = Arena.ofConfined()) {
      device.write(0, arena.allocate(3 * 65536L).fill((byte) 7));
      device.flush();
    }
  }

  private String ok(String... words) {
    var outcome = lumeo.run(words);
    assertThat(outcome.err()).isEmpty();
    assertThat(outcome.exitCode()).isZero();
    return outcome.out();
  }

  private void refusedBecauseOfTheMark() {
    var refused = lumeo.run("volume", "create", "w", "1G");
    assertThat(refused.err()).startsWith("lumeo: ").contains("needs a check").hasLineCount(1);
    assertThat(refused.exitCode()).isEqualTo(13);
  }

  private static void assertDamaged(Outcome outcome, long block) {
    assertThat(outcome.err()).isEmpty();
    assertThat(outcome.out())
        .startsWith("metadata block %d is damaged: checksum mismatch ".formatted(block))
        .contains("; its subtree was skipped\ndamaged: run 'lumeo pool repair --dry-run ")
        .hasLineCount(2);
    assertThat(outcome.exitCode()).isEqualTo(14);
  }

  @Test
  void aDamagedLeafIsFoundAndLeftAsItIs() throws Exception {
    metadata.damageFirstLeaf();
    var before = Files.readAllBytes(metadata.path());

    var leaf = metadata.firstLeaf();
    assertDamaged(lumeo.run("pool", "check"), leaf);
    assertDamaged(lumeo.run("pool", "check", "--clear-needs-check"), leaf);

    assertThat(Files.readAllBytes(metadata.path())).isEqualTo(before);
  }

  @Test
  void aMarkedPoolIsWrittenAgainOnceItIsCleared() throws Exception {
    metadata.setInSuperblock(MetadataFileCorruptor.FLAGS, 1);
    refusedBecauseOfTheMark();
    var marked = lumeo.run("pool", "check");
    assertThat(marked.out()).doesNotContain("clean:").contains("--clear-needs-check");
    assertThat(marked.exitCode()).isEqualTo(14);
    assertThat(lumeo.run("pool", "check", "--output", "json").out())
        .contains("\"needsCheck\" : true");
    refusedBecauseOfTheMark();

    assertThat(ok("pool", "check", "--clear-needs-check"))
        .startsWith("clean: 1 device, 3 data blocks");

    assertThat(ok("pool", "check", "-o", "json")).contains("\"needsCheck\" : false");
    ok("volume", "create", "w", "1G");
    assertThat(ok("pool", "check")).startsWith("clean: 2 devices, 3 data blocks");
  }

  @Test
  void theMarkOfADamagedPoolStays() throws Exception {
    metadata.setInSuperblock(MetadataFileCorruptor.FLAGS, 1);
    metadata.damageFirstLeaf();
    var before = Files.readAllBytes(metadata.path());

    assertThat(lumeo.run("pool", "check", "--clear-needs-check").exitCode()).isEqualTo(14);

    assertThat(Files.readAllBytes(metadata.path())).isEqualTo(before);
  }

  @Test
  void aBareMetadataFileIsCheckedAndDumped() throws IOException {
    var dump = ok("pool", "dump");
    var bare = Files.move(metadata.path(), directory.resolve("copy")).toString();

    assertThat(ok("pool", "check", bare)).startsWith("clean: 1 device, 3 data blocks");
    assertThat(ok("pool", "check", "--meta", bare)).startsWith("clean: ");
    assertThat(ok("pool", "dump", bare)).isEqualTo(dump);
    assertThat(lumeo.run("pool", "dump", bare, "--meta", bare).err()).contains("not both");
  }

  @Test
  void repairShowsDataLossAndPromptsFirst() throws IOException {
    assertThat(ok("pool", "repair")).isEqualTo("nothing to do: the metadata is clean\n");
    metadata.damageFirstLeaf();
    var before = Files.readAllBytes(metadata.path());

    var dry = lumeo.run("pool", "repair", "--dry-run");
    assertThat(dry.out()).containsPattern("v +0 +1073741824 +this range").contains("would repair");
    assertThat(dry.exitCode()).isEqualTo(10);
    assertThat(lumeo.run("pool", "repair", "-n", "-o", "json").out())
        .startsWith("{")
        .contains("\"volume\" : \"v\"", "\"kind\" : \"unmapped\"");
    assertThat(lumeo.run("pool", "repair").err()).contains("losses in 1 volume", "--yes");
    assertThat(lumeo.answering("n", "pool", "repair").exitCode()).isOne();
    assertThat(Files.readAllBytes(metadata.path())).isEqualTo(before);
    assertThat(directory).isDirectoryNotContaining("glob:**/pool.meta.*");

    assertThat(ok("pool", "repair", "--yes")).endsWith("pool.meta.damaged\n");
    ok("volume", "create", "w", "1G");

    metadata.damageFirstLeaf();
    assertThat(lumeo.run("pool", "repair", "--yes").exitCode()).isEqualTo(11);
    assertThat(Files.readAllBytes(directory.resolve("pool.meta.damaged"))).isEqualTo(before);
  }

  @Test
  void repairRunsOnlyIfAudited() throws IOException {
    metadata.damageFirstLeaf();
    String[] words = {"pool", "repair", "--yes", "--dir", directory.toString()};
    PoolConfigFiles.prepare(directory);
    var record = Files.createDirectory(directory.resolve("state/audit.jsonl"));
    assertThat(CommandLineFixture.run(null, words).err()).contains("cannot be audited");
    assertThat(directory).isDirectoryNotContaining("glob:**/pool.meta.*");

    Files.delete(record);
    CommandLineFixture.run(null, words);
    assertThat(record).content().contains("pool.repair", "unmapped");
  }

  @Test
  void repairToAnotherFileListsCandidatesWithoutPrompt() throws IOException {
    metadata.damage(0);
    var other = directory.resolve("other").toString();

    assertThat(ok("pool", "repair", "--into", other, "--meta-size", "1M"))
        .containsPattern("ROOT .*\n +\\d+ +yes ")
        .contains("3 data blocks in use, no known loss");

    assertThat(ok("pool", "check", other)).startsWith("clean: ");
  }

  private void zeroTheSuperblock() throws IOException {
    Files.write(metadata.path(), new byte[4096], StandardOpenOption.WRITE);
  }

  @Test
  void unverifiedRootIsNotReportedAsLossless() throws IOException {
    var catalog = PoolFiles.in(directory).catalog();
    byte[] crashed;
    try (var volumes = ThinVolumeManager.open(PoolFiles.in(directory), null);
        var device = volumes.open("v");
        var arena = Arena.ofConfined()) {
      for (long block = 3; block < 20; block++) {
        device.write(block * 65536, arena.allocate(1).fill((byte) 7));
        device.flush();
      }
      crashed = Files.readAllBytes(catalog);
    }
    zeroTheSuperblock();
    assertThat(lumeo.run("pool", "repair", "--dry-run").out())
        .contains("which the catalog saved", "no known loss")
        .doesNotContain("after a discard");
    Files.write(catalog, crashed);

    assertThat(ok("pool", "repair", "--yes"))
        .contains("only 10 of ", "after a discard", "flushed writes may be lost")
        .doesNotContain("no known loss");
  }

  @Test
  void optionsOfARepairAreNotIgnoredOnCleanMetadata() {
    for (var option : List.of("--root=5", "--meta-size=32M")) {
      var refused = lumeo.run("pool", "repair", option, "--yes");
      assertThat(refused.err()).contains("pool.meta.damaged.catalog to ");
      assertThat(refused.exitCode()).isEqualTo(2);
    }
  }

  @Test
  void aRepairablePoolIsNotFormattedByNamingItsFiles() throws IOException {
    zeroTheSuperblock();
    var data = directory.resolve("pool.data");

    var refused = lumeo.run("pool", "create", "--meta=" + metadata.path(), "--data=" + data);

    assertThat(refused.exitCode()).isEqualTo(11);
    assertThat(lumeo.run("volume", "list").err()).containsSubsequence("pool repair", "pool create");
  }

  @Test
  void adviceNamesThePoolAndTheNextStep() throws IOException {
    metadata.damageFirstLeaf();
    assertThat(lumeo.run("pool", "check").out()).contains("--dry-run --dir " + directory);
    assertThat(lumeo.run("pool", "check", metadata.path().toString()).out())
        .contains("--meta %s --data FILE'".formatted(metadata.path()));
    Files.delete(metadata.path());
    assertThat(lumeo.run("volume", "list").err()).contains("'lumeo pool restore DUMP");
    assertThat(lumeo.run("pool", "restore", directory.toString()).err()).contains("is a directory");
  }

  @Test
  void overwritingDataWithBlankStartRequiresConfirmation() throws IOException {
    var content = new byte[1 << 20];
    content[64 << 10] = 1;
    var other = Files.write(directory.resolve("other"), content);

    assertThat(lumeo.run("pool", "repair", "--into", other.toString()).err())
        .contains("will be overwritten", "--yes");
    assertThat(Files.readAllBytes(other)).isEqualTo(content);

    ok("pool", "repair", "--into", other.toString(), "--yes");
    assertThat(ok("pool", "check", other.toString())).startsWith("clean: ");
  }

  @Test
  void aRestoreNamesTheVolumesThatTheDumpLacks() throws IOException {
    var dump = ok("pool", "dump");
    var file = Files.writeString(directory.resolve("dump.xml"), dump).toString();
    ok("volume", "create", "later", "1G");

    assertThat(lumeo.run("pool", "restore", file, "--yes").exitCode()).isEqualTo(4);
    assertThat(ok("pool", "restore", file, "--force", "--yes"))
        .containsPattern("later .* the whole volume");

    assertThat(ok("pool", "dump")).isEqualTo(dump);
  }

  @Test
  void aDumpWhoseBlocksWereReusedIsRefusedEvenWithoutASuperblock() throws IOException {
    var file = Files.writeString(directory.resolve("dump.xml"), ok("pool", "dump")).toString();
    try (var volumes = ThinVolumeManager.open(PoolFiles.in(directory), null);
        var device = volumes.open("v");
        var arena = Arena.ofConfined()) {
      device.discard(0, 3 * 65536L);
      device.flush();
      device.write(1 << 20, arena.allocate(3 * 65536L).fill((byte) 8));
      device.flush();
    }
    var current = ok("pool", "dump");

    var refused = lumeo.run("pool", "restore", file, "--yes");

    assertThat(refused.exitCode()).isEqualTo(4);
    assertThat(refused.err()).contains("has changed since", "--force");
    assertThat(ok("pool", "dump")).isEqualTo(current);

    Files.write(metadata.path(), new byte[4096], StandardOpenOption.WRITE);
    assertThat(lumeo.run("pool", "restore", file, "--yes").exitCode()).isEqualTo(4);
    Files.writeString(Path.of(file), current);
    ok("pool", "restore", file, "--yes");
  }

  @Test
  void withoutMetadataTheCatalogTellsWhetherADumpIsOutdated() throws IOException {
    ok("volume", "create", "gone", "1G");
    var old = Files.writeString(directory.resolve("old.xml"), ok("pool", "dump"));
    ok("volume", "delete", "gone", "--now", "--yes");
    var current = Files.writeString(directory.resolve("current.xml"), ok("pool", "dump"));
    Files.delete(metadata.path());

    assertThat(lumeo.run("pool", "restore", old.toString(), "--yes").exitCode()).isEqualTo(4);
    ok("pool", "restore", current.toString(), "--yes");
  }

  @Test
  void doctorReportsAReplacedOrMissingOriginWithoutAServer() throws IOException {
    var origin = Files.writeString(directory.resolve("golden.img"), "a".repeat(4096));
    ok("volume", "create", "w", "1M", "--external-origin", origin.toString());

    Files.writeString(origin, "b".repeat(4096));
    var replaced = lumeo.run("doctor");
    assertThat(replaced.exitCode()).isNotZero();
    assertThat(replaced.out()).contains("golden.img", "changed");

    Files.delete(origin);
    assertThat(lumeo.run("doctor").out()).contains("golden.img");

    Files.writeString(origin, "a".repeat(4096));
    assertThat(lumeo.run("doctor").out()).doesNotContain("golden.img");
  }

  @Test
  void aDumpThatCannotBeWrittenFails() throws IOException {
    var closed = Writer.nullWriter();
    closed.close();
    var err = new StringWriter();

    var console = console(closed, err);
    var entries = CliCommandRegistry.entries(ProcessEnvironment.real(), console, StopSignal.NEVER);

    assertThat(LumeoCommand.run(console, entries, "pool", "dump", "" + metadata.path()))
        .isEqualTo(1);
    assertThat(err.toString()).contains("cannot write the output");
  }

  private static CliConsole console(Writer out, Writer err) {
    return new CliConsole(
        new BufferedReader(Reader.nullReader()),
        new PrintWriter(out),
        new PrintWriter(err),
        () -> false,
        "lumeo");
  }
}
