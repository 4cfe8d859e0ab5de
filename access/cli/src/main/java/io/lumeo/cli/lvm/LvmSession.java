package io.lumeo.cli.lvm;

import io.lumeo.cli.storage.ChangeOptions;
import io.lumeo.cli.storage.StorageSession;
import io.lumeo.storage.Address;
import io.lumeo.storage.Change;
import io.lumeo.storage.IncompleteCopies;
import io.lumeo.storage.NameResolver;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.util.function.Function;

/// Runs the commands that only LVM has: finds what an address names, in LVM's terms, and makes a
/// change of its uuid. Each method returns the exit code.
record LvmSession(StorageSession storage) {
  int onGroup(ChangeOptions options, Address address, Function<String, Change> change)
      throws StorageFailure, IOException {
    return storage.change(
        options,
        address,
        names ->
            change.apply(
                names.pool(address.path(), "volume group", pool -> !pool.isThin()).uuid()));
  }

  int onVolume(ChangeOptions options, Address address, Function<String, Change> change)
      throws StorageFailure, IOException {
    return storage.change(
        options,
        address,
        names ->
            change.apply(IncompleteCopies.check(names.volumeOrSnapshot(address.path())).uuid()));
  }

  static Pool thinPool(NameResolver names, String name) throws StorageFailure {
    return names.pool(name, "thin pool", pool -> pool.isThin() && pool.parent() != null);
  }
}
