package io.lumeo.cli.pools;

import io.lumeo.cli.CliSession;
import io.lumeo.cli.ExitCode;
import io.lumeo.service.mount.MountService;
import io.lumeo.storage.StorageSystemException;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/// `lumeo volume umount`: undoes `volume mount`.

@Command(name = "umount")
final class VolumeUmount implements Callable<Integer> {
  private final CliSession session;

  @Mixin private FileOptions.Changing change;

  @Mixin private MountAddress address;

  VolumeUmount(CliSession session) {
    this.session = session;
    this.change = new FileOptions.Changing(session.environment().variables());
    this.address = new MountAddress();
  }

  @Override
  public Integer call() throws StorageSystemException, IOException {
    var context =
        session.context(
            change.selector(address.configuration), change.output, change.dryRun, false);
    var mount = new MountService(context).unmount(address.address);
    var printer = change.output.to(session.console());
    if (change.dryRun) {
      return printer.would("unmount '%s' from %s".formatted(mount.volume(), mount.mountPoint()));
    }
    printer.done(
        "'%s' is no longer mounted at %s".formatted(mount.volume(), mount.mountPoint()), mount);
    return ExitCode.OK.code();
  }
}
