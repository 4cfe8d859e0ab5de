package io.lumeo.pools;

import static io.lumeo.pools.FaultInjectingPool.BLOCK;
import static io.lumeo.pools.FaultInjectingPool.MIB;
import static io.lumeo.pools.FaultInjectingPool.NOW;
import static io.lumeo.pools.FaultInjectingPool.tags;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.AlreadyExists;
import io.lumeo.block.StorageException.Busy;
import io.lumeo.block.StorageException.InvalidArgument;
import io.lumeo.block.StorageException.NotFound;
import io.lumeo.block.StorageException.OutOfSpace;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.block.StorageException.StalePlan;
import io.lumeo.block.StorageException.Unsupported;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.Pool.AutoExtendRule;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.ChangeRemedyConverter;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Change.FileSystemResize;
import io.lumeo.storage.plan.Change.StoreSize;
import io.lumeo.storage.plan.DataLossWarning;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanId;
import io.lumeo.storage.plan.PlanOutcome.Result;
import io.lumeo.storage.plan.PoolLockManager;
import io.lumeo.storage.property.AutoExtend;
import io.lumeo.storage.property.DiscardPolicy;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.storage.property.PropertyValues;
import io.lumeo.storage.property.VolumeSettings;
import io.lumeo.testing.SeededTest;
import io.lumeo.thin.DiscardMode;
import io.lumeo.thin.PoolMode;
import io.lumeo.thin.PoolStatus;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests a Lumeo pool through the storage model.
class PoolStorageSystemTest {
  @TempDir Path directory;

  private FaultInjectingPool pool;

  @BeforeEach
  void make() throws IOException {
    pool = new FaultInjectingPool(directory);
  }

  @AfterEach
  void close() throws IOException {
    pool.close();
  }

  private void assertRefused(
      Change change, Class<? extends StorageException> type, String expectedText) {
    assertThatThrownBy(() -> pool.system.plan(change))
        .isInstanceOf(type)
        .hasMessageContaining(expectedText)
        .satisfies(failure -> assertThat(failure.getMessage()).doesNotContain("\n"));
  }

  private static Change snapshot(String volume, String name, String... tags) {
    return new Change.CreateSnapshot(volume, name, null, true, true, tags(tags));
  }

  // --- inventory

  @Test
  void theInventoryShowsThePoolItsVolumesAndTheirLineage() throws Exception {
    pool.createUnmanaged("v");
    pool.write("v", 1);
    pool.snapshot("v", "s");
    var inventory = pool.system.inventory();
    var seen = inventory.pools().getFirst();
    assertThat(inventory.system()).isEqualTo("pool");
    assertThat(inventory.takenAt()).isEqualTo(NOW);
    assertThat(seen.traits().label()).isEqualTo("lumeo-pool");
    assertThat(seen.uuid()).isEqualTo(pool.pool());
    assertThat(seen.data()).isEqualTo(new SpaceUsage(16 * MIB, BLOCK));
    assertThat(seen.metadata()).isNotNull();
    assertThat(seen.metadata().sizeBytes()).isEqualTo(2 * MIB);
    assertThat(seen.unitBytes()).isEqualTo(BLOCK);
    assertThat(seen.health()).isEqualTo(HealthStatus.ok());
    assertThat(seen.supports(StorageCapability.EXTEND_DATA)).isTrue();
    assertThat(seen.autoExtend()).isNull();

    var volume = pool.volume("v");
    assertThat(volume.kind()).isEqualTo(Volume.Kind.THIN);
    assertThat(volume.data()).isEqualTo(new SpaceUsage(MIB, BLOCK));
    assertThat(volume.pool()).isEqualTo(seen.uuid());
    assertThat(volume.supports(StorageCapability.TRASH)).isTrue();
    assertThat(volume.supports(StorageCapability.EXTEND_ONLINE)).isTrue();
    assertThat(volume.readOnly()).isFalse();

    var snapshot = pool.volume("s");
    assertThat(snapshot.kind()).isEqualTo(Volume.Kind.THIN_SNAPSHOT);
    assertThat(snapshot.origin()).isEqualTo(volume.uuid());
    assertThat(snapshot.createdAt()).isNotNull();
    assertThat(snapshot.readOnly()).isTrue();
    assertThat(snapshot.capabilities())
        .containsExactlyInAnyOrder(
            StorageCapability.THIN_SNAPSHOT,
            StorageCapability.CLONE,
            StorageCapability.ROLL_BACK,
            StorageCapability.TRASH);
    assertThat(inventory.snapshotsOf(volume.uuid())).containsExactly(snapshot);
  }

  @Test
  void reportsUsage() throws Exception {
    var uuid = pool.createUnmanaged("v");
    pool.write("v", 1);
    var samples = pool.system.monitoring().usage();
    assertThat(samples).hasSize(2);
    assertThat(samples.getFirst().uuid()).isEqualTo(pool.pool());
    assertThat(samples.getFirst().data()).isEqualTo(new SpaceUsage(16 * MIB, BLOCK));
    assertThat(samples.getFirst().metadata()).isNotNull();
    assertThat(samples.getLast().uuid()).isEqualTo(uuid);
    assertThat(samples.getLast().data()).isEqualTo(new SpaceUsage(MIB, BLOCK));
    assertThat(samples.getLast().metadata()).isNull();
  }

  @Test
  void volumeWithClientIsReportedOpen() throws Exception {
    pool.createUnmanaged("v");
    assertThat(pool.volume("v").open()).isFalse();
    pool.exports.add(
        new NbdExportView("v", null, null, MIB, false, 1, List.of(), IoCountersView.NONE));
    assertThat(pool.volume("v").open()).isTrue();
  }

  @Test
  void originIsResolvedByNameWithoutTag() throws Exception {
    var origin = pool.createUnmanaged("v");
    pool.volumes.createSnapshot("s", "v", Set.of());
    assertThat(pool.volume("s").origin()).isEqualTo(origin);
    pool.volumes.rename("v", "w");
    assertThat(pool.volume("s").origin()).isEqualTo(origin);
    pool.volumes.delete("w", io.lumeo.thin.PoolProgressMonitor.NONE);
    assertThat(pool.volume("s").origin()).isNull();
    pool.createUnmanaged("w");
    assertThat(pool.volume("s").origin()).isNull();
  }

  @Test
  void theSequenceMovesWithEachChangeAndNotWithWrites() throws Exception {
    pool.createUnmanaged("v");
    long before = sequence();
    pool.write("v", 1);
    assertThat(sequence()).isEqualTo(before);
    var changes =
        List.<Change>of(
            snapshot(pool.uuid("v"), "s"),
            new Change.SetTags(pool.uuid("v"), tags("a"), tags()),
            new Change.Rename(pool.uuid("v"), "w"),
            new Change.ExtendPoolData(pool.pool(), 20 * MIB),
            Change.SetProperties.of(pool.pool(), PropertyTable.DISCARD, DiscardPolicy.IGNORE));
    for (var change : changes) {
      pool.apply(change);
      long after = sequence();
      assertThat(after).as(change.toString()).isGreaterThan(before);
      before = after;
    }
  }

  private long sequence() throws StorageException {
    return pool.system.inventory().pools().getFirst().sequence();
  }

  @Test
  void poolOpenElsewhereIsBusyAndMissingPoolIsNotFound() throws Exception {
    var elsewhere = system(() -> new PoolHandle(open(directory), NbdExportController.NONE));
    assertThatThrownBy(elsewhere::inventory)
        .isInstanceOf(Busy.class)
        .hasMessageContaining("could not reach the pool of other");
    var nowhere =
        system(() -> new PoolHandle(open(directory.resolve("no")), NbdExportController.NONE));
    assertThatThrownBy(nowhere.monitoring()::usage).isInstanceOf(NotFound.class);
  }

  private static ThinVolumeManager open(Path directory) throws IOException {
    return ThinVolumeManager.open(PoolFiles.in(directory), null);
  }

  @FunctionalInterface
  private interface Opener {
    PoolHandle open() throws IOException;
  }

  private PoolStorageSystem system(Opener opening) {
    var access =
        new PoolConnector() {
          @Override
          public PoolHandle connect() throws IOException {
            return opening.open();
          }

          @Override
          public List<String> options() {
            return List.of();
          }
        };
    return new PoolStorageSystem(
        "other", access, directory.resolve("state"), () -> NOW, new Random(2));
  }

  @Test
  void unservedPoolIsOpenedPerOperation() throws Exception {
    pool.createUnmanaged("v");
    pool.close();
    var system = system(() -> new PoolHandle(open(directory), NbdExportController.NONE));
    var volume = system.inventory().volume("pool/v").orElseThrow();
    var outcome = system.apply(system.plan(snapshot(volume.uuid(), "s")), ProgressMonitor.none());
    assertThat(outcome.result()).isEqualTo(Result.DONE);
    try (var reopened = open(directory)) {
      assertThat(reopened.get("s").origin()).isEqualTo("v");
    }
    pool = new FaultInjectingPool(directory.resolve("another"));
  }

  @Test
  void threadsShareAnUnservedPool() throws Exception {
    pool.createUnmanaged("v");
    pool.close();
    var system = system(() -> new PoolHandle(open(directory), NbdExportController.NONE));
    Callable<Inventory> look = system::inventory;
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var looks = threads.invokeAll(Collections.nCopies(16, look));
      for (var seen : looks) {
        assertThat(seen.get().volume("pool/v")).isPresent();
      }
    }
    pool = new FaultInjectingPool(directory.resolve("another"));
  }

  @Test
  void systemNameMustBeAValidDirectoryName() {
    assertThatThrownBy(
            () -> new PoolStorageSystem("../x", pool, directory, () -> NOW, new Random(1)))
        .isInstanceOf(IllegalArgumentException.class);
  }

  // --- creation

  @Test
  void volumeIsCreatedWithExactSizeAndIdentifiedByTags() throws Exception {
    var plan =
        pool.system.plan(
            new Change.CreateVolume(pool.pool(), "v", MIB + 512, tags("lumeo.policy=p", "b")));
    assertThat(pool.volumes.list()).isEmpty();
    var outcome = pool.apply(plan);
    var made = pool.volume("v");
    assertThat(outcome.volumes()).containsExactly(made.uuid());
    assertThat(outcome.effects()).first().asString().contains("an empty volume 'v'");
    assertThat(made.sizeBytes()).isEqualTo(MIB + 512);
    assertThat(made.tags())
        .contains("b", VolumeTags.MANAGED, VolumeTags.planTag(new PlanId(plan.id())));
  }

  @Test
  void snapshotSharesBlocksAndRecordsItsOrigin() throws Exception {
    var origin = pool.createUnmanaged("v");
    pool.write("v", 1);
    // Policy tags already mark a snapshot as managed by Lumeo.
    var plan = pool.system.plan(snapshot(origin, "s", VolumeTags.MANAGED, "lumeo.policy=daily"));
    pool.apply(plan);
    pool.write("v", 2);
    assertThat(pool.read("s")).isEqualTo(1);
    assertThat(pool.volume("s").tags())
        .contains(VolumeTags.MANAGED, "lumeo.policy=daily", VolumeTags.origin(origin));
  }

  @Test
  void unsupportedSnapshotOptionsAreNoted() throws Exception {
    var origin = pool.createUnmanaged("v");
    var plan = pool.system.plan(new Change.CreateSnapshot(origin, "s", null, false, false, tags()));
    assertThat(plan.notes())
        .anyMatch(note -> note.contains("read-only"))
        .anyMatch(note -> note.contains("always active"));
    assertRefused(
        new Change.CreateSnapshot(origin, "s", new StoreSize.OfOrigin(20), true, true, tags()),
        Unsupported.class,
        "only thin snapshots");
  }

  @Test
  void snapshotsAndClonesInheritTheSectorSize() throws Exception {
    pool.createUnmanaged("v");
    var tags = tags(VolumeTags.sectorSize(4096));
    pool.apply(
        pool.system.plan(new Change.CreateClone(pool.volume("v").uuid(), "tagged", true, tags)));
    pool.apply(
        pool.system.plan(new Change.CreateClone(pool.snapshot("tagged", "s"), "c", true, tags())));
    assertThat(pool.volume("c").tags()).containsAll(tags);
  }

  @Test
  void aCloneOfASnapshotIsAVolumeOfItsOwn() throws Exception {
    pool.createUnmanaged("v");
    pool.write("v", 1);
    var snapshot = pool.snapshot("v", "s");
    var plan = pool.system.plan(new Change.CreateClone(snapshot, "c", false, tags("x")));
    pool.apply(plan);
    pool.write("c", 3);
    assertThat(pool.read("s")).isEqualTo(1);
    var clone = pool.volume("c");
    assertThat(clone.kind()).isEqualTo(Volume.Kind.THIN);
    assertThat(clone.origin()).isEqualTo(snapshot);
    assertThat(clone.tags()).contains("x", VolumeTags.CLONE);
  }

  @Test
  void invalidNamesAndTagsAreRejected() throws Exception {
    var v = pool.createUnmanaged("v");
    pool.snapshot("v", "taken");
    assertRefused(snapshot(v, "taken"), AlreadyExists.class, "snapshot 'taken' already exists");
    assertRefused(snapshot(v, "-rf"), InvalidArgument.class, "invalid volume name");
    assertRefused(snapshot(v, "thin-7"), Refused.class, "created outside Lumeo");
    assertRefused(snapshot(v, "a b\n"), Refused.class, "invalid volume name");
    assertRefused(snapshot(v, "s", "a b"), Refused.class, "invalid tag");
    assertRefused(snapshot(v, "s", "lumeo.run=x"), Refused.class, "reserved by Lumeo");
    assertRefused(
        new Change.SetTags(v, tags(VolumeTags.MANAGED), tags()),
        Refused.class,
        "reserved by Lumeo");
    assertRefused(
        new Change.SetTags(v, tags(), tags(VolumeTags.origin("u"))),
        Refused.class,
        "reserved by Lumeo");
    assertRefused(
        new Change.CreateVolume(pool.pool(), "w", 0, tags()),
        InvalidArgument.class,
        "multiple of 512");
    assertRefused(
        new Change.CreateVolume("other", "w", MIB, tags()),
        NotFound.class,
        "pool other does not exist");
    assertRefused(snapshot("gone", "s"), NotFound.class, "volume gone does not exist");
  }

  @Test
  void fullPoolRejectsCreation() throws Exception {
    var v = pool.createUnmanaged("v");
    pool.volumes.createVolume("large", 20 * MIB, Set.of(), null, null);
    try (var device = pool.volumes.open("large")) {
      assertThatThrownBy(() -> device.write(0, MemorySegment.ofArray(new byte[(int) (17 * MIB)])))
          .isInstanceOf(IOException.class);
    }
    var health = pool.system.inventory().pools().getFirst().health();
    assertThat(health.state()).isEqualTo(HealthStatus.State.OUT_OF_SPACE);
    assertThatThrownBy(() -> pool.system.plan(snapshot(v, "s")))
        .isInstanceOfSatisfying(
            OutOfSpace.class, failure -> assertThat(failure.missingBytes()).isEqualTo(BLOCK))
        .hasMessage(health.message());
    pool.apply(new Change.ExtendPoolData(pool.pool(), 32 * MIB));
    pool.apply(snapshot(v, "s"));
    assertThat(pool.has("s")).isTrue();
  }

  // --- growing

  @Test
  void anExtensionNeverShrinks() throws Exception {
    var v = pool.createUnmanaged("v");
    var plan =
        pool.system.plan(new Change.ExtendVolume(v, 2 * MIB, FileSystemResize.GROW_IF_DETECTED));
    pool.apply(plan);
    assertThat(pool.volume("v").sizeBytes()).isEqualTo(2 * MIB);
    var again = pool.system.plan(new Change.ExtendVolume(v, 2 * MIB, FileSystemResize.LEAVE));
    assertThat(again.isEmpty()).isTrue();
    assertThat(pool.apply(again).result()).isEqualTo(Result.UNCHANGED);
    assertRefused(
        new Change.ExtendVolume(v, MIB, FileSystemResize.LEAVE), Refused.class, "cannot shrink");
    assertRefused(
        new Change.ExtendVolume(v, 4 * MIB, FileSystemResize.GROW),
        Unsupported.class,
        "not mounted on this host");
    assertRefused(
        new Change.ExtendVolume(pool.snapshot("v", "s"), 4 * MIB, FileSystemResize.LEAVE),
        Refused.class,
        "'s' is a snapshot");
  }

  @Test
  void thePoolsDataGrowsInWholeBlocks() throws Exception {
    var plan = pool.system.plan(new Change.ExtendPoolData(pool.pool(), 20 * MIB - 5));
    var outcome = pool.apply(plan);
    assertThat(pool.system.inventory().pools().getFirst().data().sizeBytes()).isEqualTo(20 * MIB);
    assertThat(outcome.effects()).contains("the pool has 4 MiB more free space than before");
    assertThat(pool.system.plan(new Change.ExtendPoolData(pool.pool(), 20 * MIB)).isEmpty())
        .isTrue();
    assertRefused(new Change.ExtendPoolData(pool.pool(), MIB), Refused.class, "cannot shrink");
  }

  @Test
  void poolMetadataGrowsUpToFormatLimit() throws Exception {
    var plan = pool.system.plan(new Change.ExtendPoolMetadata(pool.pool(), 4 * MIB));
    pool.apply(plan);
    var grown = pool.system.inventory().pools().getFirst().metadata();
    assertThat(grown).isNotNull();
    assertThat(grown.sizeBytes()).isEqualTo(4 * MIB);
    assertThat(pool.system.plan(new Change.ExtendPoolMetadata(pool.pool(), 4 * MIB)).isEmpty())
        .isTrue();
    assertRefused(
        new Change.ExtendPoolMetadata(pool.pool(), 20L << 30), Refused.class, "the format limit");
    assertRefused(new Change.ExtendPoolMetadata(pool.pool(), MIB), Refused.class, "cannot shrink");
  }

  @Test
  void autoExtendCanBeEnabled() throws Exception {
    var rule = new AutoExtendRule(75, 25, true, 64 * MIB);
    var plan =
        pool.system.plan(
            Change.SetProperties.of(pool.pool(), PropertyTable.AUTO_EXTEND, AutoExtend.of(rule)));
    pool.apply(plan);
    assertThat(pool.system.inventory().pools().getFirst().autoExtend()).isEqualTo(rule);
    assertThat(
            pool.system
                .plan(
                    Change.SetProperties.of(
                        pool.pool(), PropertyTable.AUTO_EXTEND, AutoExtend.of(rule)))
                .isEmpty())
        .isTrue();
    pool.apply(
        Change.SetProperties.of(pool.pool(), PropertyTable.AUTO_EXTEND, new AutoExtend.Off()));
    assertThat(pool.system.inventory().pools().getFirst().autoExtend()).isNull();
    assertThat(
            pool.system
                .plan(
                    Change.SetProperties.of(
                        pool.pool(), PropertyTable.AUTO_EXTEND, new AutoExtend.Off()))
                .isEmpty())
        .isTrue();
    var unlimited = new AutoExtendRule(75, 25, true, null);
    pool.apply(
        Change.SetProperties.of(pool.pool(), PropertyTable.AUTO_EXTEND, AutoExtend.of(unlimited)));
    pool.apply(new Change.ExtendPoolData(pool.pool(), 48 * MIB));
    assertThat(pool.system.inventory().pools().getFirst().autoExtend()).isEqualTo(unlimited);
    assertRefused(
        Change.SetProperties.of(
            pool.pool(),
            PropertyTable.AUTO_EXTEND,
            AutoExtend.of(new AutoExtendRule(75, 25, true, MIB))),
        Refused.class,
        "use a larger maximum");
    assertRefused(
        Change.SetProperties.of(
            pool.pool(),
            PropertyTable.AUTO_EXTEND,
            AutoExtend.of(new AutoExtendRule(100, 25, true, 64 * MIB))),
        Refused.class,
        "is out of range");
  }

  // --- changing

  @Test
  void aVolumeIsRolledBackAfterASafetySnapshot() throws Exception {
    var v = pool.createUnmanaged("v");
    pool.write("v", 1);
    var s = pool.snapshot("v", "s");
    pool.write("v", 2);
    var plan = pool.system.plan(new Change.RollBack(v, s, true, "before"));
    pool.apply(plan);
    assertThat(pool.read("v")).isEqualTo(1);
    assertThat(pool.read("before")).isEqualTo(2);
    assertThat(pool.has("s")).isTrue();
  }

  @Test
  void unwantedSnapshotIsRemovedRegardlessOfCreator() throws Exception {
    var v = pool.createUnmanaged("v");
    pool.write("v", 1);
    var mine = pool.snapshot("v", "mine");
    pool.volumes.createSnapshot("theirs", "v", Set.of());
    pool.write("v", 2);
    pool.apply(new Change.RollBack(v, mine, false, null));
    assertThat(pool.read("v")).isEqualTo(1);
    assertThat(pool.has("mine")).isFalse();

    pool.write("v", 2);
    var plan = pool.system.plan(new Change.RollBack(v, pool.uuid("theirs"), false, null));
    pool.apply(plan);
    assertThat(pool.read("v")).isEqualTo(1);
    assertThat(pool.has("theirs")).isFalse();
  }

  @Test
  void rollbackRejectsClientsAndUnrelatedSnapshots() throws Exception {
    var v = pool.createUnmanaged("v");
    var s = pool.snapshot("v", "s");
    pool.createUnmanaged("w");
    var strange = pool.snapshot("w", "strange");
    assertRefused(
        new Change.RollBack(v, strange, true, null), Refused.class, "is not a snapshot of 'v'");
    assertRefused(new Change.RollBack(s, s, true, null), Refused.class, "'s' is a snapshot");
    assertRefused(
        new Change.RollBack(v, s, true, "s"), Refused.class, "snapshot 's' already exists");
    pool.connectClient("v");
    assertRefused(new Change.RollBack(v, s, true, null), Busy.class, "127.0.0.1:4711");
  }

  @Test
  void trimReclaimsZeroBlocks() throws Exception {
    var v = pool.createUnmanaged("v");
    pool.write("v", 0);
    long used = pool.system.inventory().pools().getFirst().data().usedBytes();
    assertThat(used).isEqualTo(BLOCK);
    var plan = pool.system.plan(new Change.Trim(v));
    var outcome = pool.apply(plan);
    assertThat(outcome.effects())
        .contains("the pool has 64 KiB more free space than before", "64 KiB reclaimed from 'v'");
    assertThat(pool.system.inventory().pools().getFirst().data().usedBytes()).isZero();
  }

  @Test
  void outOfSpaceBehaviorCanBeChanged() throws Exception {
    var change = Change.SetProperties.of(pool.pool(), PropertyTable.ERROR_IF_NO_SPACE, false);
    var plan = pool.system.plan(change);
    pool.apply(plan);
    assertThat(pool.system.inventory().pools().getFirst().properties().withoutDefaults())
        .isEqualTo(PropertyValues.NONE);
    assertThat(pool.system.plan(change).isEmpty()).isTrue();
  }

  @Test
  void discardModeCanBeChangedAndUndone() throws Exception {
    var plan =
        pool.system.plan(
            Change.SetProperties.of(pool.pool(), PropertyTable.DISCARD, DiscardPolicy.NOPASSDOWN));
    pool.apply(plan);
    assertThat(pool.volumes.options().discard()).isEqualTo(DiscardMode.NO_PASSDOWN);
    pool.apply(Change.SetProperties.of(pool.pool(), PropertyTable.DISCARD, DiscardPolicy.IGNORE));
    assertThat(pool.system.inventory().pools().getFirst().supports(StorageCapability.TRIM))
        .isFalse();
    assertThat(
            pool.system
                .plan(
                    Change.SetProperties.of(
                        pool.pool(), PropertyTable.DISCARD, DiscardPolicy.IGNORE))
                .isEmpty())
        .isTrue();
    pool.apply(Change.SetProperties.of(pool.pool(), PropertyTable.DISCARD, DiscardPolicy.PASSDOWN));
  }

  @Test
  void aVolumeIsRenamedAndItsSnapshotsStillKnowIt() throws Exception {
    var v = pool.createUnmanaged("v");
    pool.snapshot("v", "s");
    var plan = pool.system.plan(new Change.Rename(v, "w"));
    pool.apply(plan);
    assertThat(pool.uuid("w")).isEqualTo(v);
    assertThat(pool.volume("s").origin()).isEqualTo(v);
    assertThat(pool.system.plan(new Change.Rename(v, "w")).isEmpty()).isTrue();
    assertRefused(new Change.Rename(v, "s"), Refused.class, "snapshot 's' already exists");
  }

  @Test
  void tagsAreAddedAndTakenAway() throws Exception {
    var v = pool.createUnmanaged("v");
    pool.apply(new Change.SetTags(v, tags("lumeo.hold=me", "b"), tags()));
    pool.apply(new Change.SetTags(v, tags("c"), tags("b")));
    assertThat(pool.volume("v").tags()).containsExactly("c", "lumeo.hold=me");
    assertThat(pool.system.plan(new Change.SetTags(v, tags("c"), tags("b"))).isEmpty()).isTrue();
  }

  @Test
  void aVolumeIsAlwaysActive() throws Exception {
    var v = pool.createUnmanaged("v");
    assertThat(pool.system.plan(new Change.Activate(v, true)).isEmpty()).isTrue();
    assertRefused(new Change.Activate(v, false), Unsupported.class, "cannot deactivate");
  }

  // --- removing

  @Test
  void trashedVolumeIsRestored() throws Exception {
    pool.createUnmanaged("v");
    pool.write("v", 1);
    var s = pool.snapshot("v", "s");
    var plan = pool.system.plan(new Change.Trash(s, Duration.ofDays(7)));
    pool.apply(plan);
    assertThat(pool.has("s")).isFalse();
    var name = "lumeo-trash-" + new PlanId(plan.id()).shortId() + "-s";
    assertThat(pool.uuid(name)).isEqualTo(s);
    assertThat(VolumeTags.trashedUntilIn(pool.volume(name).tags()))
        .contains(NOW.plus(Duration.ofDays(7)));
    assertThat(pool.system.plan(new Change.Trash(s, Duration.ofDays(8))).isEmpty()).isTrue();
    pool.apply(new Change.RestoreFromTrash(s));
    assertThat(pool.read("s")).isEqualTo(1);
    assertThat(pool.volume("s").tags()).noneMatch(VolumeTags::isTrashTag);
    assertRefused(new Change.RestoreFromTrash(s), Refused.class, "is not in the trash");
  }

  @Test
  void trashedVolumeIsNotOverwritten() throws Exception {
    var v = pool.createManaged("v");
    var s = pool.snapshot("v", "s");
    pool.apply(new Change.Trash(v, Duration.ofDays(7)));
    assertRefused(new Change.RollBack(v, s, false, null), Refused.class, "v is in the trash");
    assertRefused(new Change.ShrinkVolume(v, BLOCK), Refused.class, "v is in the trash");
  }

  @Test
  void emptyTrashAdviceDoesNotDeleteRestoredVolumes() throws Exception {
    var v = pool.createManaged("v");
    try (var device = pool.volumes.open("v")) {
      device.write(0, MemorySegment.ofArray(new byte[(int) MIB]).fill((byte) 1));
    }
    pool.apply(new Change.Trash(v, Duration.ofDays(7)));
    var seen = pool.system.inventory();
    var advice =
        new RemedyAdvisor(seen, pool.system::preview, List.of()).freeSpace(seen.pools().getFirst());
    pool.apply(new Change.RestoreFromTrash(v));
    assertRefused(
        ChangeRemedyConverter.toChange(advice.getLast()), Refused.class, "no longer in the trash");
  }

  @Test
  void heldVolumeIsNotRemoved() throws Exception {
    var v = pool.createManaged("v");
    pool.apply(new Change.SetTags(v, tags("lumeo.hold=anna"), tags()));
    assertRefused(new Change.Trash(v, Duration.ZERO), Refused.class, "is held by anna");
    pool.apply(new Change.SetTags(v, tags(), tags("lumeo.hold=anna")));
    pool.apply(new Change.Trash(v, Duration.ZERO));
    pool.apply(new Change.SetTags(v, tags("lumeo.hold=anna"), tags()));
    assertRefused(new Change.Purge(v), Refused.class, "is held by anna");
    assertRefused(new Change.Delete(v), Refused.class, "is held by anna");
  }

  @Test
  void volumeTrashedUnderItsOwnNameIsRestored() throws Exception {
    pool.createUnmanaged("v");
    var s = pool.snapshot("v", "s");
    pool.volumes.setTags(
        "s", Set.of(VolumeTags.MANAGED, VolumeTags.trash("s"), VolumeTags.trashUntil(NOW)));
    pool.apply(new Change.RestoreFromTrash(s));
    assertThat(pool.volume("s").tags()).containsExactly(VolumeTags.MANAGED);
  }

  @Test
  void aNameThatIsTooLongForTheTrashIsKeptInItsTag() throws Exception {
    var name = "n".repeat(120);
    var v = pool.createManaged(name);
    pool.apply(new Change.Trash(v, Duration.ofDays(1)));
    assertThat(pool.has(name)).isFalse();
    pool.apply(new Change.RestoreFromTrash(v));
    assertThat(pool.uuid(name)).isEqualTo(v);
  }

  @Test
  void onlyUnusedVolumesAreTrashed() throws Exception {
    var made = pool.createManaged("made");
    assertRefused(
        new Change.Trash(made, Duration.ofSeconds(-1)), Refused.class, "must not be negative");
    assertRefused(new Change.Purge(made), Refused.class, "not in the trash");
    pool.connectClient("made");
    assertRefused(new Change.Trash(made, Duration.ZERO), Busy.class, "in use by 127.0.0.1:4711");
  }

  @Test
  void expiredTrashIsPurged() throws Exception {
    var made = pool.createManaged("made");
    pool.apply(new Change.Trash(made, Duration.ofHours(1)));
    assertRefused(new Change.Purge(made), Refused.class, "stays in the trash until");
    assertThat(pool.system.plan(new Change.Trash(made, Duration.ofHours(2))).isEmpty()).isTrue();
    pool.apply(new Change.Trash(made, Duration.ofMinutes(1)));
    pool.now = NOW.plus(Duration.ofMinutes(1));
    var plan = pool.system.plan(new Change.Purge(made));
    assertThat(plan.notes()).contains("this cannot be undone");
    pool.apply(plan);
    assertThat(pool.volumes.list()).isEmpty();
  }

  @Test
  void renamedVolumeIsNotPurged() throws Exception {
    var made = pool.createManaged("made");
    pool.apply(new Change.Trash(made, Duration.ZERO));
    assertRefused(new Change.Rename(made, "wanted"), Refused.class, "is in the trash");
    var trashed = pool.volumes.list().getFirst();
    pool.volumes.relabel(trashed.id(), "wanted", trashed.tags());
    assertRefused(new Change.Purge(made), Refused.class, "so it may still be needed");
  }

  @Test
  void retaggedVolumeIsNotPurged() throws Exception {
    var made = pool.createManaged("made");
    pool.apply(new Change.Trash(made, Duration.ZERO));
    var name = pool.volumes.list().getFirst().name();
    pool.volumes.setTags(name, Set.of(VolumeTags.MANAGED, VolumeTags.trash("made")));
    assertRefused(new Change.Purge(made), Refused.class, "the trash expiry of");
  }

  @Test
  void unmanagedVolumesAlsoUseTheTrash() throws Exception {
    pool.apply(new Change.SendPoolMessage(pool.pool(), "create_thin 7"));
    for (var name : List.of("thin-7", "vol0")) {
      var uuid = name.equals("vol0") ? pool.createUnmanaged(name) : pool.uuid(name);
      pool.apply(new Change.Trash(uuid, Duration.ofDays(1)));
      assertThat(pool.has(name)).isFalse();
      pool.apply(new Change.RestoreFromTrash(uuid));
      assertThat(pool.uuid(name)).isEqualTo(uuid);
      pool.apply(new Change.Trash(uuid, Duration.ZERO));
      pool.apply(new Change.Purge(uuid));
    }
    assertThat(pool.volumes.list()).isEmpty();
  }

  @Test
  void aFullPoolIsFreedAtOnceAlsoFromTheTrash() throws Exception {
    pool.volumes.createVolume("large", 20 * MIB, Set.of(), null, null);
    try (var device = pool.volumes.open("large")) {
      assertThatThrownBy(() -> device.write(0, MemorySegment.ofArray(new byte[(int) (17 * MIB)])))
          .isInstanceOf(IOException.class);
    }
    assertThat(pool.volumes.mode()).isEqualTo(PoolMode.OUT_OF_DATA_SPACE);
    var large = pool.uuid("large");
    pool.apply(new Change.Trash(large, Duration.ofDays(7)));
    var outcome = pool.apply(new Change.Delete(large));
    assertThat(outcome.difference().before()).containsEntry(large, 20 * MIB);
    assertThat(pool.volumes.status().dataUsedBytes()).isZero();
  }

  // --- pool-specific features

  @Test
  void aQuotaOfNothingIsNoLimitFromTheStartToo() throws Exception {
    pool.apply(
        new Change.CreateVolume(
            pool.pool(),
            "v",
            MIB,
            tags(),
            null,
            null,
            VolumeSettings.of(PropertyValues.of(PropertyTable.QUOTA, 0L))));
    assertThat(pool.volumes.get("v").quotaBytes()).isNull();
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aVolumeIsHealthyExactlyIfItAcceptsWrites(Random random) throws Exception {
    var uuid = pool.createManaged("v");
    var block = MemorySegment.ofArray(new byte[(int) BLOCK]).fill((byte) 1);
    long written = 0;
    for (int step = 0; step < 30; step++) {
      if (random.nextInt(4) == 0) {
        pool.apply(Change.SetProperties.of(uuid, PropertyTable.QUOTA, random.nextLong(6) * BLOCK));
      }
      var health = pool.volume("v").health();
      try (var device = pool.volumes.open("v")) {
        if (written == MIB - BLOCK || random.nextInt(8) == 0) {
          device.discard(0, MIB);
          written = 0;
        } else if (health.isOk()) {
          device.write(written, block);
          written += BLOCK;
        } else {
          long unmapped = written;
          assertThat(pool.volume("v").isAtQuota()).isTrue();
          assertThatThrownBy(() -> device.write(unmapped, block))
              .isInstanceOf(StorageException.OutOfSpace.class);
        }
        device.flush();
      }
    }
  }

  @Test
  void aVolumeShowsItsAddressQuotaAndExternalOrigin() throws Exception {
    var base = Files.write(directory.resolve("base"), new byte[] {9}).toString();
    Files.write(Path.of(base), new byte[511], StandardOpenOption.APPEND);
    pool.apply(
        new Change.CreateVolume(
            pool.pool(),
            "v",
            MIB,
            tags(),
            null,
            base,
            VolumeSettings.of(PropertyValues.of(PropertyTable.QUOTA, BLOCK))));
    assertThat(pool.read("v")).isEqualTo(9);
    assertThat(pool.volume("v").attributes())
        .isEqualTo(
            Volume.Attributes.NONE
                .withProperties(PropertyValues.of(PropertyTable.QUOTA, BLOCK))
                .withExternalOrigin(base));
    pool.apply(Change.SetProperties.of(pool.uuid("v"), PropertyTable.QUOTA, 0L));
    pool.apply(
        new Change.CreateClone(
            pool.uuid("v"),
            "c+d",
            true,
            tags(),
            VolumeSettings.of(PropertyValues.of(PropertyTable.QUOTA, 2 * BLOCK)),
            null));
    pool.exports.add(
        new NbdExportView(
            "v", "nbd+unix:///v?socket=/s", null, MIB, false, 0, List.of(), IoCountersView.NONE));
    assertThat(pool.volume("v").attributes())
        .isEqualTo(
            Volume.Attributes.NONE.withAddress("nbd+unix:///v?socket=/s").withExternalOrigin(base));
    assertThat(pool.volume("c+d").attributes())
        .isEqualTo(
            Volume.Attributes.NONE
                .with()
                .address("nbd+unix:///c%2Bd?socket=/s")
                .properties(PropertyValues.of(PropertyTable.QUOTA, 2 * BLOCK))
                .externalOrigin(base)
                .build());
  }

  @Test
  void aVolumeShrinksOnlyFromTheSizeThatWasShown() throws Exception {
    var v = pool.createUnmanaged("v");
    var change = new Change.ShrinkVolume(v, BLOCK);
    assertThat(DataLossWarning.of(change, pool.system.inventory())).isPresent();
    var plan = pool.system.plan(change);
    pool.volumes.resize("v", 2 * MIB);
    assertThatThrownBy(() -> pool.apply(plan)).isInstanceOf(StalePlan.class);
    pool.apply(change);
    assertThat(pool.volume("v").sizeBytes()).isEqualTo(BLOCK);
    assertRefused(new Change.ShrinkVolume(v, MIB), InvalidArgument.class, "extend it instead");
  }

  @Test
  void severalSnapshotsAreTakenAtOneInstantOrNone() throws Exception {
    var one = new Change.CreateSnapshot(pool.createUnmanaged("v"), "a", null, true, true, tags());
    var two = new Change.CreateSnapshot(pool.createUnmanaged("w"), "b", null, true, true, tags());
    assertRefused(
        new Change.CreateSnapshots(List.of(one, one)),
        AlreadyExists.class,
        "snapshot 'a' already exists");
    long clock = pool.volumes.status().snapshotTime();
    var outcome = pool.apply(new Change.CreateSnapshots(List.of(one, two)));
    assertThat(outcome.volumes()).contains(pool.uuid("a"), pool.uuid("b"));
    assertThat(pool.volumes.status().snapshotTime()).isEqualTo(clock + 1);
  }

  @Test
  void severalOptionsAreSetAtOnce() throws Exception {
    var change =
        Change.SetProperties.ofPool(
            pool.pool(),
            PropertyValues.of(PropertyTable.LOW_WATER, BLOCK)
                .with(PropertyTable.DISCARD, DiscardPolicy.IGNORE)
                .with(PropertyTable.ZERO_NEW_BLOCKS, false)
                .with(PropertyTable.NO_SPACE_TIMEOUT, 5L)
                .with(PropertyTable.COMMIT_PERIOD, 9L));
    pool.apply(change);
    assertThat(pool.volumes.options().commitPeriod()).hasSeconds(9);
    assertThat(pool.system.plan(change).isEmpty()).isTrue();
  }

  @Test
  void cloneIsRolledBackToItsSourceSnapshot() throws Exception {
    pool.createUnmanaged("v");
    pool.write("v", 1);
    var s = pool.snapshot("v", "s");
    pool.apply(new Change.CreateClone(s, "c", true, tags()));
    pool.write("c", 2);
    pool.apply(new Change.RollBack(pool.uuid("c"), s, true, null));
    assertThat(pool.read("c")).isEqualTo(1);
  }

  @Test
  void exclusiveSpaceExcludesSharedBlocks() throws Exception {
    var v = pool.createUnmanaged("v");
    pool.write("v", 1);
    var s = pool.snapshot("v", "s");
    assertThat(pool.system.space().exclusiveBytes(Set.of(v, s, "gone"), ProgressMonitor.none()))
        .isEqualTo(Map.of(v, 0L, s, 0L));
    pool.write("v", 2);
    assertThat(pool.system.space().exclusiveBytes(Set.of(v), ProgressMonitor.none()))
        .isEqualTo(Map.of(v, BLOCK));
  }

  @Test
  void aSnapshotWritesNoFile() throws Exception {
    pool.volumes.createVolume("v", MIB, Set.of(), null, null);
    var change = snapshot(pool.uuid("v"), "s");
    pool.apply(pool.system.planFromCachedState(change));
    assertThat(directory.resolve("state")).doesNotExist();
  }

  @Test
  void snapshotsReadOnlyTheirVolumeAndThemselves() throws Exception {
    var v = pool.createUnmanaged("v");
    for (int i = 0; i < 20; i++) {
      pool.volumes.createSnapshot("old" + i, "v", Set.of());
    }
    pool.volumesRead = 0;
    pool.apply(snapshot(v, "a"));
    pool.apply(snapshot(v, "b"));
    assertThatThrownBy(() -> pool.apply(snapshot(v, "a"))).isInstanceOf(AlreadyExists.class);
    assertThat(pool.volumesRead).isEqualTo(10);
    pool.volumes.rename("v", "w");
    pool.createUnmanaged("other");
    pool.volumes.rename("w", "x");
    pool.volumes.rename("other", "w");
    pool.apply(snapshot(v, "c"));
    assertThat(pool.volumes.get("c").origin()).isEqualTo("x");
  }

  @Test
  void aChangeHitsItsVolumeEvenIfAnotherTakesItsNameAtThatInstant() throws Exception {
    var v = pool.createUnmanaged("v");
    var other = pool.createUnmanaged("other");
    pool.write("v", 1);
    pool.meanwhile =
        () -> {
          pool.volumes.rename("v", "between");
          pool.volumes.rename("other", "v");
          pool.volumes.rename("between", "other");
        };
    pool.apply(snapshot(v, "s"));
    pool.apply(new Change.CreateClone(v, "c", true, tags()));
    var grown = pool.apply(new Change.ExtendVolume(v, 2 * MIB, FileSystemResize.LEAVE));
    assertThat(List.of(pool.read("s"), pool.read("c"))).containsOnly(1);
    assertThat(pool.system.inventory().volume(v).orElseThrow().sizeBytes()).isEqualTo(2 * MIB);
    assertThat(pool.system.inventory().volume(other).orElseThrow().sizeBytes()).isEqualTo(MIB);
    assertThat(grown.volumes()).containsExactly(v);
  }

  @Test
  void ofTwoExtensionsFromTheSameSizeOneIsRefusedAsStale() throws Exception {
    var v = pool.createUnmanaged("v");
    var plan = pool.system.plan(new Change.ExtendVolume(v, 3 * MIB, FileSystemResize.LEAVE));
    pool.volumes.resize("v", 2 * MIB);
    assertThatThrownBy(() -> pool.apply(plan)).isInstanceOf(StalePlan.class);
    pool.meanwhile = () -> pool.volumes.resize("v", 3 * MIB);
    assertThatThrownBy(() -> pool.apply(plan.change()))
        .isInstanceOf(Busy.class)
        .hasMessageContaining("the size of 'v' was changed concurrently");
  }

  @Test
  void aFullPoolRefusesASafetySnapshotAndRollsBackWithout() throws Exception {
    var v = pool.createUnmanaged("v");
    var s = pool.snapshot("v", "s");
    pool.volumes.createVolume("large", 32 * MIB, Set.of(), null, null);
    try (var device = pool.volumes.open("large")) {
      var bytes =
          java.lang.foreign.MemorySegment.ofArray(new byte[(int) (17 * MIB)]).fill((byte) 1);
      assertThatThrownBy(() -> device.write(0, bytes)).isInstanceOf(IOException.class);
    }
    assertRefused(
        new Change.RollBack(v, s, true, "before"),
        StorageException.OutOfSpace.class,
        "out of data space");
    assertThat(pool.apply(new Change.RollBack(v, s, true, null)).result()).isEqualTo(Result.DONE);
  }

  @Test
  void aListingThatWasOvertakenKeepsTheOlderSequence() throws Exception {
    var v = pool.createUnmanaged("v");
    NbdExportController renamesAfterEachListing =
        () -> {
          var name = pool.volumes.list().getFirst().name();
          pool.volumes.rename(name, name + "x");
          return List.of();
        };
    var overtaken =
        PoolState.read(
            new PoolHandle(pool.volumes, renamesAfterEachListing), InventoryScope.ALL, NOW);
    assertThat(overtaken.volume(v)).isPresent();
    assertThat(overtaken.pool().sequence()).isLessThan(pool.connect().summary().sequence());
  }

  @Test
  void aPlanOfOneStepSurvivesChangesToOtherVolumes() throws Exception {
    var v = pool.createUnmanaged("v");
    var first = pool.system.plan(snapshot(v, "a"));
    var same = pool.system.plan(snapshot(v, "a"));
    var deletion = pool.system.plan(new Change.Delete(v));
    pool.createUnmanaged("other");
    assertThat(pool.apply(first).result()).isEqualTo(Result.DONE);
    assertThatThrownBy(() -> pool.apply(same)).isInstanceOf(AlreadyExists.class);
    pool.volumes.setTags("v", Set.of("wanted"));
    assertThatThrownBy(() -> pool.apply(deletion)).isInstanceOf(StalePlan.class);
  }

  // --- unsupported features

  @Test
  void unsupportedChangesAreRejectedInOneSentence() throws Exception {
    var v = pool.createUnmanaged("v");
    var changes =
        Map.<Change, String>of(
            new Change.CreateThinPool(
                pool.pool(), "p", 1, null, null, List.of(), List.of(), null, tags()),
            "cannot contain other pools",
            new Change.GrowFileSystem(v),
            "not mounted on this host",
            new Change.ExtendSnapshotStore(v, 5),
            "only thin snapshots",
            new Change.RepairPoolMetadata(pool.pool()),
            "cannot be repaired while it is open",
            new Change.AddDevices(pool.pool(), List.of("/dev/x")),
            "exactly one data device",
            new Change.RestoreGroupMetadata(pool.pool(), "b"),
            "no metadata backups");
    changes.forEach(
        (change, expectedText) -> assertRefused(change, Unsupported.class, expectedText));
  }

  @Test
  void aPreviewIsByTheLastInventory() throws Exception {
    var change = new Change.ExtendPoolData(pool.pool(), 1L << 40);
    assertThatThrownBy(() ->
            system(
                    () -> {
                      throw new AssertionError("the pool is not asked");
                    })
                .preview(change))
        .isInstanceOf(Unsupported.class);
    pool.system.inventory();
    assertThat(pool.system.preview(change).steps())
        .isNotEmpty()
        .isEqualTo(pool.system.plan(change).steps());
  }

  @Test
  void aReadOnlyPoolIsShownAndNotChanged() throws Exception {
    pool.createUnmanaged("v");
    pool.close();
    var system = system(() -> new PoolHandle(readOnly(), NbdExportController.NONE));
    var seen = system.inventory().pools().getFirst();
    assertThat(seen.health().state()).isEqualTo(HealthStatus.State.READ_ONLY);
    assertThat(seen.capabilities()).isEmpty();
    var volume = system.inventory().volumes().getFirst();
    assertThat(volume.capabilities()).isEmpty();
    assertThatThrownBy(() -> system.plan(snapshot(volume.uuid(), "s")))
        .isInstanceOf(Refused.class)
        .hasMessageContaining("read-only");
    pool = new FaultInjectingPool(directory.resolve("another"));
  }

  private ThinVolumeManager readOnly() throws IOException {
    return ThinVolumeManager.openReadOnly(PoolFiles.in(directory));
  }

  // --- plans that no longer hold

  @Test
  void planIsValidOnlyForItsPool() throws Exception {
    var v = pool.createUnmanaged("v");
    var plan = pool.system.plan(new Change.RollBack(v, pool.snapshot("v", "old"), true, "s"));
    pool.createUnmanaged("other");
    assertThatThrownBy(() -> pool.apply(plan))
        .isInstanceOf(StalePlan.class)
        .hasMessageContaining("plan again");
    assertThat(pool.has("s")).isFalse();
    assertThatThrownBy(() -> pool.apply(with(plan, "host", plan.id(), plan.steps())))
        .isInstanceOf(NotFound.class);
    assertThatThrownBy(() -> pool.apply(with(plan, "pool", "../x", plan.steps())))
        .isInstanceOf(NotFound.class);
  }

  private static Plan with(Plan plan, String system, String id, List<Plan.Step> steps) {
    return new Plan(
        id,
        system,
        plan.change(),
        plan.pool(),
        plan.sequence(),
        plan.preconditions(),
        steps,
        plan.expected(),
        plan.notes());
  }

  @Test
  void onlyAnUnchangedPlanIsApplied() throws Exception {
    var v = pool.createUnmanaged("v");
    var plan = pool.system.plan(snapshot(v, "s"));
    var forged = List.of(new Plan.Step("delete all", List.of("lumeo", "volume"), List.of()));
    assertThatThrownBy(() -> pool.apply(with(plan, "pool", plan.id(), forged)))
        .isInstanceOf(StalePlan.class);
    // A client does not move the sequence, so the guard has to look again.
    var s = pool.snapshot("v", "s");
    var rollBack = pool.system.plan(new Change.RollBack(v, s, true, null));
    pool.connectClient("v");
    assertThatThrownBy(() -> pool.apply(rollBack)).isInstanceOf(Busy.class);
  }

  @Test
  void thereIsOneWriterPerPool() throws Exception {
    var v = pool.createUnmanaged("v");
    var plan = pool.system.plan(new Change.Rename(v, "s"));
    var others =
        new PoolLockManager(directory.resolve("state/locks/pool")).acquire(pool.pool(), "the pool");
    var waiting = new FutureTask<>(() -> pool.apply(plan));
    var waiter = Thread.ofVirtual().start(waiting);
    while (waiter.isAlive() && waiter.getState() != Thread.State.TIMED_WAITING) {
      Thread.onSpinWait();
    }
    assertThat(pool.system.inventory().volumes()).noneMatch(volume -> volume.name().equals("s"));
    pool.snapshot("v", "needs-no-lock");
    others.close();
    assertThat(waiting.get().result()).isEqualTo(Result.DONE);
  }

  @Test
  void progressListenerCanCancelAPlan() throws Exception {
    var v = pool.createUnmanaged("v");
    var plan = pool.system.plan(snapshot(v, "s"));
    var stopping =
        new ProgressMonitor() {
          @Override
          public void report(String what, long done, long total) {
            assertThat(what).contains("take snapshot 's'");
          }

          @Override
          public boolean isCancelled() {
            return true;
          }
        };
    assertThatThrownBy(() -> pool.system.apply(plan, stopping))
        .isInstanceOf(StorageException.Cancelled.class);
    assertThat(pool.system.recovery().unfinishedPlans()).isEmpty();
    assertThat(pool.has("s")).isFalse();
  }

  @Test
  void eachModeOfThePoolIsAHealthOfItsOwn() throws Exception {
    var now = pool.connect().summary();
    assertThat(health(now, PoolMode.WRITE, false)).isEqualTo(HealthStatus.State.OK);
    assertThat(health(now, PoolMode.WRITE, true)).isEqualTo(HealthStatus.State.READ_ONLY);
    assertThat(health(now, PoolMode.OUT_OF_METADATA_SPACE, false))
        .isEqualTo(HealthStatus.State.OUT_OF_SPACE);
    assertThat(health(now, PoolMode.READ_ONLY, false)).isEqualTo(HealthStatus.State.READ_ONLY);
    assertThat(health(now, PoolMode.FAIL, true)).isEqualTo(HealthStatus.State.FAILED);
  }

  private static HealthStatus.State health(PoolSummary now, PoolMode mode, boolean needsCheck) {
    var status =
        new PoolStatus(
            mode,
            needsCheck,
            0,
            BLOCK,
            1,
            512,
            1,
            0,
            256,
            null,
            DiscardMode.PASSDOWN,
            false,
            0,
            9,
            0);
    var pool =
        new PoolSummary(
            now.name(),
            now.uuid(),
            0,
            status,
            now.options(),
            null,
            null,
            now.ioErrors(),
            false,
            now.checksums(),
            Set.of());
    var inventory =
        new PoolInventoryMapper(
                new PoolState(
                    pool,
                    VolumeIndex.EMPTY,
                    List.of(),
                    true,
                    Map.of(),
                    Map.of(),
                    null,
                    Map.of(),
                    NOW),
                _ -> List.of())
            .inventory("s", null, null);
    var health = inventory.pools().getFirst().health();
    assertThat(health.isOk() || !health.message().isEmpty()).isTrue();
    return health.state();
  }
}
