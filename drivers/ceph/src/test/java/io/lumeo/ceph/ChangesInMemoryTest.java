package io.lumeo.ceph;

import io.lumeo.storage.StorageSystemException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;

/// The suite on a Ceph in memory.
class ChangesInMemoryTest extends ChangesSuite {
  @Override
  Client open(Path directory) throws StorageSystemException {
    return Client.of(new MemoryCeph(), Map.of(), directory, InstantSource.system());
  }

  @Override
  void createTenant() throws StorageSystemException {
    ceph().rbd("namespace", "create", "rbd/tenant");
  }
}
