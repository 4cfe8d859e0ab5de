package io.lumeo.cli.pools;

import io.lumeo.block.StorageException;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.ExitCode;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// `lumeo volume attach`: gives a volume a block device on this host.
@Command(
    name = "attach",
    description = {
      "Prints the device, for fsck and other tools. Snapshots are attached read-only.",
      "For a virtual machine, use 'lumeo volume export' instead."
    })
final class VolumeAttachCommand implements Callable<Integer> {
  private final CliSession session;

  @Mixin private PoolCommandOptions.WithConfirmation change;

  @Mixin private MountSourceOptions address = new MountSourceOptions();

  @Option(
      names = {"-r", "--read-only"},
      description = "Attach read-only.")
  private boolean readOnly;

  @Option(
      names = "--no-decrypt",
      description = "Attach the LUKS image of an encrypted volume, for cryptsetup.")
  private boolean noDecrypt;

  VolumeAttachCommand(CliSession session) {
    this.session = session;
    this.change = new PoolCommandOptions.WithConfirmation(session.environment().variables());
  }

  @Override
  public Integer call() throws IOException {
    if (noDecrypt && address.keyFile != null) {
      throw new StorageException.InvalidArgument(
          "--no-decrypt and --key-file are mutually exclusive");
    }
    var context =
        session.context(
            change.selector(address.configuration), change.output, change.dryRun, change.yes);
    var attached =
        address.service(context).attach(address.address, readOnly, address.keyFile, !noDecrypt);
    var printer = change.output.to(session.console());
    if (attached.mount() == null) {
      return printer.dryRun("attach '%s'".formatted(attached.name()));
    }
    printer.done(String.valueOf(attached.mount().device()), attached.mount());
    return ExitCode.OK.code();
  }
}
