package io.lumeo.cluster.driver;

import io.lumeo.cluster.protocol.status.VolumeInfo;
import io.lumeo.common.text.Words;
import io.lumeo.storage.StorageFailure;
import java.util.Optional;

/// The volumes that a plan can look up: by asking the masters, or in the last inventory. A plan
/// reads only those that it names, so it costs the same among 10,000.
@FunctionalInterface
interface Catalog {
  /// The masters also accept a stored name.
  Optional<VolumeInfo> find(String uuid) throws StorageFailure;

  /// The volume or snapshot of that uuid.
  ///
  /// @throws StorageFailure.NotFound if it is not there
  default VolumeInfo get(String uuid) throws StorageFailure {
    return find(uuid)
        .orElseThrow(() ->
            new StorageFailure.NotFound(
                "there is no volume %s in the pool; look at the inventory"
                    .formatted(Words.printable(uuid))));
  }
}
