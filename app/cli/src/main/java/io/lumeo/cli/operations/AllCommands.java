package io.lumeo.cli.operations;

import io.lumeo.agent.Monitoring;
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

  /// Their entries.
  ///
  /// @param monitoring watches for the agent
  public static List<Entry> entries(
      ProcessEnvironment environment,
      Console console,
      StopSignal stop,
      Monitoring.Factory monitoring) {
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

  private static List<Entry> operations(CliSession session, Monitoring.Factory monitoring) {
    return List.of(
        new Entry(
            "doctor",
            "Says what would bite on a host, worst first, and the command that mends it.",
            () -> new DoctorCommand(session)),
        new Entry(
            "agent",
            "Looks after the hosts of a configuration until it is told to stop.",
            () -> new AgentCommand(session, monitoring)),
        new Entry(
            "helper",
            "Does for the server, as root, what looking after LVM takes, and nothing else.",
            () -> new HelperCommand(session)),
        new Entry(
            "config",
            "Check, apply and go back to what operations are told.",
            () -> new ConfigurationCommands(session)),
        new Entry(
            "policy",
            "Take snapshots by a schedule: add, pause, change and run policies.",
            () -> new PolicyCommands(session)),
        new Entry(
            "retention",
            "Explain which snapshots are kept, and why.",
            () -> new RetentionCommands(session)),
        new Entry(
            "grow", "Explain and do what the growth rules want.", () -> new GrowCommands(session)),
        new Entry(
            "trim",
            "Returns what file systems have freed to their pools, by the configuration's trims.",
            () -> new TrimCommand(session)),
        new Entry(
            "snapshot verify",
            "Proves that a snapshot can be read.",
            () -> new SnapshotVerify(session)),
        new Entry(
            "snapshot restore",
            "Gets files back from a snapshot, or all of it: as a new volume, or in place.",
            () -> new SnapshotRestore(session)),
        new Entry(
            "snapshot copy",
            "Copies a snapshot to a directory, a machine or S3; later copies carry only the difference.",
            () -> new SnapshotCopy(session)),
        new Entry(
            "snapshot compare",
            "Compare copies with their source snapshots, reading all data.",
            () -> new SnapshotCompare(session)),
        new Entry(
            "volume copy",
            "Takes a snapshot of a volume and copies it to a directory, a machine or S3.",
            () -> new SnapshotCopy(session)),
        new Entry(
            "migration",
            "Move a volume to another pool or system while it is in use.",
            () -> new MigrationCommands(session)),
        new Entry(
            "bucket",
            "List, verify, delete and restore the copies of snapshots in an S3 bucket.",
            () -> new BucketCommands(session)),
        new Entry(
            "snapshot hold",
            "Holds a snapshot in somebody's name: no policy deletes it.",
            () -> new SnapshotHold(session, true)),
        new Entry(
            "snapshot prune",
            "Deletes now what policies no longer keep.",
            () -> new SnapshotPrune(session)),
        new Entry("snapshot release", "Releases a hold.", () -> new SnapshotHold(session, false)),
        new Entry(
            "alerts",
            "See what fires, silence it, try the channels.",
            () -> new AlertCommands(session)),
        new Entry(
            "forecast",
            "Says what will be full first, when, and what to do about it.",
            () -> new ForecastCommand(session)),
        new Entry(
            "report",
            "Puts everything of every host on one page, as HTML or Markdown.",
            () -> new ReportCommand(session)),
        new Entry(
            "tune",
            "Measures what to choose: chunk sizes, snapshots, layouts.",
            () -> new TuneCommands(session)),
        new Entry(
            "state",
            "Backs up what Lumeo knows, and brings it back.",
            () -> new StateCommands(session)),
        new Entry(
            "audit",
            "See what was decided and done, and that nobody has changed the record.",
            () -> new AuditCommands(session)));
  }
}
