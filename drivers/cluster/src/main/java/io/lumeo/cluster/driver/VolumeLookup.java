package io.lumeo.cluster.driver;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import io.lumeo.common.text.HumanFormat;
import java.util.Optional;

/// Looks up volumes for planning, from the masters or the last inventory. A plan reads only the
/// volumes that it names, so its cost does not depend on the volume count.
@FunctionalInterface
interface VolumeLookup {
  /// The masters also accept a stored name.
  Optional<VolumeInfo> find(String uuid) throws StorageException;

  /// The volume or snapshot of that uuid.
  ///
  /// @throws StorageException.NotFound if it is not there
  default VolumeInfo get(String uuid) throws StorageException {
    return find(uuid)
        .orElseThrow(() ->
            new StorageException.NotFound(
                "volume %s does not exist in the pool".formatted(HumanFormat.sanitize(uuid))));
  }
}
