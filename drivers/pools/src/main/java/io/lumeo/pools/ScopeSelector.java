package io.lumeo.pools;

import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.naming.TimeExpression;
import io.lumeo.storage.naming.VolumeTags;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// Selects the volumes of an [InventoryScope] from a pool's index. It ignores the pool in a name,
/// because a candidate too many does no harm: `VolumeNameResolver` makes the final choice.
record ScopeSelector(PoolSummary pool, VolumeIndex index, InventoryScope scope) {
  /// Whether the scope is the whole pool.
  boolean selectsAll() {
    return scope.depth() == InventoryScope.Depth.SNAPSHOTS && namesPool();
  }

  /// The volumes that the names can denote.
  List<IndexedVolume> named() {
    return selectsAll()
        ? index.all()
        : scope.names().stream().flatMap(this::denoted).distinct().toList();
  }

  /// The volumes of the scope's inventory, by stored name.
  List<IndexedVolume> inventory() {
    if (selectsAll()) {
      return index.all();
    }
    var named = named();
    var pending = new ArrayDeque<>(named);
    contents().forEach(pending::add);
    named.forEach(one -> namesake(one).ifPresent(pending::add));
    var selected = new HashMap<String, IndexedVolume>();
    while (!pending.isEmpty()) {
      var one = pending.remove();
      if (selected.putIfAbsent(one.uuid(), one) == null) {
        var origin = origin(one);
        origin.ifPresent(pending::add);
        origin.flatMap(this::namesake).ifPresent(pending::add);
        withSameAddress(one).forEach(pending::add);
      }
    }
    return selected.values().stream().sorted(VolumeIndex.BY_NAME).toList();
  }

  private boolean namesPool() {
    return scope.names().stream()
        .map(ScopeSelector::withoutPool)
        .anyMatch(List.of("", pool.name(), pool.uuid())::contains);
  }

  private Stream<IndexedVolume> denoted(String path) {
    int at = path.lastIndexOf('@');
    if (at < 0) {
      return index.named(withoutPool(path));
    }
    var volume = withoutPool(path.substring(0, at));
    var snapshot = path.substring(at + 1);
    var volumes = index.named(volume).toList();
    var byTime =
        volumes.stream()
            .filter(_ -> TimeExpression.matches(snapshot) && !TimeExpression.isWeekday(snapshot))
            .flatMap(one -> index.derivedFrom(one.uuid()));
    var byName = index.named(snapshot).filter(belongsTo(volume));
    return Stream.concat(volumes.stream(), Stream.concat(byName, byTime));
  }

  private Stream<IndexedVolume> contents() {
    return switch (scope.depth()) {
      case OBJECT -> Stream.of();
      case VOLUMES -> namesPool() ? index.withoutSnapshots() : Stream.of();
      // A UUID also finds what is left of a deleted volume.
      case SNAPSHOTS ->
          Stream.concat(scope.names().stream(), named().stream().map(IndexedVolume::uuid))
              .distinct()
              .flatMap(index::derivedFrom);
    };
  }

  /// Tests whether a volume with this name or UUID is the origin, here or on the source of a copy.
  private Predicate<IndexedVolume> belongsTo(String volume) {
    var uuids = index.named(volume).map(IndexedVolume::uuid).toList();
    return one -> {
      var origin = Objects.requireNonNullElse(index.origin(one), "");
      return origin.equals(volume)
          || uuids.contains(origin)
          || copiedVolume(one).filter(volume::equals).isPresent();
    };
  }

  /// Whatever has or had the same `VOLUME@SNAPSHOT`, or the same name if it has no volume.
  private Stream<IndexedVolume> withSameAddress(IndexedVolume one) {
    if (index.ref(one).owner() == null) {
      return index.named(one.ownName()).filter(IndexedVolume::isInTrash);
    }
    var origin = origin(one).filter(it -> !it.isInTrash()).map(IndexedVolume::name);
    return origin
        .or(() -> copiedVolume(one))
        .map(volume -> index.named(one.ownName()).filter(belongsTo(volume)))
        .orElseGet(
            () -> Stream.concat(index.named(one.ownName()), index.named(one.volume().name())));
  }

  /// One other snapshot or volume with its name, which shows that the name alone is ambiguous.
  private Optional<IndexedVolume> namesake(IndexedVolume one) {
    return index
        .named(one.name())
        .filter(other -> other.name().equals(one.name()) && !other.uuid().equals(one.uuid()))
        .reduce((first, other) -> first.volume().isSnapshot() ? first : other);
  }

  private Optional<IndexedVolume> origin(IndexedVolume one) {
    return Optional.ofNullable(index.origin(one)).flatMap(index::byUuid);
  }

  private static Optional<String> copiedVolume(IndexedVolume one) {
    return VolumeTags.copiedVolumeIn(one.volume().tags());
  }

  private static String withoutPool(String path) {
    return path.substring(path.lastIndexOf('/') + 1);
  }
}
