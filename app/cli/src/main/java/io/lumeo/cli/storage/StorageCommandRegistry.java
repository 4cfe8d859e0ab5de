package io.lumeo.cli.storage;

import io.lumeo.cli.CliSession;
import io.lumeo.cli.SubcommandDefinition;
import io.lumeo.cli.files.FileHistoryCommand;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.naming.StorageAddress;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// The commands that every kind of storage shares.

public final class StorageCommandRegistry {
  static final String VOLUME = "The volume: [SYSTEM:][POOL/]NAME.";
  static final String SNAPSHOT =
      "The snapshot: [SYSTEM:][POOL/]VOLUME@NAME, or its name alone. NAME may be a time: 'latest', 'tuesday', 2026-12-24, 2026-12-24T18:00.";

  private StorageCommandRegistry() {}

  /// Returns the definitions of these commands.
  public static List<SubcommandDefinition> entries(CliSession session) {

    return List.of(
        new SubcommandDefinition(
            "pool", "Create, list, extend and check pools.", () -> new PoolCommands(session)),
        new SubcommandDefinition(
            "volume",
            "Create, list, mount, resize and delete volumes.",
            () -> new VolumeCommands(session)),
        new SubcommandDefinition(
            "volume clone",
            "Create a writable clone of a snapshot or volume.",
            () -> new CloneCommand(session)),
        new SubcommandDefinition(
            "snapshot",
            "Create, copy, restore and delete snapshots.",
            () -> new SnapshotCommands(session)),
        new SubcommandDefinition(
            "snapshot history",
            "List the versions of a file in a volume's snapshots, copies and backups.",
            () -> new FileHistoryCommand.OfPath(session)),
        new SubcommandDefinition(
            "snapshot find",
            "Search a volume's snapshots, copies and backups for files by a pattern.",
            () -> new FileHistoryCommand.OfPattern(session)),
        new SubcommandDefinition(
            "trash",
            "List, restore and purge deleted volumes and snapshots.",
            () -> new TrashCommands(session)),
        new SubcommandDefinition(
            "system",
            "Show the inventory and health of one system.",
            () -> new HostInventoryCommands(session)),
        new SubcommandDefinition(
            "plan",
            "Resume or roll back interrupted operations.",
            () -> new PlanCommands(session)));
  }

  /// How full something is, as a table shows it: `81.3`.
  static @Nullable String percent(@Nullable SpaceUsage usage) {
    return usage == null ? null : String.format(Locale.ROOT, "%.1f", 100 * usage.ratio());
  }

  /// The default system, if no address was given.
  static StorageAddress orDefault(@Nullable StorageAddress address) {
    return address == null ? new StorageAddress("", "") : address;
  }
}
