package io.lumeo.pools;

import io.lumeo.storage.OwnTags;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The state of a pool at one moment, for planning and for checking steps.
///
/// Indexed by uuid and by name: a pool can have 100,000 volumes, and an inventory looks up the
/// origin and clients of each.
final class PoolState {
  /// How often a concurrently changing pool is read again.
  private static final int LOOKS = 5;

  private final PoolView pool;
  private final List<VolumeView> volumes;
  private final List<ExportView> exports;
  private final Instant takenAt;
  private final Map<String, VolumeView> byUuid;
  private final Map<String, VolumeView> byName;

  /// The clients of each volume, by its name.
  private final Map<String, List<String>> clients = new HashMap<>();

  PoolState(PoolView pool, List<VolumeView> volumes, List<ExportView> exports, Instant takenAt) {
    this(
        pool,
        volumes,
        index(volumes, VolumeView::uuid),
        index(volumes, VolumeView::name),
        exports,
        takenAt);
  }

  private PoolState(
      PoolView pool,
      List<VolumeView> volumes,
      Map<String, VolumeView> byUuid,
      Map<String, VolumeView> byName,
      List<ExportView> exports,
      Instant takenAt) {
    this.pool = pool;
    this.volumes = volumes;
    this.byUuid = byUuid;
    this.byName = byName;
    this.exports = exports;
    this.takenAt = takenAt;
    for (var export : exports) {
      var all = clients.computeIfAbsent(export.name(), _ -> new ArrayList<>());
      all.addAll(export.clients());
      // A client still connecting is not identified yet.
      int unknown = export.connectionCount() - export.clients().size();
      all.addAll(Collections.nCopies(Math.max(0, unknown), "a client"));
    }
  }

  private static Map<String, VolumeView> index(
      List<VolumeView> volumes, Function<VolumeView, String> key) {
    var index = HashMap.<String, VolumeView>newHashMap(volumes.size());
    volumes.forEach(volume -> index.put(key.apply(volume), volume));
    return index;
  }

  /// Reads a pool's state. It is consistent unless others change the pool all the time; then each
  /// volume is right by itself, and the sequence is that before the listing, so that [#refreshed]
  /// does not take the list for current.
  static PoolState read(VolumeService service, Instant now) throws IOException {
    var pool = service.pool();
    for (int look = 1; ; look++) {
      var volumes = service.list();
      var exports = service.exports();
      var after = service.pool();
      boolean isConsistent = after.sequence() == pool.sequence();
      if (isConsistent || look == LOOKS) {
        return new PoolState(isConsistent ? after : pool, volumes, exports, now);
      }
      pool = after;
    }
  }

  /// This state brought up to date for planning. The volumes are listed again only if the pool's
  /// sequence has moved, so what they map may be out of date.
  ///
  /// @param withClients whether the plan depends on who is connected; if not, nobody may seem to be
  PoolState refreshed(VolumeService service, boolean withClients, Instant now) throws IOException {
    var current = service.pool();
    if (current.sequence() != pool.sequence() || !current.uuid().equals(pool.uuid())) {
      return read(service, now);
    }
    return new PoolState(
        current, volumes, byUuid, byName, withClients ? service.exports() : List.of(), now);
  }

  PoolView pool() {
    return pool;
  }

  List<VolumeView> volumes() {
    return volumes;
  }

  List<ExportView> exports() {
    return exports;
  }

  Instant takenAt() {
    return takenAt;
  }

  Optional<VolumeView> volume(String uuid) {
    return Optional.ofNullable(byUuid.get(uuid));
  }

  Optional<VolumeView> named(String name) {
    return Optional.ofNullable(byName.get(name));
  }

  /// The volume of that name that the plan made.
  Optional<VolumeView> made(String name, String plan) {
    return named(name)
        .filter(volume -> OwnTags.runIn(volume.tags()).filter(plan::equals).isPresent());
  }

  /// A volume's network clients: one entry per connection.
  List<String> clients(VolumeView volume) {
    return clients.getOrDefault(volume.name(), List.of());
  }

  /// The uuid of a volume's origin, or null if it has none or it is unknown. A volume younger than
  /// this one only reuses the name of a deleted origin. A copy from another system has the volume
  /// there as its origin, whatever it began as here.
  @Nullable String origin(VolumeView volume) {
    var tagged = OwnTags.originIn(volume.tags());
    if (volume.origin() == null
        || OwnTags.copiedIn(volume.tags()).isPresent()
        || tagged.flatMap(this::volume).isPresent()) {
      return tagged.orElse(null);
    }
    return named(volume.origin())
        .filter(origin -> !isYounger(origin, volume))
        .map(VolumeView::uuid)
        .or(() -> tagged)
        .orElse(null);
  }

  static boolean isYounger(VolumeView one, VolumeView other) {
    var born = one.createdAt();
    var otherBorn = other.createdAt();
    return born != null && otherBorn != null && born.isAfter(otherBorn);
  }
}
