package io.lumeo.ceph;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Busy;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.Message;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Queries image state that planning needs and a listing lacks, such as active clients. Without a
/// reader, as in previews, it uses only the listing.
///
/// @param mappings keyed by spec
record RbdImageUsageProbe(
    @Nullable CephStateReader reader, Map<String, RbdDeviceMapping> mappings) {
  Optional<RbdDeviceMapping> mapping(RbdVolume item) {
    return RbdDeviceMapping.of(item, mappings);
  }

  Optional<String> mountPoint(RbdVolume item) {
    return mapping(item).flatMap(RbdDeviceMapping::mountPoint);
  }

  /// Returns a known client of the volume. Ceph does not report remote readers of a snapshot.
  Optional<String> user(RbdVolume item) throws StorageException {
    var device = mapping(item).map(RbdDeviceMapping::device);
    if (device.isPresent() || item.isSnapshot() || item.image().inRbdTrash()) {
      return device;
    }
    if (reader == null) {
      return item.image().locked() ? Optional.of("a client") : Optional.empty();
    }
    return reader.watchers(item).stream().findFirst();
  }

  void checkNotInUse(RbdVolume item) throws StorageException {
    var user = user(item);
    if (user.isPresent()) {
      throw new Busy(
          Message.of(
              "'%s' is in use by %s; stop the client or unmap the image first",
              item.name(), HumanFormat.sanitize(user.get())));
    }
  }

  /// Whether a snapshot's image is unchanged since the snapshot.
  boolean imageMatchesSnapshot(RbdVolume snapshot) throws StorageException {
    return snapshot.sizeBytes() == snapshot.image().sizeBytes()
        && (reader == null
            || reader.isUnchangedSince(
                snapshot.namespace(), snapshot.image().name(), snapshot.name(), false));
  }
}
