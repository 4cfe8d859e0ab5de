package io.lumeo.thin.volume;

import io.lumeo.block.StorageException;
import io.lumeo.thin.Pool;
import io.lumeo.thin.ThinDevice;
import io.lumeo.thin.ThinId;
import java.io.IOException;

/// Grows and shrinks volumes, and detects a concurrent resize or rollback. Thread-safe.
final class VolumeResizer {
  private final Pool pool;
  private final VolumeRegistry registry;

  VolumeResizer(Pool pool, VolumeRegistry registry) {
    this.pool = pool;
    this.registry = registry;
  }

  Volume resize(ThinId id, long sizeBytes) throws IOException {
    VolumeRules.checkSize(sizeBytes);
    return resize(resizable(id), sizeBytes);
  }

  Volume resize(ThinId id, long fromBytes, long sizeBytes) throws IOException {
    VolumeRules.checkSize(sizeBytes);
    var before = resizable(id);
    if (before.sizeBytes() != fromBytes) {
      throw changedMeanwhile(before);
    }
    return resize(before, sizeBytes);
  }

  private Volume resize(Volume before, long sizeBytes) throws IOException {
    return sizeBytes < before.sizeBytes() ? shrink(before, sizeBytes) : record(before, sizeBytes);
  }

  private Volume resizable(ThinId id) throws IOException {
    try (var _ = registry.lock()) {
      registry.requireWritable();
      var volume = registry.known(id);
      if (volume.isSnapshot()) {
        throw new StorageException.InvalidArgument(
            "cannot resize '%s': it is a snapshot; clone it and resize the clone"
                .formatted(volume.name()));
      }
      return volume;
    }
  }

  /// Runs without the lock until the size is recorded, because it may wait for another thread to
  /// free space.
  private Volume shrink(Volume before, long sizeBytes) throws IOException {
    try (var device = registry.open(before.id())) {
      var shrink = shrink(device, before, sizeBytes);
      try {
        // Otherwise a power failure could keep the old mappings, exposing them when the volume
        // grows.
        device.flush();
        return recordShrunk(before, device, shrink, sizeBytes);
      } catch (IOException | RuntimeException e) {
        openAsListed(device, shrink, e);
        throw e;
      }
    }
  }

  private static ThinDevice.Shrink shrink(ThinDevice device, Volume before, long sizeBytes)
      throws IOException {
    try {
      return device.shrink(sizeBytes);
    } catch (StorageException.Busy e) {
      throw changedMeanwhile(before, e);
    }
  }

  private Volume recordShrunk(
      Volume before, ThinDevice device, ThinDevice.Shrink shrink, long sizeBytes)
      throws IOException {
    try (var _ = registry.lock()) {
      // A rollback to a snapshot of the old size changes nothing in the catalog.
      device.requireInForce(shrink);
      return record(before, sizeBytes);
    } catch (StorageException.Busy e) {
      throw changedMeanwhile(before, e);
    }
  }

  /// Resets open handles to the catalog's size after a failed shrink.
  private void openAsListed(ThinDevice device, ThinDevice.Shrink shrink, Exception cause) {
    try (var _ = registry.lock()) {
      device.takeBack(shrink, registry.known(device.id()).sizeBytes());
    } catch (StorageException e) {
      cause.addSuppressed(e);
    }
  }

  private Volume record(Volume before, long sizeBytes) throws IOException {
    try (var _ = registry.lock()) {
      var now = registry.known(before.id());
      if (now.sizeBytes() != before.sizeBytes()) {
        throw changedMeanwhile(now);
      }
      var after = registry.update(now, volume -> volume.withSize(sizeBytes));
      pool.setSize(before.id(), sizeBytes);
      return after;
    }
  }

  private static StorageException changedMeanwhile(Volume volume, StorageException cause) {
    var changed = changedMeanwhile(volume);
    changed.initCause(cause);
    return changed;
  }

  private static StorageException changedMeanwhile(Volume volume) {
    return new StorageException.Busy(
        "the size of '%s' was changed concurrently; check it and retry if needed"
            .formatted(volume.name()));
  }
}
