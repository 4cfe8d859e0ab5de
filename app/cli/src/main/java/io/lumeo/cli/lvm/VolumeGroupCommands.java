package io.lumeo.cli.lvm;

import io.lumeo.cli.CliChangeOptions;
import io.lumeo.cli.DestructiveChangeOptions;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo lvm group`: extends and restores volume groups.
@Command(
    name = "group",
    description = "Extend a volume group or restore its metadata.",
    synopsisSubcommandLabel = "COMMAND")
final class VolumeGroupCommands {
  private final LvmCliSession session;

  VolumeGroupCommands(LvmCliSession session) {
    this.session = session;
  }

  @Command(
      name = "extend",
      description = {
        "Add devices to a volume group.",
        "Devices with a file system, a partition table or another signature are rejected."
      })
  int extend(
      @Mixin CliChangeOptions options,
      @Parameters(paramLabel = "GROUP", description = "The volume group.") StorageAddress group,
      @Parameters(arity = "1..*", paramLabel = "DEVICE", description = "Block devices.")
          List<String> devices)
      throws IOException {
    return session.onGroup(options, group, (groups, at) -> groups.addDevices(at, devices));
  }

  @Command(
      name = "restore",
      description = {
        "Restore a volume group's metadata from a backup that Lumeo took.",
        "Refused if the group has a thin pool, or if a volume was created or extended"
            + " after the backup."
      })
  int restore(
      @Mixin DestructiveChangeOptions options,
      @Parameters(paramLabel = "GROUP", description = "The volume group.") StorageAddress group,
      @Option(
              names = "--backup",
              required = true,
              paramLabel = "NAME",
              description = "Backup file name, as shown in the plan that created it.")
          String backup)
      throws IOException {
    return session.onGroup(options, group, (groups, at) -> groups.restoreMetadata(at, backup));
  }
}
