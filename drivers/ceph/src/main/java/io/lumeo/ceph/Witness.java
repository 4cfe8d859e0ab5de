package io.lumeo.ceph;

import io.lumeo.common.text.Words;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.Busy;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// What a plan must know of one image and a listing does not say. Without a reader, as for advice,
/// it answers by the listing alone.
///
/// @param mappings by specs
record Witness(@Nullable CephReader reader, Map<String, Mapping> mappings) {
  Optional<Mapping> mapping(Item item) {
    return Mapping.of(item, mappings);
  }

  Optional<String> mountPoint(Item item) {
    return mapping(item).flatMap(Mapping::mountPoint);
  }

  /// Who has it open, if anybody is known to. Ceph does not say who reads a snapshot elsewhere.
  Optional<String> user(Item item) throws StorageFailure {
    var device = mapping(item).map(Mapping::device);
    if (device.isPresent() || item.isSnapshot() || item.image().inCephsTrash()) {
      return device;
    }
    if (reader == null) {
      return item.image().locked() ? Optional.of("a client") : Optional.empty();
    }
    return reader.watchers(item).stream().findFirst();
  }

  void checkIdle(Item item) throws StorageFailure {
    var user = user(item);
    if (user.isPresent()) {
      throw new Busy(
          "'%s' is in use by %s; stop or unmap it there first"
              .formatted(item.name(), Words.printable(user.get())));
    }
  }

  /// Whether the image of a snapshot still is what that is.
  boolean isImageStill(Item snapshot) throws StorageFailure {
    return snapshot.sizeBytes() == snapshot.image().sizeBytes()
        && (reader == null
            || reader.isUnchangedSince(
                snapshot.namespace(), snapshot.image().name(), snapshot.name(), false));
  }
}
