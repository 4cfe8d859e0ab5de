package io.lumeo.thin.volume;

import io.lumeo.block.StorageException;
import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.thin.MappingLogReplayer;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.disk.PoolDisk;
import io.lumeo.thin.log.MappingLogStore;
import java.io.Closeable;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Starts a pool's mapping log for its first reconnecting writer, and handles the log of a killed
/// process. Thread-safe.
///
/// **Rule:** a log stays pending until it is replayed, or the clients that rely on it are detached.
final class MappingLogManager implements Closeable {
  private static final System.Logger LOG = System.getLogger(MappingLogManager.class.getName());

  private final ThinVolumeManager volumes;

  // Guarded by the registry's lock.
  private @Nullable MappingLogFile started;
  private boolean isWanted;
  private boolean isSuspended;
  private String lastFailure = "";

  MappingLogManager(ThinVolumeManager volumes) {
    this.volumes = volumes;
  }

  /// Replays or rejects a pending log before its pool is opened. A read-only pool leaves it to a
  /// later process, and serves none of its clients.
  static void recover(
      PoolFiles files, PoolDisk metadata, PoolDisk data, VolumeCatalog catalog, PoolOptions options)
      throws IOException {
    if (!MappingLogFile.isPending(files)) {
      return;
    }
    if (options.readOnly()) {
      withoutClients(catalog).forEach(catalog::setHoldersInMemory);
      return;
    }
    try (var log = MappingLogFile.open(files, metadata, data)) {
      try {
        catalog.removeShutdownRecord();
        long changes = new MappingLogReplayer(log, metadata, data, options).replay();
        LOG.log(Level.DEBUG, "replayed {0} changes from {1}", changes, files.mappingLog());
      } catch (StorageException.OutOfSpace e) {
        throw e; // its clients keep waiting for an attempt that finds space
      } catch (IOException e) {
        LOG.log(
            Level.WARNING,
            "cannot replay {0}: {1}. Unflushed writes may be lost, so any mounts and guests that are left from before get errors from this pool; mount or start them again",
            files.mappingLog(),
            e.getMessage());
        for (var entry : withoutClients(catalog).entrySet()) {
          catalog.setHolders(entry.getKey(), entry.getValue());
        }
      }
      MappingLogReplayer.dismiss(log.file());
    }
  }

  /// Starts the log if it can. Otherwise the pool commits each new mapping, until the next call.
  void start() throws IOException {
    try (var _ = volumes.registry.lock()) {
      isWanted = true;
      if (!volumes.registry.isIntact()) {
        stop(); // before a client whose writes were reverted can reconnect
      } else if (started == null && !isSuspended) {
        started = tryStart();
      }
    }
  }

  /// Stops the log before the pool changes its directory.
  ///
  /// @throws StorageException.OutOfSpace if the disk is full; the log then continues
  void suspend() throws IOException {
    try (var _ = volumes.registry.lock()) {
      isSuspended = true;
      stop();
    }
  }

  void resume() throws IOException {
    try (var _ = volumes.registry.lock()) {
      isSuspended = false;
      if (isWanted) {
        start();
      }
    }
  }

  @Override
  public void close() throws IOException {
    isSuspended = true;
    if (started != null) {
      started.close();
    }
  }

  private void stop() throws IOException {
    var log = started;
    if (log == null) {
      return;
    }
    try {
      volumes.pool.stopLog();
    } catch (StorageException.OutOfSpace e) {
      throw e;
    } catch (IOException e) {
      LOG.log(
          Level.WARNING,
          "detaching the mounts and guests of this host, which may have lost unflushed writes: {0}",
          e.getMessage());
      withoutClients(volumes.catalog).forEach(volumes.catalog::setHoldersInMemory);
    }
    started = null;
    log.close();
  }

  private @Nullable MappingLogFile tryStart() throws IOException {
    MappingLogFile log = null;
    try {
      log = MappingLogFile.open(volumes.files, volumes.metadataFile, volumes.dataFile);
      log.file().disableCopyOnWrite();
      log.file().extend(MappingLogStore.DEFAULT_BYTES);
      volumes.pool.startLog(log);
      return log;
    } catch (IOException e) {
      try (var _ = log) {
        LOG.log(
            e.toString().equals(lastFailure) ? Level.DEBUG : Level.WARNING,
            "first writes will be slow, because the mapping log cannot be started: {0}",
            e.getMessage());
        lastFailure = e.toString();
        return null;
      }
    }
  }

  /// The records that change if the log's clients are detached. Remote ones do not rely on it,
  /// because each of their writes is durable.
  private static Map<ThinDeviceId, VolumeHolders> withoutClients(VolumeCatalog catalog) {
    var changed = new HashMap<ThinDeviceId, VolumeHolders>();
    catalog
        .holders()
        .forEach((id, stored) -> {
          var living = VolumeHolderTable.living(stored);
          var rest =
              living.detach(it ->
                  it.mayWrite()
                      && (it.localLifetime().isPresent()
                          || it.client().equals(VolumeHolder.LOCAL)));
          if (!rest.equals(living)) {
            changed.put(id, rest);
          }
        });
    return changed;
  }
}
