package io.lumeo.lvm;

import static io.lumeo.lvm.SimulatedHost.EXTENT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.Pool;
import io.lumeo.storage.RaidLayout;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.property.PropertyTable;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests LVM layouts created by other programs: disks from templates, container runtime pools and
/// caches.
class ThirdPartyLayoutsTest {
  private static final TreeSet<String> NONE = new TreeSet<>();
  private static final Change.StoreSize STORE = new Change.StoreSize.OfOrigin(20);

  @TempDir Path directory;

  private final SimulatedHost host = new SimulatedHost();
  private final SimulatedHost.LogicalVolume pool = host.pool("pool", 100);
  private LvmStorageSystem system;

  @BeforeEach
  void open() {
    var clock = InstantSource.fixed(Instant.parse("2026-03-01T12:00:00Z"));
    system =
        new LvmStorageSystem(
            "host", host, directory, LvmDriverConfig.defaults(), clock, new Random(1));
  }

  @ParameterizedTest
  @CsvSource({
    "'', a, THIN",
    "open, a, THIN",
    "skipped open, a, THIN",
    "skipped, a, THIN_SNAPSHOT",
    "read-only, a, THIN_SNAPSHOT",
    "read-only open, a, THIN_SNAPSHOT",
    "read-only skipped, lumeo.clone, THIN",
    "open, lumeo.managed, THIN_SNAPSHOT",
    "open, lumeo.origin=Volume-0000-0000-0000-0000-0000-000002, THIN"
  })
  void classifiesSnapshotsByUse(String state, String tag, Volume.Kind kind)
      throws StorageException {
    var base = host.thin("base", "pool", 10);
    base.readOnly = true;
    var disk = host.thin("disk", "pool", 10).of("base").tagged(tag);
    disk.skip = state.contains("skipped");
    disk.open = state.contains("open");
    disk.readOnly = state.contains("read-only");

    assertThat(volume("disk")).returns(kind, Volume::kind).returns(base.uuid, Volume::origin);
    assertThat(volume("base").kind()).isEqualTo(Volume.Kind.THIN);
  }

  @Test
  void duplicateFileSystemsAreSkippedAtBoot() throws StorageException {
    var home = host.thin("home", "pool", 10);
    var old = host.thin("kept", "pool", 10).of("home");
    old.skip = false;
    home.open = true;

    apply(new Change.CreateSnapshot(home.uuid, "snap", null, true, false, NONE));
    apply(new Change.CreateClone(home.uuid, "clone", true, NONE));
    apply(new Change.BeginCopy(pool.uuid, "copy", EXTENT, null, "s", "o", Instant.EPOCH, NONE));
    system.apply(
        system.plan(new Change.RollBack(home.uuid, old.uuid, true, null)), ProgressMonitor.none());

    assertThat(List.of("snap", "clone", "copy", "kept"))
        .allMatch(name -> host.named(name).skip && host.named(name).active);
  }

  @ParameterizedTest
  @CsvSource({"7, 0, false", "0, 5, false", "0, 0, true"})
  void aPoolOfAnotherProgramGrowsAndTakesNoVolumes(int transaction, int used, boolean open)
      throws StorageException {
    runWithoutLvmsTransactions("vg-pool", transaction, used);
    pool.open = open;

    apply(new Change.ExtendPoolData(pool.uuid, 120 * EXTENT));

    assertThat(pool().supports(StorageCapability.THIN_SNAPSHOT)).isFalse();
    assertRefused(new Change.CreateVolume(pool.uuid, "v", EXTENT, NONE), "containerd");
  }

  @Test
  void aNewPoolAndOneFromABackupAreNotOfAnotherProgram() throws StorageException {
    runWithoutLvmsTransactions("vg-pool", 0, 0);
    apply(new Change.CreateVolume(pool.uuid, "v", EXTENT, NONE));

    runWithoutLvmsTransactions("vg-pool-tpool", 1, 5);
    assertRefused(new Change.ExtendPoolData(pool.uuid, 120 * EXTENT), "vgcfgrestore");
  }

  private void runWithoutLvmsTransactions(String device, int transaction, int used) {
    pool.transaction = 0;
    host.statuses =
        "%s: 0 819200 thin-pool %d 1/1024 %d/6400 - rw -\n".formatted(device, transaction, used);
  }

  @ParameterizedTest
  @ValueSource(strings = {"cache", "writecache"})
  void aCachedVolumeHasTheKindOfItsOrigin(String type) throws StorageException {
    var data = cached(host.add("data", "raid1", 10), type, "cache,pool");

    assertThat(volume("data"))
        .returns(Volume.Kind.THICK, Volume::kind)
        .returns(null, Volume::origin)
        .returns(new RaidLayout(1, 2), Volume::layout);
    var growth = new Change.ExtendVolume(data.uuid, 15 * EXTENT, Change.FileSystemResize.LEAVE);
    assertThat(system.plan(growth).expected())
        .contains("vg: 10 extents (40 MiB) will be allocated");
    apply(new Change.CreateSnapshot(data.uuid, "s", STORE, true, true, NONE));
  }

  @ParameterizedTest
  @CsvSource({
    "'', '', refresh needed, DEGRADED",
    "partial, '', partial, DEGRADED",
    "partial, partial, '', FAILED",
    "failed, '', '', FAILED"
  })
  void aCachedVolumeHasTheHealthOfItsParts(
      String whole, String cache, String raid, HealthStatus.State state) throws StorageException {
    cached(host.add("data", "raid1", 10), "cache", "cache,pool").health = whole;
    host.named("fast").health = cache;
    host.named("data_corig").health = raid;

    assertThat(volume("data").health().state()).isEqualTo(state);
  }

  @Test
  void aPoolWithCachedDataGrows() throws StorageException {
    cached(host.add("pool_tdata", "raid1", 100), "cache", "cache,pool").hidden = true;

    assertThat(pool().layout()).isEqualTo(new RaidLayout(1, 2));
    apply(new Change.ExtendPoolData(pool.uuid, 120 * EXTENT));
  }

  @Test
  void aCacheVolumeNeedsANewerLvmForSnapshots() throws StorageException {
    var data = cached(host.thick("data", 10), "cache", "cache,cachevol");
    var snapshot = new Change.CreateSnapshot(data.uuid, "s", STORE, true, true, NONE);
    assertRefused(snapshot, "LVM 2.03.16 cannot snapshot");

    host.version = "2.03.24";
    apply(snapshot);
  }

  @Test
  void aCachedThinVolumeDrawsFromItsPoolAndHasNoSnapshots() throws StorageException {
    var data = cached(host.thin("data", "pool", 10), "cache", "cache,pool");

    assertThat(volume("data"))
        .returns(Volume.Kind.THIN, Volume::kind)
        .returns(pool.uuid, Volume::pool);
    assertThat(volume("data").capabilities()).containsExactly(StorageCapability.EXTEND_ONLINE);
    assertRefused(new Change.CreateClone(data.uuid, "c", true, NONE), "cache its pool instead");
  }

  @Test
  void aVdoVolumeIsFoundByItsGroup() throws StorageException {
    host.add("vpool", "vdo,pool", 10);
    host.add("data", "vdo,sparse", 10).pool = "vpool";

    assertThat(volume("data").kind()).isEqualTo(Volume.Kind.OTHER);
  }

  @Test
  void aPoolsOptionsAreShownAndSet() throws StorageException {
    assertThat(pool().properties())
        .hasToString(
            "auto-extend=off discard=passdown error-if-no-space=false zero-new-blocks=true");
    var change = Change.SetProperties.of(pool.uuid, PropertyTable.ERROR_IF_NO_SPACE, true);
    assertThat(system.plan(change).steps().getLast().undo())
        .endsWith("--errorwhenfull", "n", "vg/pool");

    apply(change);

    assertThat(pool().properties().withoutDefaults()).hasToString("error-if-no-space=true");
    assertThat(system.plan(change).isEmpty()).isTrue();
  }

  /// Hides a volume behind another of its name, as LVM does.
  private SimulatedHost.LogicalVolume cached(
      SimulatedHost.LogicalVolume origin, String type, String cacheLayout) {
    var front = host.add(origin.name, type, origin.extents);
    origin.called(origin.name + "_corig").hidden = true;
    host.add("fast", cacheLayout, 2).hidden = true;
    front.origin = origin.name;
    front.pool = "fast";
    return front;
  }

  private Volume volume(String name) throws StorageException {
    return system.inventory().volume("vg/" + name).orElseThrow();
  }

  private Pool pool() throws StorageException {
    return system.inventory().pool(pool.uuid).orElseThrow();
  }

  private void apply(Change change) throws StorageException {
    assertThat(system.apply(system.plan(change), ProgressMonitor.none()).result())
        .isEqualTo(PlanOutcome.Result.DONE);
  }

  private void assertRefused(Change change, String why) {
    assertThatThrownBy(() -> system.plan(change))
        .isInstanceOf(StorageException.class)
        .hasMessageContaining(why);
  }
}
