package io.lumeo.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import io.lumeo.service.client.DirectoryPoolStorageSystem;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool.AutoExtendRule;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Change.FileSystemResize;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.property.AutoExtend;
import io.lumeo.storage.property.DiscardPolicy;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs the commands that a plan prints for a native pool, including the rollback commands, and
/// verifies that their effects match the plan.
class PoolPlanCommandsTest {
  private static final long MIB = 1 << 20;

  @TempDir Path directory;

  private StorageSystem system;

  @BeforeEach
  void make() throws IOException {
    var format =
        new ThinVolumeManager.FormatOptions(64 << 10, 64 * MIB, 4 * MIB, PoolOptions.DEFAULT);
    try (var volumes = ThinVolumeManager.create(PoolFiles.in(directory), format)) {
      volumes.createVolume("v", MIB, Set.of(), null, null);
      volumes.createSnapshot("s", "v", Set.of(VolumeTags.MANAGED));
    }
    system =
        new DirectoryPoolStorageSystem(
            "pool", directory, directory.resolve("state"), InstantSource.system(), new Random(1));
  }

  private static SortedSet<String> tags(String... tags) {
    return new TreeSet<>(List.of(tags));
  }

  private String pool() throws StorageException {
    return system.inventory().pools().getFirst().uuid();
  }

  private String uuid(String name) throws StorageException {
    return system.inventory().volume("pool/" + name).orElseThrow().uuid();
  }

  private boolean has(String name) throws StorageException {
    return system.inventory().volume("pool/" + name).isPresent();
  }

  private Plan plan(Change change) throws StorageException {
    var plan = system.plan(change);
    assertThat(plan.steps()).isNotEmpty();
    return plan;
  }

  private void type(Plan plan) {
    plan.steps().forEach(step -> type(step.arguments()));
  }

  private void typeUndo(Plan plan) {
    plan.steps().reversed().forEach(step -> type(step.undo()));
  }

  private static void type(List<String> words) {
    assertThat(words).startsWith("lumeo");
    var arguments = words.subList(1, words.size()).toArray(String[]::new);
    var outcome = CommandLineFixture.run(null, arguments);
    assertThat(outcome.exitCode()).as(outcome.err()).isZero();
  }

  @Test
  void commandCreatesAndUndoDeletes() throws Exception {
    var changes =
        List.of(
            new Change.CreateVolume(pool(), "new", 3 * MIB, tags("b", "lumeo.policy=p")),
            new Change.CreateSnapshot(uuid("v"), "new", null, true, true, tags("b")),
            new Change.CreateClone(uuid("s"), "new", true, tags()));
    for (var change : changes) {
      var plan = plan(change);
      type(plan);
      var made = system.inventory().volume("pool/new").orElseThrow();
      assertThat(made.tags()).contains(VolumeTags.MANAGED);
      typeUndo(plan);
      assertThat(has("new")).isFalse();
    }
  }

  @Test
  void commandPerformsExtension() throws Exception {
    var changes =
        List.of(
            new Change.ExtendVolume(uuid("v"), 2 * MIB, FileSystemResize.LEAVE),
            new Change.ExtendPoolData(pool(), 80 * MIB),
            new Change.ExtendPoolMetadata(pool(), 8 * MIB));
    for (var change : changes) {
      type(plan(change));
      assertThat(system.plan(change).isEmpty()).as(change.toString()).isTrue();
    }
  }

  @Test
  void commandAppliesSettingAndUndoRevertsIt() throws Exception {
    var changes =
        List.of(
            Change.SetProperties.of(pool(), PropertyTable.DISCARD, DiscardPolicy.NOPASSDOWN),
            Change.SetProperties.of(
                pool(),
                PropertyTable.AUTO_EXTEND,
                AutoExtend.of(new AutoExtendRule(75, 25, true, 128 * MIB))));
    for (var change : changes) {
      var plan = plan(change);
      type(plan);
      assertThat(system.plan(change).isEmpty()).as(change.toString()).isTrue();
      typeUndo(plan);
      assertThat(plan(change).steps()).isEqualTo(plan.steps());
    }
  }

  @Test
  void commandsRollBackVolumeAndConsumeSnapshot() throws Exception {
    type(plan(new Change.RollBack(uuid("v"), uuid("s"), false, "before")));
    assertThat(has("s")).isFalse();
    assertThat(has("before")).isTrue();
  }

  @Test
  void commandReclaimsZeroBlocks() throws Exception {
    type(plan(new Change.Trim(uuid("v"))));
    assertThat(used(system.inventory())).isZero();
  }

  private static long used(Inventory inventory) {
    return inventory.pools().getFirst().data().usedBytes();
  }

  @Test
  void eachStepShowsItsCommandAndItsUndo() throws Exception {
    assertCommands(
        new Change.CreateVolume(pool(), "n", 512, tags("lumeo.policy=p", "b")),
        "volume create n 512 --tag b --tag lumeo.policy=p",
        "volume delete n --now --yes");
    assertCommands(
        new Change.CreateSnapshot(uuid("v"), "n", null, true, true, tags("b")),
        "snapshot create v n --tag b",
        "snapshot delete n --now --yes");
    assertCommands(
        new Change.CreateClone(uuid("s"), "c", true, tags()),
        "volume clone s c",
        "volume delete c --now --yes");
    assertCommands(
        new Change.ExtendVolume(uuid("v"), 2 * MIB, FileSystemResize.LEAVE),
        "volume resize v 2097152",
        "");
    assertCommands(
        new Change.ExtendPoolData(pool(), 80 * MIB), "pool extend --data-size 83886080", "");
    assertCommands(
        new Change.ExtendPoolMetadata(pool(), 8 * MIB), "pool extend --meta-size 8388608", "");
    assertCommands(
        new Change.RollBack(uuid("v"), uuid("s"), true, null),
        "snapshot rollback v --to s --yes --no-safety",
        "");
    assertCommands(new Change.Trim(uuid("v")), "volume trim v", "");
    assertCommands(
        Change.SetProperties.of(pool(), PropertyTable.DISCARD, DiscardPolicy.NOPASSDOWN),
        "pool set discard=nopassdown",
        "pool set discard=passdown");
    assertCommands(
        Change.SetProperties.of(pool(), PropertyTable.ERROR_IF_NO_SPACE, true),
        "pool set error-if-no-space=true",
        "pool set error-if-no-space=false");
    assertCommands(new Change.Rename(uuid("v"), "w"), "", "");
    assertCommands(new Change.Trash(uuid("s"), Duration.ZERO), "", "");
  }

  private void assertCommands(Change change, String command, String undo) throws StorageException {
    var step = plan(change).steps().getFirst();
    assertThat(String.join(" ", step.arguments())).isEqualTo(commandLine(command));
    assertThat(String.join(" ", step.undo())).isEqualTo(commandLine(undo));
  }

  private String commandLine(String words) {
    return words.isEmpty() ? "" : "lumeo %s --dir %s".formatted(words, directory);
  }

  @Test
  void commandPerformsPurge() throws Exception {
    system.apply(
        system.plan(new Change.Trash(uuid("s"), Duration.ZERO)),
        io.lumeo.common.ProgressMonitor.none());
    var trashed =
        system.inventory().volumes().stream()
            .filter(volume -> VolumeTags.trashedNameIn(volume.tags()).isPresent())
            .findFirst()
            .orElseThrow();
    type(plan(new Change.Purge(trashed.uuid())));
    assertThat(system.inventory().volumes()).hasSize(1);
  }
}
