package io.lumeo.cli.operations;

import io.lumeo.cli.AddressArguments;
import io.lumeo.cli.CliConsole;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.SubcommandDefinition;
import io.lumeo.cli.cluster.AccessKeyCommands;
import io.lumeo.cli.cluster.BucketCommands;
import io.lumeo.cli.cluster.ClusterCommands;
import io.lumeo.cli.cluster.ClusterFileCommands;
import io.lumeo.cli.cluster.ClusterUpgradeCommand;
import io.lumeo.cli.lvm.LvmCommands;
import io.lumeo.cli.pools.NativePoolCommands;
import io.lumeo.cli.replica.ReplicaCommands;
import io.lumeo.cli.storage.StorageCommandRegistry;
import io.lumeo.service.StopSignal;
import io.lumeo.service.environment.ProcessEnvironment;
import java.util.List;
import java.util.stream.Stream;

/// Wires every command but those of the server to a process's environment.

public final class CliCommandRegistry {
  private CliCommandRegistry() {}

  /// Returns the command definitions.
  public static List<SubcommandDefinition> entries(
      ProcessEnvironment environment, CliConsole console, StopSignal stop) {
    var session = new CliSession(environment, console, stop);

    var addresses = new AddressArguments(session);
    var lvm = LvmCommands.entry(session); // for its commands, `local` is always LVM
    return Stream.of(
            StorageCommandRegistry.entries(session),
            NativePoolCommands.entries(session),
            ClusterCommands.entries(session),
            ClusterFileCommands.entries(session),
            List.of(ClusterUpgradeCommand.entry(session), lvm),
            List.of(
                BucketCommands.entry(session),
                AccessKeyCommands.entry(session),
                ReplicaCommands.entry(session)),
            operations(session))
        .flatMap(List::stream)
        .map(entry -> entry.equals(lvm) ? entry : entry.withRewriter(addresses))
        .toList();
  }

  private static List<SubcommandDefinition> operations(CliSession session) {
    return List.of(
        new SubcommandDefinition(
            "doctor",
            "Check a system for problems and suggest fixes.",
            () -> new DoctorCommand(session)),
        new SubcommandDefinition(
            "helper",
            "Run the root helper for attached volumes and LVM commands.",
            () -> new RootHelperCommand(session)),
        new SubcommandDefinition(
            "config",
            "Validate, apply and roll back the configuration.",
            () -> new ConfigurationCommands(session)),
        new SubcommandDefinition(
            "policy",
            "Schedule snapshots and backups, and set their retention.",
            () -> new PolicyCommands(session)),
        new SubcommandDefinition(
            "policy explain",
            "Explain why each snapshot is kept or deleted.",
            () -> new PolicyExplainCommand(session)),
        new SubcommandDefinition(
            "auto-extend",
            "Explain and run the configured auto-extend rules.",
            () -> new AutoExtendCommands(session)),
        new SubcommandDefinition(
            "snapshot verify",
            "Verify that a snapshot is readable, or that its copies match it.",
            () -> new SnapshotVerifyCommand(session)),
        new SubcommandDefinition(
            "snapshot restore",
            "Restore files or a volume from a snapshot.",
            () -> new SnapshotRestoreCommand(session)),
        new SubcommandDefinition(
            "snapshot copy",
            "Copy a snapshot or volume incrementally to another pool or system.",
            () -> new SnapshotCopyCommand(session)),
        new SubcommandDefinition(
            "migration",
            "Move a volume to another pool or system while it is in use.",
            () -> new MigrationCommands(session)),
        new SubcommandDefinition(
            "backup",
            "Back up volumes to an encrypted repository, and restore them.",
            () -> new BackupCommands(session)),
        new SubcommandDefinition(
            "pool scrub", "Find and repair bit rot.", () -> new PoolScrubCommand(session)),
        new SubcommandDefinition(
            "pool move",
            "Move a pool to another disk while it is in use.",
            () -> new PoolMoveCommand(session)),
        new SubcommandDefinition(
            "backup restore",
            "Restore a volume, a file, or a whole machine.",
            () -> new BackupRestoreCommand(session)),
        new SubcommandDefinition(
            "backup repository",
            "Name repositories and store their passwords.",
            () -> new RepositoryCommands(session)),
        new SubcommandDefinition(
            "snapshot diff",
            "List the files or blocks that changed since a snapshot or backup.",
            () -> new SnapshotDiffCommand(session)),
        new SubcommandDefinition(
            "snapshot hold",
            "Protect a snapshot from deletion.",
            () -> new SnapshotHoldCommand(session, true)),
        new SubcommandDefinition(
            "snapshot prune",
            "Delete the snapshots that have expired under the retention rules.",
            () -> new SnapshotPruneCommand(session)),
        new SubcommandDefinition(
            "snapshot release",
            "Release a hold that protects a snapshot from deletion.",
            () -> new SnapshotHoldCommand(session, false)),
        new SubcommandDefinition(
            "alerts",
            "List and silence alerts, and test notification channels.",
            () -> new AlertCommands(session)),
        new SubcommandDefinition(
            "channel",
            "Add, list and remove notification channels.",
            () -> new ChannelCommands(session)),
        new SubcommandDefinition(
            "iostat",
            "Show the I/O rates and latencies of volumes, disks and jobs.",
            () -> new IoStatCommand(session)),
        new SubcommandDefinition(
            "forecast",
            "Predict when pools and volumes will be full.",
            () -> new ForecastCommand(session)),
        new SubcommandDefinition(
            "report",
            "Generate an HTML or Markdown report of all systems.",
            () -> new ReportCommand(session)),
        new SubcommandDefinition(
            "tune",
            "Benchmark chunk sizes, snapshot overhead and volume layouts.",
            () -> new TuneCommands(session)),
        new SubcommandDefinition(
            "state",
            "Back up and restore Lumeo's state database.",
            () -> new StateBackupCommands(session)),
        new SubcommandDefinition(
            "audit", "Search and verify the audit log.", () -> new AuditCommands(session)));
  }
}
