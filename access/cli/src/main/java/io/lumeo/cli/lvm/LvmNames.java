package io.lumeo.cli.lvm;

import io.lumeo.storage.NameResolver;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageFailure;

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
}
