package io.lumeo.cli.pools;

import io.lumeo.cli.CliSession;
import io.lumeo.cli.ExitCode;
import io.lumeo.service.mount.MountService;
import io.lumeo.storage.StorageSystemException;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// `lumeo volume umount`: undoes `volume mount`.

@Command(name = "umount")
final class VolumeUmountCommand implements Callable<Integer> {
  private final CliSession session;

  @Mixin private PoolCommandOptions.WithDryRun change;

  @Mixin private MountSourceOptions address;

  @Option(
      names = "--force",
      description = "Discard unwritten data if the volume's server is not running.")
  private boolean force;

  VolumeUmountCommand(CliSession session) {
    this.session = session;
    this.change = new PoolCommandOptions.WithDryRun(session.environment().variables());
    this.address = new MountSourceOptions();
  }

  @Override
  public Integer call() throws StorageSystemException, IOException {
    var context =
        session.context(
            change.selector(address.configuration), change.output, change.dryRun, false);
    var mount = new MountService(context).unmount(address.address, force);
    var printer = change.output.to(session.console());
    if (change.dryRun) {
      return printer.dryRun(
          "unmount '%s' from %s".formatted(mount.displayName(), mount.mountPoint()));
    }
    printer.done(
        "'%s' is no longer mounted at %s".formatted(mount.displayName(), mount.mountPoint()),
        mount);
    return ExitCode.OK.code();
  }
}
