package io.lumeo.service.server;

import io.lumeo.block.StorageException;
import io.lumeo.pools.NbdExportView;
import io.lumeo.pools.PoolAllocationView;
import io.lumeo.pools.PoolHandle;
import io.lumeo.pools.PoolStatusLineView;
import io.lumeo.pools.ThinPoolView;
import io.lumeo.service.client.RemoteDriverMessages;
import io.lumeo.storage.iostat.IoSample;
import io.lumeo.storage.iostat.JobIoMeter;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// The details and exports of the pool that this process serves. Any other system is not found.
/// Thread-safe.
public record ServedPoolService(StorageSystemRegistry systems, PoolHandle volumes) {

  /// Returns the pool's details without taking an inventory, since clients poll it every second.
  ///
  /// @throws IOException if the system is not the served pool
  public ThinPoolView pool(String system, String name) throws IOException {
    systems.served(system);
    var pool = volumes.pool();

    if (!List.of(pool.name(), pool.uuid(), RemoteDriverMessages.OWN).contains(name)) {
      throw new StorageException.NotFound(
          "pool '%s' does not exist; the served pool is '%s'".formatted(name, pool.name()));
    }
    return pool;
  }

  /// Lists the NBD exports.
  ///
  /// @throws IOException if the system is not the served pool
  public List<NbdExportView> exports(String system) throws IOException {
    systems.served(system);
    return volumes.exports();
  }

  /// Returns the I/O counters of the pool, and of this server's jobs on it.
  ///
  /// @throws IOException if the system is not the served pool
  public IoSample ioCounters(String system) throws IOException {
    systems.served(system);
    var pool = volumes.volumes().uuid().toString();
    var jobs = JobIoMeter.running().sources().stream().filter(job -> job.uuid().equals(pool));
    return volumes.ioCounters().plus(IoSample.of(jobs.toList()));
  }

  /// Finds an export by any name that an NBD client can use, even if it is not listed.
  ///
  /// @throws IOException if the system is not the served pool, or the name is ambiguous
  public Optional<NbdExportView> export(String system, String name) throws IOException {
    var listed = exports(system).stream().filter(export -> export.name().equals(name)).findFirst();
    return listed.isPresent() ? listed : volumes.export(name);
  }

  /// Returns the dm-thin status.
  ///
  /// @throws IOException if the system is not the served pool
  public PoolStatusLineView status(String system, String name) throws IOException {
    pool(system, name);
    return volumes.status();
  }

  /// A map of the data device, divided into `parts`.
  ///
  /// @throws IOException if the system is not the served pool
  public PoolAllocationView allocation(String system, String name, int parts) throws IOException {
    pool(system, name);
    return volumes.allocation(parts);
  }
}
