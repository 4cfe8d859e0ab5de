package io.lumeo.pools;

import static io.lumeo.pools.FaultInjectingPool.MIB;
import static io.lumeo.pools.FaultInjectingPool.NOW;
import static io.lumeo.pools.FaultInjectingPool.tags;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.Volume;
import io.lumeo.storage.VolumeCounts;
import io.lumeo.storage.VolumeDifference;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.testing.RecordCopy;
import io.lumeo.testing.SeededTest;
import io.lumeo.thin.PoolProgressMonitor;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// An index that follows the changes, and the inventory of a scope, must agree with a complete
/// inventory from a new index.
class ScopedInventoryTest {
  /// Few, so that they collide, between volumes and snapshots too.
  private static final List<String> NAMES = List.of("a", "b", "c", "d", "e", "f");

  @TempDir Path directory;

  private FaultInjectingPool pool;
  private PoolHandle handle;
  private PoolStorageSystem system;

  @BeforeEach
  void open() throws IOException {
    pool = new FaultInjectingPool(directory);
    pool.exports.add(
        new NbdExportView("", null, "nbd://h/x", MIB, false, 0, List.of(), IoCountersView.NONE));
    handle = new PoolHandle(pool.volumes, () -> pool.exports);
    system =
        new PoolStorageSystem(
            "pool", new KeptOpen(handle), directory.resolve("state"), () -> NOW, new Random(1));
  }

  @AfterEach
  void close() throws IOException {
    pool.close();
  }

  /// Keeps the handle and its index, as a server does.
  private record KeptOpen(PoolHandle handle) implements PoolConnector {
    @Override
    public PoolHandle connect() {
      return handle.nonClosingView();
    }

    @Override
    public List<String> options() {
      return List.of();
    }
  }

  @SeededTest(seeds = 3, nightly = 50)
  void everyScopeAgreesWithTheCompleteInventory(Random random) throws IOException {
    system.apply(
        system.plan(new Change.CreateVolume(pool.pool(), "a", MIB, tags())),
        ProgressMonitor.none());
    var patched = system.inventory();
    for (int step = 0; step < 120 && !patched.volumes().isEmpty(); step++) {
      var change = randomChange(random, patched);
      try {
        system.apply(system.plan(change), ProgressMonitor.none());
      } catch (StorageException.Refused | StorageException.NotFound _) {
        continue; // most random names are taken
      }
      var complete = pool.another().inventory();
      assertThat(system.inventory().volumes()).as("after %s", change).isEqualTo(complete.volumes());

      var affected = InventoryScope.affectedBy(List.of(change));
      var earlier = patched;
      patched = patched.updatedWith(affected, system.inventory(affected));
      assertThat(VolumeCounts.of(earlier).after(VolumeDifference.between(earlier, patched)))
          .isEqualTo(VolumeCounts.of(complete));
      assertThat(withoutAddresses(patched))
          .as("after %s", change)
          .isEqualTo(withoutAddresses(complete));

      for (var name : randomNames(random, complete)) {
        for (var depth : InventoryScope.Depth.values()) {
          assertAgrees(InventoryScope.of(name).to(depth), complete);
        }
      }
      if (random.nextInt(20) == 0) {
        writeToAnyVolume(complete, random);
        patched = system.inventory();
        assertThat(patched.volumes()).isEqualTo(pool.another().inventory().volumes());
      }
    }
  }

  /// An export whose name a change makes ambiguous gets its new address only with the next poll.
  private static Set<Volume> withoutAddresses(Inventory inventory) {
    return inventory.volumes().stream()
        .map(one ->
            one.withIdentity(
                one.uuid(),
                one.name(),
                RecordCopy.of(one.attributes()).set(Volume.Attributes::address).to("").build()))
        .collect(Collectors.toSet());
  }

  private void writeToAnyVolume(Inventory inventory, Random random) throws IOException {
    var writable = inventory.volumes().stream().filter(one -> !one.isSnapshot()).toList();
    if (!writable.isEmpty()) {
      pool.write(pick(random, writable).storedName(), 1);
    }
  }

  private Change randomChange(Random random, Inventory inventory) {
    var volume = pick(random, inventory.volumes());
    var uuid = volume.uuid();
    var name = pick(random, NAMES);
    return switch (random.nextInt(16)) {
      case 0, 1 -> new Change.CreateVolume(pool.pool(), name, MIB, tags());
      case 2 -> new Change.CreateClone(uuid, name, true, tags());
      case 3 -> new Change.Rename(uuid, name);
      case 4 -> new Change.Trash(uuid, Duration.ofDays(1));
      case 5 -> new Change.RestoreFromTrash(uuid);
      case 6 -> new Change.Delete(uuid);
      case 7 ->
          new Change.ExtendVolume(uuid, volume.sizeBytes() + MIB, Change.FileSystemResize.LEAVE);
      case 8 ->
          new Change.RollBack(
              volume.origin() == null ? uuid : volume.origin(), uuid, random.nextBoolean(), name);
      case 9 -> new Change.SetTags(uuid, tags(name), tags());
      case 10 ->
          new Change.BeginCopy(
              pool.pool(),
              name,
              MIB,
              null,
              "s" + random.nextInt(1000),
              "remote" + random.nextInt(2),
              NOW,
              tags(VolumeTags.copiedFrom("other", pick(random, NAMES))));
      case 11 ->
          new Change.CompleteCopy(
              inventory.volumes().stream()
                  .filter(Volume::isIncompleteCopy)
                  .findFirst()
                  .orElse(volume)
                  .uuid());
      default -> new Change.CreateSnapshot(uuid, name, null, true, true, tags());
    };
  }

  private static List<String> randomNames(Random random, Inventory inventory) {
    var name = pick(random, NAMES);
    var names =
        new ArrayList<>(
            List.of(
                name,
                "pool/" + name,
                name + "@" + pick(random, NAMES),
                name + "@latest",
                "pool",
                "aa"));
    if (!inventory.volumes().isEmpty()) {
      var volume = pick(random, inventory.volumes());
      var address = new VolumeNameResolver(inventory).address(volume).path();
      names.addAll(List.of(volume.uuid(), volume.storedName(), address));
    }
    return names;
  }

  private void assertAgrees(InventoryScope scope, Inventory complete) throws IOException {
    var part = scope.lookUp(system);
    var name = scope.names().getFirst();
    var own = complete.pools().getFirst();

    assertThat(part.pools().getFirst().health()).isEqualTo(own.health());
    assertThat(part.contents(own)).isEqualTo(complete.contents(own));
    assertThat(complete.volumes()).as("%s", scope).containsAll(part.volumes());
    List<Lookup> lookups =
        List.of(
            VolumeNameResolver::volume,
            VolumeNameResolver::snapshot,
            VolumeNameResolver::volumeOrSnapshot,
            VolumeNameResolver::trashed);
    for (var lookup : lookups) {
      assertThat(answer(part, lookup, name, scope))
          .as("%s", scope)
          .isEqualTo(answer(complete, lookup, name, scope));
    }
  }

  private interface Lookup {
    Volume find(VolumeNameResolver names, String name) throws StorageException;
  }

  /// What a command prints about the object, or its error.
  private static List<Object> answer(
      Inventory inventory, Lookup lookup, String name, InventoryScope scope) {
    var names =
        new VolumeNameResolver(inventory)
            .withTimeSelection(() -> NOW.plusSeconds(1L << 32).atZone(ZoneOffset.UTC));
    try {
      var volume = lookup.find(names, name);
      var address = names.address(volume);
      return List.of(
          volume,
          address,
          inventory.distinctNameOf(volume),
          names.isInTrash(address.path()),
          names.anyOrigin(volume),
          scope.depth() == InventoryScope.Depth.SNAPSHOTS
              ? inventory.snapshotsOf(volume.uuid())
              : List.of());
    } catch (StorageException e) {
      return List.of(e.getClass(), String.valueOf(e.getMessage()));
    }
  }

  private static <T> T pick(Random random, List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  @Test
  void theIndexIsRebuiltAfterMoreChangesThanThePoolRemembers() throws IOException {
    pool.createUnmanaged("gone");
    pool.createUnmanaged("busy");
    var _ = handle.index();
    pool.volumes.delete("gone", PoolProgressMonitor.NONE);
    for (int i = 0; i < 1500; i++) {
      pool.volumes.setTags("busy", Set.of("t" + i));
    }

    assertThat(system.inventory().volumes()).isEqualTo(pool.another().inventory().volumes());
  }

  @Test
  void anUnchangedVolumeIsNotIndexedAgain() throws IOException {
    var uuid = pool.createUnmanaged("v");
    var before = handle.index();
    assertThat(handle.index()).isSameAs(before);

    pool.volumes.createSnapshot("s", "v", Set.of());

    assertThat(handle.index().byUuid(uuid)).containsSame(before.byUuid(uuid).orElseThrow());
    assertThat(before.byStoredName("s")).isEmpty();
  }

  @Test
  void aPollMapsOnlyTheVolumesThatWereWrittenOrOpened() throws IOException {
    pool.createUnmanaged("idle");
    pool.createUnmanaged("written");
    var before = system.inventory().volumes();

    pool.write("written", 1);
    var after = system.inventory().volumes();

    assertThat(after.getFirst()).isSameAs(before.getFirst());
    assertThat(after.getLast().allocatedBytes()).isPositive();
    pool.connectClient("idle");
    assertThat(system.inventory().volumes().getFirst().open()).isTrue();
  }

  @Test
  void theTotalsOfThePoolCountSnapshotsSeparately() throws IOException {
    pool.volumes.createVolume("v", 16 * MIB, Set.of(), null, null);
    pool.volumes.createVolume("w", 24 * MIB, Set.of(), null, null);
    pool.volumes.createSnapshot("s", "w", Set.of());
    pool.volumes.createClone("c", "s", Set.of());

    var view = handle.pool();

    assertThat(view.volumeCount()).isEqualTo(3);
    assertThat(view.snapshotCount()).isEqualTo(1);
    assertThat(view.virtualSizeBytes()).isEqualTo(88 * MIB);
    assertThat(view.overProvisioning()).isEqualTo(5.5);
    assertThat(view.overProvisioningWithoutSnapshots()).isEqualTo(4.0);
  }

  @Test
  void theVirtualSizeSaturatesOnOverflow() throws IOException {
    for (int i = 0; i < 9; i++) {
      pool.volumes.createVolume("v" + i, 1L << 60, Set.of(), null, null);
    }

    assertThat(handle.pool().virtualSizeBytes()).isEqualTo(Long.MAX_VALUE);
  }
}
