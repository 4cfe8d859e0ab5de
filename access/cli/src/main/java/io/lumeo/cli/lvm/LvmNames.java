package io.lumeo.cli.lvm;

import io.lumeo.storage.NameResolver;
import io.lumeo.storage.OwnTags;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Volume;

/// Name lookups in LVM's own terms, for the commands that only LVM has.
final class LvmNames {
  private LvmNames() {}

  static Pool group(NameResolver names, String name) throws StorageFailure {
    return names.pool(name, "volume group", pool -> !pool.isThin());
  }

  static Pool thinPool(NameResolver names, String name) throws StorageFailure {
    return names.pool(name, "thin pool", pool -> pool.isThin() && pool.parent() != null);
  }

  /// The uuid of a thin pool, volume or snapshot.
  static String poolOrVolume(NameResolver names, String name) throws StorageFailure {
    return names.isPool(name) ? thinPool(names, name).uuid() : names.volumeOrSnapshot(name).uuid();
  }

  /// A snapshot. One that was made by hand and is activated at boot counts as a clone.
  static Volume snapshot(NameResolver names, String name) throws StorageFailure {
    var volume = names.volumeOrSnapshot(name);
    if (!volume.isSnapshot() && volume.origin() != null && !volume.tags().contains(OwnTags.CLONE)) {
      throw new StorageFailure.NotFound(
          "%1$s is no snapshot but a clone, as it is there to be written; if it is meant as a snapshot, close it and run: lvchange -ky %1$s"
              .formatted(names.inventory().nameOf(volume)));
    }
    return names.snapshot(name);
  }
}
