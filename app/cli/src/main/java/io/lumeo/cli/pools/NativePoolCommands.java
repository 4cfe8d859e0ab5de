package io.lumeo.cli.pools;

import io.lumeo.cli.CliSession;
import io.lumeo.cli.SubcommandDefinition;
import java.util.List;

/// The `pool` and `volume` subcommands that apply only to Lumeo's own pools.
public final class NativePoolCommands {
  private NativePoolCommands() {}

  /// Returns the definitions of these commands.
  public static List<SubcommandDefinition> entries(CliSession session) {
    return List.of(
        new SubcommandDefinition(
            "pool create",
            "Create a pool in a directory, or on the devices given by --meta and --data.",
            () -> new PoolCreateCommand(session)),
        new SubcommandDefinition(
            "pool status",
            "Print the pool's status line in dm-thin format.",
            () -> new PoolStatusCommand(session)),
        new SubcommandDefinition(
            "pool message",
            "Send a dm-thin target message to the pool.",
            () -> new PoolMessageCommand(session)),
        new SubcommandDefinition(
            "pool check",
            "Check the metadata of an offline pool.",
            () -> new PoolCheckCommand(session)),
        new SubcommandDefinition(
            "pool dump",
            "Print the metadata of an offline pool as thin_dump XML.",
            () -> new PoolDumpCommand(session)),
        new SubcommandDefinition(
            "pool repair",
            "Repair damaged metadata and report any lost data.",
            () -> new PoolRepairCommand(session)),
        new SubcommandDefinition(
            "pool restore",
            "Rebuild the metadata from an XML dump.",
            () -> new PoolRestoreCommand(session)),
        new SubcommandDefinition(
            "volume mount",
            "Mount a volume, now or also at boot; requires root.",
            () -> new VolumeMountCommand(session)),
        new SubcommandDefinition(
            "volume umount",
            "Unmount a volume and detach its device.",
            () -> new VolumeUmountCommand(session)),
        new SubcommandDefinition(
            "volume shares",
            "Show the SMB and NFS shares of a volume, and their state.",
            () -> new VolumeSharesCommand(session)),
        new SubcommandDefinition(
            "volume attach",
            "Attach a volume as a block device; requires root.",
            () -> new VolumeAttachCommand(session)),
        new SubcommandDefinition(
            "volume detach",
            "Detach the block device of a volume.",
            () -> new VolumeUmountCommand(session)),
        new SubcommandDefinition(
            "snapshot mount",
            "Mount the file system of a snapshot read-only; requires root.",
            () -> new VolumeMountCommand(session)),
        new SubcommandDefinition(
            "snapshot umount", "Unmount a snapshot.", () -> new VolumeUmountCommand(session)));
  }
}
