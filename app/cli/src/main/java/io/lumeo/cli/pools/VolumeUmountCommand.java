package io.lumeo.cli.pools;

import io.lumeo.block.StorageException;
import io.lumeo.cli.CliConfigurationOptions;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.ExitCode;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.VolumeLookup;
import io.lumeo.service.mount.MountService;
import io.lumeo.service.volume.HolderService;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo volume umount` and `detach`: end any attachment of a volume.
@Command(
    name = "umount",
    description = "Also releases a volume that a crashed container engine has left mounted.")
final class VolumeUmountCommand implements Callable<Integer> {
  private final CliSession session;

  @Mixin private PoolCommandOptions.WithConfirmation change;

  @Parameters(
      paramLabel = "NAME",
      description = "A mount point, a device, or [SYSTEM:]VOLUME[@SNAPSHOT].")
  private String target = "";

  @Option(names = "--config", paramLabel = "FILE", description = CliConfigurationOptions.FILE)
  private @Nullable Path configuration;

  @Option(names = "--persistent", description = "Also remove its line from /etc/fstab.")
  private boolean persistent;

  @Option(
      names = "--force",
      description =
          "Fail the I/O of a volume that hangs, or take it from a guest or another machine.")
  private boolean force;

  @Option(
      names = "--client",
      paramLabel = "NAME",
      description = "The holder for --force or --unblock: CLIENT, or its name in 'volume show'.")
  private @Nullable String client;

  @Option(
      names = "--unblock",
      description =
          "Let the machine of a guest that was detached by force use the volume again. Stop that guest first.")
  private boolean unblock;

  VolumeUmountCommand(CliSession session) {
    this.session = session;
    this.change = new PoolCommandOptions.WithConfirmation(session.environment().variables());
  }

  @Override
  public Integer call() throws IOException {
    var context =
        session.context(change.selector(configuration), change.output, change.dryRun, change.yes);
    if (client != null && persistent) {
      throw new StorageException.InvalidArgument(
          "--persistent cannot change the fstab of another machine; omit it or --client");
    }
    if (unblock) {
      return unblock(context);
    }
    var service = new MountService(context);
    var mount =
        client == null
            ? service.unmount(target, force, persistent)
            : service.detachClient(target, client, force);
    var printer = change.output.to(session.console());
    var name = mount.displayName();
    boolean isDevice = mount.mountPoint() == null;
    if (change.dryRun) {
      return printer.dryRun(
          isDevice
              ? "detach '%s'".formatted(name)
              : "unmount '%s' from %s".formatted(name, mount.mountPoint()));
    }
    var done =
        isDevice
            ? "'%s' is detached".formatted(name)
            : "'%s' is no longer mounted at %s".formatted(name, mount.mountPoint());
    printer.done(
        mount.persistent()
            ? done + "; it is mounted again at boot, unless you repeat this with --persistent"
            : done + (persistent ? ", and is not mounted at boot" : ""),
        mount);
    return ExitCode.OK.code();
  }

  private int unblock(ServiceContext context) throws IOException {
    if (force || persistent) {
      throw new StorageException.InvalidArgument(
          "--unblock detaches nothing; omit --force and --persistent");
    }
    var result =
        new HolderService(context).unblock(VolumeLookup.any(StorageAddress.parse(target)), client);
    var printer = change.output.to(session.console());
    if (change.dryRun) {
      return printer.dryRun("unblock a guest of '%s'".formatted(target));
    }
    printer.done(String.valueOf(result.summary()), result.results().getFirst());
    return ExitCode.OK.code();
  }
}
