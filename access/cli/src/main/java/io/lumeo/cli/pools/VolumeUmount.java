package io.lumeo.cli.pools;

import io.lumeo.cli.ExitCode;
import io.lumeo.cli.storage.StorageSession;
import io.lumeo.service.mount.Mounts;
import io.lumeo.service.mount.Tools;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/// `lumeo volume umount`: undoes `volume mount`.

@Command(name = "umount")
final class VolumeUmount implements Callable<Integer> {
  private final PoolSession session;

  @Mixin private FileOptions.Changing change;

  @Mixin private MountAddress address;

  VolumeUmount(PoolSession session, StorageSession storage) {
    this.session = session;
    this.change = new FileOptions.Changing(session.variables());
    this.address = new MountAddress(storage);
  }

  @Override
  public Integer call() throws StorageFailure, IOException {
    address.giveFolderTo(change);
    var name = address.ownName(change.directory());
    var mounts = new Mounts(change.directory(), new Tools());
    if (change.dryRun) {
      return session
          .printer(change)
          .would("unmount '%s' from %s".formatted(name, mounts.find(name).mountPoint()));
    }
    var mount = mounts.umount(name);
    session
        .printer(change)
        .done("'%s' is no longer mounted at %s".formatted(name, mount.mountPoint()), mount);
    return ExitCode.OK.code();
  }
}
