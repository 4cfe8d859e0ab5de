package io.lumeo.service.remote;

import static io.lumeo.service.remote.PoolSession.LONG_TIMEOUT;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.SpaceAccounting;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/// Asks another machine to measure the space of its pool's volumes and snapshots.
record SshPoolSpaceAccounting(RemotePoolConnector connector) implements SpaceAccounting {
  @Override
  public Map<String, Long> exclusiveBytes(Set<String> volumes, ProgressMonitor progress)
      throws StorageException {
    return freedBytes(volumes.stream().collect(Collectors.toMap(uuid -> uuid, Set::of)), progress);
  }

  @Override
  public Map<String, Long> freedBytes(Map<String, Set<String>> sets, ProgressMonitor progress)
      throws StorageException {
    return connector
        .call(new PoolRequest.MeasureSets(sets), PoolRequest.SetSizes.class, LONG_TIMEOUT)
        .freedBytes();
  }
}
