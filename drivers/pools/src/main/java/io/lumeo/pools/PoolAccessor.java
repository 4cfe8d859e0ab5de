package io.lumeo.pools;

import io.lumeo.block.StorageException;
import io.lumeo.pools.SharedPoolConnection.PoolTask;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.plan.Change;
import io.lumeo.thin.ThinDevice;
import java.io.IOException;
import java.time.InstantSource;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Opens a pool for the time of a task, and reads its state. Thread-safe.
final class PoolAccessor {
  private final String name;
  private final SharedPoolConnection connections;
  private final InstantSource clock;

  /// The latest read of the pool, with the usage and clients of the last complete one.
  private volatile @Nullable PoolState lastState;

  PoolAccessor(String name, SharedPoolConnection connections, InstantSource clock) {
    this.name = name;
    this.connections = connections;
    this.clock = clock;
  }

  Optional<PoolState> lastState() {
    return Optional.ofNullable(lastState);
  }

  /// Opens the pool for the time of `work`.
  <T> T withPool(PoolTask<T> work) throws StorageException {
    try (var use = acquirePool()) {
      return use.call(work);
    } catch (IOException e) {
      throw StorageException.from("reach the pool of " + name, e);
    }
  }

  /// Like [#withPool], but a starting server waits for the end of `work`.
  <T> T changePool(PoolTask<T> work) throws StorageException {
    try (var use = acquirePool()) {
      return use.change(work);
    } catch (IOException e) {
      throw StorageException.from("reach the pool of " + name, e);
    }
  }

  SharedPoolConnection.PoolReference acquirePool() throws StorageException {
    try {
      return connections.acquire();
    } catch (IOException e) {
      throw StorageException.withContext("reach the pool of " + name, e);
    }
  }

  @FunctionalInterface
  interface DeviceTask<T> {
    T run(ThinDevice device) throws IOException;
  }

  <T> T withDevice(String uuid, String verb, DeviceTask<T> work) throws StorageException {
    return withPool(pool -> {
      var volume = PoolChangeValidator.requireVolume(readState(pool), uuid);
      try (var device = pool.volumes().openForCommand(volume.id())) {
        return work.run(device);
      } catch (IOException e) {
        throw StorageException.from("%s '%s'".formatted(verb, volume.name()), e);
      }
    });
  }

  /// Reads a state in which to look up volumes.
  PoolState readState(PoolHandle pool) throws StorageException {
    return readState(pool, InventoryScope.POOLS);
  }

  PoolState readState(PoolHandle pool, InventoryScope scope) throws StorageException {
    try {
      var state = PoolState.read(pool, scope, clock.instant());
      var last = lastState;
      lastState = last == null || state.isComplete() ? state : state.withUsageOf(last);
      return state;
    } catch (IOException e) {
      throw StorageException.withContext("read the pool state", e);
    }
  }

  PoolState stateFor(Change change, PoolHandle pool) throws StorageException {
    try {
      return PoolState.read(pool, change, clock.instant());
    } catch (IOException e) {
      throw StorageException.withContext("read the pool state", e);
    }
  }
}
