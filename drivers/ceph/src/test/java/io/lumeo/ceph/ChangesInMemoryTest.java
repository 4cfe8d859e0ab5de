package io.lumeo.ceph;

import io.lumeo.storage.StorageSystemException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;

/// The suite on a Ceph in memory.
class ChangesInMemoryTest extends CephDriverContract {
  @Override
  CephTestClient open(Path directory) throws StorageSystemException {
    return CephTestClient.of(new InMemoryCeph(), Map.of(), directory, InstantSource.system());
  }

  @Override
  void createTenant() throws StorageSystemException {
    ceph().rbd("namespace", "create", "rbd/tenant");
  }
}
