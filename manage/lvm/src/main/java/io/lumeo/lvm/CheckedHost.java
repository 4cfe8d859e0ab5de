package io.lumeo.lvm;

import io.lumeo.storage.Advice;
import io.lumeo.storage.Advisor;
import io.lumeo.storage.Change;
import io.lumeo.storage.Health;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Volume;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/// A [Checkup] with indexes, and the questions that its checks ask.
record CheckedHost(
    Advisor advisor,
    Checkup lvm,
    Map<String, Pool> poolsByUuid,
    Map<String, Volume> volumesByUuid,
    Map<String, List<Volume>> volumesByPool) {

  static CheckedHost of(Advisor advisor, Checkup lvm) {
    var inventory = advisor.inventory();
    return new CheckedHost(
        advisor,
        lvm,
        inventory.pools().stream()
            .collect(Collectors.toMap(Pool::uuid, Function.identity(), (one, _) -> one)),
        inventory.volumes().stream()
            .collect(Collectors.toMap(Volume::uuid, Function.identity(), (one, _) -> one)),
        inventory.volumes().stream().collect(Collectors.groupingBy(Volume::pool)));
  }

  Inventory inventory() {
    return advisor.inventory();
  }

  /// The group that a thin pool lies in, or the pool itself when it lies in none.
  Pool groupOf(Pool pool) {
    return poolsByUuid.getOrDefault(String.valueOf(pool.parent()), pool);
  }

  Optional<Pool> poolOf(Volume volume) {
    return Optional.ofNullable(poolsByUuid.get(volume.pool()));
  }

  Optional<Pool> groupOf(Volume volume) {
    return poolOf(volume).map(this::groupOf);
  }

  List<Volume> volumesIn(Pool pool) {
    return volumesByPool.getOrDefault(pool.uuid(), List.of());
  }

  Optional<Volume> originOf(Volume snapshot) {
    return Optional.ofNullable(volumesByUuid.get(String.valueOf(snapshot.origin())));
  }

  Optional<Checkup.ThinPool> thinPool(Pool pool) {
    return lvm.thinPool(pool.uuid());
  }

  Optional<Checkup.LogicalVolume> facts(Volume volume) {
    return lvm.volume(volume.uuid());
  }

  /// `group/pool`, as LVM's commands take it; a group's own name.
  String name(Pool pool) {
    var group = groupOf(pool);
    return group.uuid().equals(pool.uuid()) ? pool.name() : group.name() + "/" + pool.name();
  }

  /// `group/volume`, as LVM's commands take it.
  String name(Volume volume) {
    return groupOf(volume).map(group -> group.name() + "/").orElse("") + volume.name();
  }

  /// Whether something that cannot be mended by space is wrong with a volume.
  static boolean isLost(Volume volume) {
    return volume.health().state() == Health.State.INVALID
        || volume.health().state() == Health.State.FAILED;
  }

  /// The advice to do a task for the group, pool or volume of that uuid.
  List<Advice> maintain(String uuid, Change.Maintenance task) {
    return advisor.propose(new Change.Maintain(uuid, task));
  }
}
