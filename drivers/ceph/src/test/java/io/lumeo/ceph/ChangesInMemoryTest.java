package io.lumeo.ceph;

import io.lumeo.block.StorageException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;

/// The suite on a Ceph in memory.
class ChangesInMemoryTest extends CephDriverContract {
  @Override
  CephTestClient open(Path directory) throws StorageException {
    return CephTestClient.of(new InMemoryCeph(), Map.of(), directory, InstantSource.system());
  }

  @Override
  void createTenant() throws StorageException {
    ceph().rbd("namespace", "create", "rbd/tenant");
  }
}
