package io.lumeo.cli.lvm;

import io.lumeo.cli.CliChangeOptions;
import io.lumeo.service.VolumeLookup;
import io.lumeo.service.pool.VolumeGroupService;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.plan.Change.MaintenanceTask;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/// `lumeo lvm maintain`: routine LVM maintenance.
@Command(
    name = "maintain",
    description = "Run the maintenance that 'lumeo doctor' recommends.",
    synopsisSubcommandLabel = "COMMAND")
final class LvmMaintenanceCommands {
  private final LvmCliSession session;

  LvmMaintenanceCommands(LvmCliSession session) {
    this.session = session;
  }

  @Command(name = "backup", description = "Refresh LVM's backup of a volume group's metadata.")
  int backup(
      @Mixin CliChangeOptions options,
      @Parameters(paramLabel = "GROUP", description = "The volume group.") StorageAddress name)
      throws IOException {
    return session.onGroup(
        options, name, (groups, at) -> groups.maintain(at, MaintenanceTask.BACKUP));
  }

  @Command(
      name = "metadata",
      description = "Rewrite outdated or damaged copies of a volume group's metadata.")
  int metadata(
      @Mixin CliChangeOptions options,
      @Parameters(paramLabel = "GROUP", description = "The volume group.") StorageAddress name)
      throws IOException {
    return session.onGroup(
        options, name, (groups, at) -> groups.maintain(at, MaintenanceTask.METADATA));
  }

  @Command(name = "resize", description = "Resize physical volumes whose devices have grown.")
  int resize(
      @Mixin CliChangeOptions options,
      @Parameters(paramLabel = "GROUP", description = "The volume group.") StorageAddress name)
      throws IOException {
    return session.onGroup(
        options, name, (groups, at) -> groups.maintain(at, MaintenanceTask.RESIZE));
  }

  @Command(
      name = "monitor",
      description = "Enable dmeventd monitoring of a thin pool or classic snapshot.")
  int monitor(
      @Mixin CliChangeOptions options,
      @Parameters(paramLabel = "NAME", description = "GROUP/NAME.") StorageAddress name)
      throws IOException {
    return session.onGroup(options, name, VolumeGroupService::monitor);
  }

  @Command(
      name = "autoactivate",
      description = "Set a volume to be activated whenever its volume group is activated.")
  int autoactivate(
      @Mixin CliChangeOptions options,
      @Parameters(paramLabel = "VOLUME", description = "GROUP/NAME.") StorageAddress name)
      throws IOException {
    return session.onVolume(
        options, name, (volumes, at) -> volumes.autoActivate(VolumeLookup.any(at)));
  }
}
