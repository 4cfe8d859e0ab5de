package io.lumeo.thin;

import io.lumeo.block.IsoInstant;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// The uuids of a pool and its volumes. All are name-based (RFC 9562, version 3): a volume's
/// follows from the pool's, its thin id and its creation time.
///
/// The [Catalogue] writes each down, since hashing thousands is a tenth of what a list costs. What
/// an older Lumeo wrote without one gets the same uuid by hashing. Thread-safe.
final class Uuids {
  private static final int LENGTH = 36;

  private record Known(@Nullable Instant createdAt, String uuid) {}

  private final Map<ThinId, Known> known = new ConcurrentHashMap<>();

  /// What the pool's uuid is made of unless it is [set][#setPool].
  private final String defaultName;

  private volatile @Nullable UUID pool;

  Uuids(String defaultName) {
    this.defaultName = defaultName;
  }

  /// The uuid of a pool that has this name.
  static UUID ofPool(String name) {
    return hash("lumeo pool " + name);
  }

  UUID pool() {
    var uuid = pool;
    if (uuid == null) {
      uuid = ofPool(defaultName);
      pool = uuid;
    }
    return uuid;
  }

  void setPool(UUID uuid) {
    pool = uuid;
  }

  String of(Volume volume) {
    var createdAt = volume.createdAt();
    var found = known.get(volume.id());
    if (found != null && Objects.equals(found.createdAt(), createdAt)) {
      return found.uuid();
    }
    var born = createdAt == null ? "" : IsoInstant.format(createdAt);
    return hash(pool() + " " + volume.id().value() + " " + born).toString();
  }

  /// Keeps a volume's uuid, in place of that of an earlier volume with its thin id.
  ///
  /// @throws IllegalArgumentException if it is none: uuids become parts of paths
  void remember(Volume volume, String uuid) {
    if (!isUuid(uuid)) {
      throw new IllegalArgumentException("it has no valid uuid");
    }
    known.put(volume.id(), new Known(volume.createdAt(), uuid));
  }

  private static boolean isUuid(String text) {
    var bytes = text.getBytes(StandardCharsets.ISO_8859_1);
    for (byte one : bytes) {
      if (one != '-' && (one < '0' || one > '9') && (one < 'a' || one > 'f')) {
        return false;
      }
    }
    return bytes.length == LENGTH;
  }

  void forget(ThinId id) {
    known.remove(id);
  }

  private static UUID hash(String name) {
    return UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8));
  }
}
