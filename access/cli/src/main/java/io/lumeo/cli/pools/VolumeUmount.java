package io.lumeo.cli.pools;

import io.lumeo.cli.ExitCode;
import io.lumeo.cli.storage.StorageSession;
import io.lumeo.storage.Address;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/// `lumeo volume umount`: undoes `volume mount`.

@Command(name = "umount")
final class VolumeUmount implements Callable<Integer> {
  private final PoolSession session;

  @Mixin private FileOptions.Changing change;

  @Parameters(
      index = "0",
      paramLabel = "NAME",
      description = "The volume or snapshot: [FOLDER:]VOLUME[@SNAPSHOT].")
  private Address address = StorageSession.DEFAULT;

  VolumeUmount(PoolSession session) {
    this.session = session;
    this.change = new FileOptions.Changing(session.variables());
  }

  @Override
  public Integer call() throws IOException {
    VolumeMount.takeFolder(change, address);
    // The pool is not asked: what is mounted must come off when its server has died, too.
    var name = VolumeMount.ownName(address);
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
