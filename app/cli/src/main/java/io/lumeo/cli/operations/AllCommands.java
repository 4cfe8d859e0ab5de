package io.lumeo.cli.operations;

import io.lumeo.agent.MonitoringListener;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.Console;
import io.lumeo.cli.Entry;
import io.lumeo.cli.cluster.AccessKeyCommands;
import io.lumeo.cli.cluster.ClientCommands;
import io.lumeo.cli.cluster.ClusterCommands;
import io.lumeo.cli.cluster.UpgradeCommand;
import io.lumeo.cli.lvm.LvmCommands;
import io.lumeo.cli.pools.PoolVerbs;
import io.lumeo.cli.storage.StorageCommands;
import io.lumeo.service.StopSignal;
import io.lumeo.service.local.ProcessEnvironment;
import java.util.List;
import java.util.stream.Stream;

/// Wires every command but those of the server to a process's environment.

public final class AllCommands {
  private AllCommands() {}

  /// Returns the command definitions.
  ///
  /// @param monitoring creates the agent's monitoring
  public static List<Entry> entries(
      ProcessEnvironment environment,
      Console console,
      StopSignal stop,
      MonitoringListener.Factory monitoring) {
    var session = new CliSession(environment, console, stop);

    return Stream.of(
            StorageCommands.entries(session),
            PoolVerbs.entries(session),
            ClusterCommands.entries(session),
            ClientCommands.entries(session),
            List.of(UpgradeCommand.entry(session), LvmCommands.entry(session)),
            List.of(AccessKeyCommands.entry(session)),
            operations(session, monitoring))
        .flatMap(List::stream)
        .toList();
  }

  private static List<Entry> operations(CliSession session, MonitoringListener.Factory monitoring) {
    return List.of(
        new Entry(
            "doctor",
            "Check a host for problems and suggest fixes.",
            () -> new DoctorCommand(session)),
        new Entry(
            "agent",
            "Run policies and monitoring for the configured hosts.",
            () -> new AgentCommand(session, monitoring)),
        new Entry(
            "helper",
            "Run the root helper that executes LVM commands for the server.",
            () -> new HelperCommand(session)),
        new Entry(
            "config",
            "Validate, apply and roll back the configuration.",
            () -> new ConfigurationCommands(session)),
        new Entry(
            "policy",
            "Schedule snapshots and their retention.",
            () -> new PolicyCommands(session)),
        new Entry(
            "retention",
            "Explain which snapshots are kept, and why.",
            () -> new RetentionCommands(session)),
        new Entry(
            "grow", "Explain and run the auto-extend rules.", () -> new GrowCommands(session)),
        new Entry(
            "trim",
            "Run the configured trims to return unused space to pools.",
            () -> new TrimCommand(session)),
        new Entry(
            "snapshot verify",
            "Verify that a snapshot is readable.",
            () -> new SnapshotVerify(session)),
        new Entry(
            "snapshot restore",
            "Restore files or a volume from a snapshot.",
            () -> new SnapshotRestore(session)),
        new Entry(
            "snapshot copy",
            "Copy a snapshot incrementally to a directory, a host or S3.",
            () -> new SnapshotCopy(session)),
        new Entry(
            "snapshot compare",
            "Compare copies with their source snapshots, reading all data.",
            () -> new SnapshotCompare(session)),
        new Entry(
            "volume copy",
            "Snapshot a volume and copy it to a directory, a host or S3.",
            () -> new SnapshotCopy(session)),
        new Entry(
            "migration",
            "Move a volume to another pool or system while it is in use.",
            () -> new MigrationCommands(session)),
        new Entry(
            "bucket",
            "List, verify and delete the backups in an S3 bucket.",
            () -> new BucketCommands(session)),
        new Entry(
            "snapshot hold",
            "Protect a snapshot from deletion.",
            () -> new SnapshotHold(session, true)),
        new Entry(
            "snapshot prune",
            "Delete the snapshots that retention no longer keeps.",
            () -> new SnapshotPrune(session)),
        new Entry("snapshot release", "Release a hold.", () -> new SnapshotHold(session, false)),
        new Entry(
            "alerts",
            "List and silence alerts, and test notification channels.",
            () -> new AlertCommands(session)),
        new Entry(
            "forecast",
            "Predict when pools and volumes will be full.",
            () -> new ForecastCommand(session)),
        new Entry(
            "report",
            "Generate an HTML or Markdown report of all hosts.",
            () -> new ReportCommand(session)),
        new Entry(
            "tune",
            "Benchmark chunk sizes, snapshot overhead and volume layouts.",
            () -> new TuneCommands(session)),
        new Entry(
            "state",
            "Back up and restore Lumeo's state database.",
            () -> new StateCommands(session)),
        new Entry(
            "audit",
            "Search and verify the audit log.",
            () -> new AuditCommands(session)));
  }
}
