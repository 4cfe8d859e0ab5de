package io.lumeo.copies.backup;

import static io.lumeo.copies.backup.BackupFixture.APPLIER;
import static io.lumeo.copies.backup.BackupFixture.MIB;
import static io.lumeo.copies.backup.BackupFixture.QUIET;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.SnapshotCopyRequest;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.testing.InMemoryStorageSystem;
import io.lumeo.testing.SeededTest;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/// Verifies that the mark of salvaged data follows that data through every operation.
class SalvageMarkModelTest {
  private final BackupFixture it = new BackupFixture(4 * MIB);
  private final InMemoryStorageSystem there = it.newHost("there");

  /// Whether each volume or snapshot must be marked.
  private final Map<Item, Boolean> model = new LinkedHashMap<>();

  private int names;

  private record Item(InMemoryStorageSystem system, String uuid) {
    Volume volume() {
      return system.contents().volume(uuid).orElseThrow();
    }
  }

  SalvageMarkModelTest() throws StorageException {}

  @SeededTest(seeds = 10)
  void markFollowsTheData(Random random) throws StorageException {
    var home = new Item(it.host, it.home);
    it.write(0, MIB);
    model.put(home, false);
    snapshot(home);
    for (int step = 0; step < 60; step++) {
      var volume = pick(random, item -> !item.volume().readOnly());
      var snapshot = pick(random, item -> item.volume().readOnly());
      switch (random.nextInt(8)) {
        case 0 -> mark(volume, !model.get(volume));
        case 1, 2 -> {
          volume.system.overwrite(volume.uuid, new VolumeRange(random.nextInt(4) * MIB, MIB));
          snapshot(volume);
        }
        case 3 -> createClone(snapshot);
        case 4 -> createClone(volume);
        case 5 -> rollBack(snapshot);
        case 6 -> copy(snapshot);
        default -> backUpAndRestore(snapshot);
      }
      model.forEach((item, isMarked) ->
          assertThat(item.volume().tags().contains(VolumeTags.SALVAGED))
              .as(item.volume().name())
              .isEqualTo(isMarked));
    }
  }

  @Test
  void transfersOfSalvagedVolumeStayIncremental() throws StorageException {
    var home = new Item(it.host, it.home);
    it.write(0, 4 * MIB);
    mark(home, true);
    var first = snapshot(home);
    it.backUp(first.volume());
    copy(first);
    assertThat(VolumeTags.isHeld(first.volume().tags())).isTrue();
    it.write(0, MIB);
    var second = snapshot(home);

    var backup = it.backUp(second.volume());

    assertThat(backup.backup().salvaged()).isTrue();
    assertThat(backup.readBytes()).isEqualTo(MIB);
    assertThat(copy(second)).isEqualTo(MIB);
    assertThat(VolumeTags.isHeld(first.volume().tags())).isFalse();
  }

  private Item pick(Random random, Predicate<Item> filter) {
    var items = model.keySet().stream().filter(filter).toList();
    return items.get(random.nextInt(items.size()));
  }

  private void mark(Item volume, boolean isMarked) throws StorageException {
    var tag = new TreeSet<>(Set.of(VolumeTags.SALVAGED));
    APPLIER.apply(
        volume.system,
        isMarked
            ? new Change.SetTags(volume.uuid, tag, new TreeSet<>())
            : new Change.SetTags(volume.uuid, new TreeSet<>(), tag));
    model.put(volume, isMarked);
  }

  private Item snapshot(Item volume) throws StorageException {
    var name = nextName();
    APPLIER.apply(
        volume.system,
        new Change.CreateSnapshot(volume.uuid, name, null, false, true, new TreeSet<>()));
    return derived(volume, name);
  }

  private void createClone(Item source) throws StorageException {
    var name = nextName();
    APPLIER.apply(source.system, new Change.CreateClone(source.uuid, name, true, new TreeSet<>()));
    derived(source, name);
  }

  private void rollBack(Item snapshot) throws StorageException {
    var volume = new Item(snapshot.system, SnapshotCopier.originOf(snapshot.volume()));
    if (model.containsKey(volume)) {
      var safety = nextName();
      APPLIER.apply(volume.system, new Change.RollBack(volume.uuid, snapshot.uuid, true, safety));
      derived(volume, safety);
      model.put(volume, model.get(snapshot));
    }
  }

  /// Returns the bytes transferred.
  private long copy(Item snapshot) throws StorageException {
    var target = snapshot.system.equals(there) ? it.host : there;
    var pool = target.contents().pool("thin").orElseThrow().uuid();
    var copied =
        new SnapshotCopier(snapshot.system, target, APPLIER)
            .copy(
                new SnapshotCopyRequest(snapshot.uuid, pool, nextName(), new TreeSet<>(), "copy"),
                QUIET);
    model.put(new Item(target, copied.volume()), model.get(snapshot));
    return copied.transferredBytes();
  }

  private void backUpAndRestore(Item snapshot) throws StorageException {
    var backup =
        new SnapshotUploader(
                snapshot.system, snapshot.system.contents(), snapshot.volume(), it.repository)
            .upload(new SnapshotUploader.UploadOptions(nextName(), null, null), APPLIER, QUIET)
            .backup();
    assertThat(backup.salvaged()).isEqualTo(model.get(snapshot));

    var target = it.newHost("new");
    var downloader = it.downloader(backup.id(), target);
    var restored =
        backup.salvaged()
            ? downloader.salvage("restored", APPLIER).snapshot()
            : downloader.download("restored", APPLIER);
    assertThat(new Item(target, restored.volume()).volume().tags())
        .filteredOn(VolumeTags.SALVAGED::equals)
        .isEqualTo(backup.salvaged() ? List.of(VolumeTags.SALVAGED) : List.of());
    assertThat(snapshot.system.hasSameContent(snapshot.uuid, target, restored.volume())).isTrue();
  }

  private Item derived(Item source, String name) {
    var item =
        new Item(source.system, source.system.contents().volume("vg/" + name).orElseThrow().uuid());
    model.put(item, model.get(source));
    return item;
  }

  private String nextName() {
    it.store.advance(Duration.ofMinutes(1));
    return "n" + names++;
  }
}
