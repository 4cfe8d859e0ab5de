package io.lumeo.thin.volume;

import io.lumeo.block.StorageException;
import io.lumeo.thin.ThinDevice;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.ThinPool;
import java.io.IOException;

/// Grows and shrinks volumes, and detects a concurrent resize or rollback. Thread-safe.
final class VolumeResizer {
  private final ThinPool pool;
  private final VolumeRegistry registry;

  VolumeResizer(ThinPool pool, VolumeRegistry registry) {
    this.pool = pool;
    this.registry = registry;
  }

  ThinVolume resize(ThinDeviceId id, long sizeBytes) throws IOException {
    VolumeValidator.checkSize(sizeBytes);
    return resize(requireResizable(id), sizeBytes);
  }

  ThinVolume resize(ThinDeviceId id, long fromBytes, long sizeBytes) throws IOException {
    VolumeValidator.checkSize(sizeBytes);
    var before = requireResizable(id);
    if (before.sizeBytes() != fromBytes) {
      throw concurrentResize(before);
    }
    return resize(before, sizeBytes);
  }

  private ThinVolume resize(ThinVolume before, long sizeBytes) throws IOException {
    return sizeBytes < before.sizeBytes()
        ? shrink(before, sizeBytes)
        : recordSize(before, sizeBytes);
  }

  private ThinVolume requireResizable(ThinDeviceId id) throws IOException {
    try (var _ = registry.lock()) {
      registry.requireWritable();
      var volume = registry.requireVolume(id);
      if (volume.isSnapshot()) {
        throw new StorageException.InvalidArgument(
            "cannot resize '%s': it is a snapshot; clone it and resize the clone"
                .formatted(volume.name()));
      }
      return volume;
    }
  }

  /// Runs without the lock until the size is recorded, because freeing the blocks may take long.
  private ThinVolume shrink(ThinVolume before, long sizeBytes) throws IOException {
    registry.holdersOf(before).requireUnused(before.name());
    try (var device = registry.openForCommand(before.id())) {
      var shrink = shrink(device, before, sizeBytes);
      try {
        // Otherwise a power failure could keep the old mappings, exposing them when the volume
        // grows.
        device.flush();
        return recordShrunk(before, device, shrink, sizeBytes);
      } catch (IOException | RuntimeException e) {
        restoreCatalogSize(device, shrink, e);
        throw e;
      }
    }
  }

  private static ThinDevice.PendingShrink shrink(
      ThinDevice device, ThinVolume before, long sizeBytes) throws IOException {
    try {
      return device.shrink(sizeBytes);
    } catch (StorageException.Busy e) {
      throw concurrentResize(before, e);
    }
  }

  private ThinVolume recordShrunk(
      ThinVolume before, ThinDevice device, ThinDevice.PendingShrink shrink, long sizeBytes)
      throws IOException {
    try (var _ = registry.lock()) {
      // A rollback to a snapshot of the old size changes nothing in the catalog.
      device.requireCurrent(shrink);
      return recordSize(before, sizeBytes);
    } catch (StorageException.Busy e) {
      throw concurrentResize(before, e);
    }
  }

  /// Resets open handles to the catalog's size after a failed shrink.
  private void restoreCatalogSize(
      ThinDevice device, ThinDevice.PendingShrink shrink, Exception cause) {
    try (var _ = registry.lock()) {
      device.abortShrink(shrink, registry.requireVolume(device.id()).sizeBytes());
    } catch (StorageException e) {
      cause.addSuppressed(e);
    }
  }

  private ThinVolume recordSize(ThinVolume before, long sizeBytes) throws IOException {
    try (var _ = registry.lock()) {
      var now = registry.requireVolume(before.id());
      if (now.sizeBytes() != before.sizeBytes()) {
        throw concurrentResize(now);
      }
      var after = registry.update(now, volume -> volume.withSize(sizeBytes));
      pool.setSize(before.id(), sizeBytes);
      return after;
    }
  }

  private static StorageException concurrentResize(ThinVolume volume, StorageException cause) {
    var changed = concurrentResize(volume);
    changed.initCause(cause);
    return changed;
  }

  private static StorageException concurrentResize(ThinVolume volume) {
    return new StorageException.Busy(
        "the size of '%s' was changed concurrently; check it and retry if needed"
            .formatted(volume.name()));
  }
}
