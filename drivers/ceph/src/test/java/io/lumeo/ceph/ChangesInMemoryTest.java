package io.lumeo.ceph;

import io.lumeo.storage.StorageFailure;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;

/// The suite on a Ceph in memory.
class ChangesInMemoryTest extends ChangesSuite {
  @Override
  Client open(Path directory) throws StorageFailure {
    return Client.of(new MemoryCeph(), Map.of(), directory, InstantSource.system());
  }

  @Override
  void createTenant() throws StorageFailure {
    ceph().rbd("namespace", "create", "rbd/tenant");
  }
}
