package io.lumeo.cli.cluster;

import io.lumeo.block.StorageException;
import io.lumeo.cli.ByteSize;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.DurationConverter;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.ResultPrinter;
import io.lumeo.cli.SubcommandDefinition;
import io.lumeo.cluster.protocol.DatanodeRequest.ScrubAction;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.status.PendingRenewal;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.cluster.ClusterRecoveryService;
import io.lumeo.service.cluster.ClusterService;
import io.lumeo.service.cluster.SelectedCluster;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo cluster`: the commands that only a cluster has. Those that run its processes are added by
/// the server.
@Command(name = "cluster", synopsisSubcommandLabel = "COMMAND", addMethodSubcommands = false)
public final class ClusterCommands {
  private static final String DATANODE = "Datanode name.";

  private final CliSession session;

  private ClusterCommands(CliSession session) {
    this.session = session;
  }

  /// Returns the definition of this command group and its administrative commands.
  public static List<SubcommandDefinition> entries(CliSession session) {
    return List.of(
        new SubcommandDefinition(
            "cluster", "Run and manage a LumeoFS cluster.", () -> new ClusterCommands(session)));
  }

  /// The roles that a token can be for.
  enum Role {
    DATANODE,
    GATEWAY,
    MASTER,
    ADMIN
  }

  /// The structured output of `token`.
  record TokenResult(String token, Role role, long validForSeconds) {}

  /// The structured output of `adopt`.
  record AdoptResult(String name, String uuid) {}

  /// The structured output of the remove command.
  record RemoveResult(String removed) {}

  /// The structured output of the approve command.
  record ApproveResult(List<PendingRenewal> approved) {}

  /// The structured output of the revoke command.
  record RevokeResult(String revoked, Role role) {}

  @Command(
      name = "status",
      description = {
        "Show cluster health, capacity, nodes and repair progress.",
        "The exit code is 14 if the cluster is not healthy or a gateway's component fails."
      })
  int status(@Mixin ClusterOptions options) throws IOException {
    var status = cluster(options).status();
    var printer = printer(options);
    printer.document(status, () -> ClusterStatusFormatter.status(status, printer));
    var faults = ClusterService.gatewayFaults(status);
    faults.forEach(session.console()::warn);
    boolean fails = status.health() != HealthStatus.State.OK || !faults.isEmpty();
    return (fails ? ExitCode.DAMAGED : ExitCode.OK).code();
  }

  @Command(name = "nodes", description = "List the masters, datanodes and gateways.")
  void nodes(@Mixin ClusterOptions options) throws IOException {
    var status = cluster(options).status();
    if (status.stale()) {
      session.console().warn(status.healthReason());
    }
    printer(options).list(status.nodes(), ClusterStatusFormatter.NODES);
  }

  @Command(
      name = "tiers",
      description = "Show each disk's tier, the space of the performance tiers, and throttling.")
  void tiers(@Mixin ClusterOptions options) throws IOException {
    var report = cluster(options).tiers();
    var printer = printer(options);
    printer.document(report, () -> TierReportFormatter.print(report, printer));
  }

  @Command(
      name = "extents",
      description = "List the extents of a volume or snapshot, with their replicas.")
  void extents(
      @Mixin ClusterOptions options,
      @Parameters(
              paramLabel = "VOLUME",
              description = "The volume or snapshot: [SYSTEM:]VOLUME[@SNAPSHOT].")
          StorageAddress volume)
      throws IOException {
    var cluster = new ClusterService(options.cluster(session, false, volume));
    printer(options).list(cluster.extents(volume.path()), ClusterStatusFormatter.EXTENTS);
  }

  @Command(
      name = "salvage",
      description = {
        "Bring a volume back online although some of its extents are lost.",
        "The datanodes that held the lost extents must be stopped, not just unreachable."
            + " I/O to a lost extent fails until a replica returns; the rest of the volume is"
            + " usable."
      })
  void salvage(
      @Mixin ClusterOptions options,
      @Parameters(
              paramLabel = "VOLUME",
              description = "A volume that is not in use: [SYSTEM:]VOLUME.")
          StorageAddress volume,
      @Option(
              names = "--discard",
              description =
                  "Discard the lost extents permanently. They then read as zeroes and are"
                      + " writable.")
          boolean discard,
      @Option(
              names = {"-y", "--yes"},
              description = "Do not ask for confirmation.")
          boolean yes)
      throws IOException {
    var done =
        new ClusterRecoveryService(options.cluster(session, yes, volume)).salvage(volume, discard);
    var printer = printer(options);
    printer.document(
        done.extents(),
        () -> {
          if (!done.extents().isEmpty()) {
            printer.table(done.extents(), ClusterStatusFormatter.EXTENTS);
          }
          printer.line(done.summary());
        });
  }

  @Command(name = "token", description = "Create a single-use join token for a new node.")
  void token(
      @Mixin ClusterOptions options,
      @Parameters(
              paramLabel = "ROLE",
              description = "Node role: datanode, gateway, master or admin.")
          Role role,
      @Option(
              names = "--valid-for",
              paramLabel = "TIME",
              defaultValue = "1h",
              description = "Lifetime of the token (default: 1h).")
          Duration validFor)
      throws IOException {
    var cluster = cluster(options);
    var token = cluster.createJoinToken(PeerIdentity.Role.valueOf(role.name()), validFor);
    printer(options).done(token, new TokenResult(token, role, validFor.toSeconds()));
  }

  @Command(
      name = "maintenance",
      description = {
        "Put a datanode into maintenance, and wait until it can be stopped.",
        "The datanode receives no new extents, and its replicas are not rebuilt elsewhere."
            + " When it returns, only the changes are resynced."
      })
  void maintenance(
      @Mixin WaitOptions options,
      @Parameters(paramLabel = "NODE", description = DATANODE) String node,
      @Option(names = "--stop", description = "End the maintenance.") boolean stop)
      throws IOException {
    if (stop) {
      changes(options).resume(node);
    } else {
      changes(options).maintenance(node);
    }
  }

  @Command(name = "decommission", description = "Move all replicas off a datanode.")
  void decommission(
      @Mixin WaitOptions options,
      @Parameters(paramLabel = "NODE", description = DATANODE) String node,
      @Option(
              names = "--stop",
              description = "Stop decommissioning; replicas that have moved are not moved back.")
          boolean stop)
      throws IOException {
    if (stop) {
      changes(options).resume(node);
    } else {
      changes(options).decommission(node);
    }
  }

  @Command(name = "rebalance", description = "Move replicas to even out the usage of datanodes.")
  void rebalance(
      @Mixin WaitOptions options,
      @Option(
              names = "--stop",
              description = "Stop rebalancing; replicas that have moved are not moved back.")
          boolean stop)
      throws IOException {
    changes(options).rebalance(!stop);
  }

  @Command(
      name = "repair",
      description = {
        "Wait for repair to finish, or limit its rate.",
        "Repair starts automatically."
      })
  void repair(
      @Mixin WaitOptions options,
      @Option(
              names = "--limit",
              paramLabel = "SIZE",
              description = "Maximum bytes per second to each datanode; 0 for no limit.",
              converter = ByteSize.RateConverter.class)
          @Nullable ByteSize limit)
      throws IOException {
    if (limit == null) {
      changes(options).repair();
      return;
    }
    var cluster = cluster(options);
    printer(options)
        .done(ClusterService.describeLimit(limit.bytes()), cluster.limitRepair(limit.bytes()));
  }

  @Command(
      name = "scrub",
      description = {
        "Verify the datanodes' checksums now, instead of waiting for the nightly scrub.",
        "Damaged blocks are repaired from other replicas. The exit code is 14 if any"
            + " damage was found."
      })
  int scrub(
      @Mixin WaitOptions options,
      @Parameters(
              paramLabel = "NODE",
              arity = "0..*",
              description = "Datanodes to scrub (default: all).")
          @Nullable List<String> nodes,
      @Option(names = "--stop", description = "Stop running scrubs.") boolean stop)
      throws IOException {
    return changes(options)
        .scrub(nodes == null ? List.of() : nodes, stop ? ScrubAction.STOP : ScrubAction.START);
  }

  @Command(name = "scan", description = "Recalculate the space usage of all volumes now.")
  void scan(@Mixin ClusterOptions options) throws IOException {
    var space = cluster(options).scan().space();
    printer(options).done(ClusterStatusFormatter.space(space), space);
  }

  @Command(
      name = "add-disks",
      description = {
        "Add newly configured disks to a running datanode.",
        "First mount each disk on an empty directory, and list it under 'disks' in the"
            + " datanode's configuration file, with 'performance: true' for a fast disk.",
        "To grow an existing disk, raise its 'capacity'."
      })
  void addDisks(
      @Mixin ClusterOptions options,
      @Parameters(paramLabel = "NODE", description = "The datanode.") String node)
      throws IOException {
    var cluster = cluster(options);
    var disks = cluster.addDisks(node);
    if (!disks.changed().isEmpty()) {
      session
          .console()
          .warn(
              "the changed settings of %s take effect when datanode %s restarts"
                  .formatted(String.join(", ", disks.changed()), node));
    }
    var changes = new ArrayList<String>();
    if (!disks.added().isEmpty()) {
      changes.add("now also uses " + String.join(", ", disks.added()));
    }
    if (!disks.grown().isEmpty()) {
      changes.add("has grown " + String.join(", ", disks.grown()));
    }
    if (changes.isEmpty()) {
      changes.add("has no new disk under 'disks' in its configuration file");
    }
    printer(options).done(node + " " + String.join(" and ", changes), disks);
  }

  @Command(
      name = "add-master",
      description = "Add a running master to the Raft group; not needed if it joined with a token.")
  void addMaster(
      @Mixin ClusterOptions options,
      @Parameters(paramLabel = "NODE", description = "Node name.") String node,
      @Parameters(paramLabel = "ADDRESS", description = "HOST:PORT for client requests.")
          String address,
      @Parameters(paramLabel = "RAFT_ADDRESS", description = "HOST:PORT for Raft traffic.")
          String raftAddress)
      throws IOException {
    var cluster = cluster(options);
    var added = cluster.addMaster(node, address, raftAddress);
    printer(options).done(node + " is now a master", added);
  }

  @Command(
      name = "remove",
      description = {
        "Remove a node from the cluster and revoke its certificate.",
        "A datanode must be stopped, and must not hold the only current replica of an"
            + " extent. A master can be removed only while the other masters are up."
      })
  void remove(
      @Mixin ClusterOptions options,
      @Parameters(paramLabel = "NODE", description = "Node name.") String node,
      @Option(
              names = {"-y", "--yes"},
              description = "Do not ask for confirmation.")
          boolean yes)
      throws IOException {
    new ClusterService(options.cluster(session, yes)).remove(node);
    printer(options).done(node + " is removed", new RemoveResult(node));
  }

  @Command(
      name = "revoke",
      description = {
        "Revoke the certificate of an administrator or a node.",
        "Revoking an administrator also invalidates all unused join tokens. A revoked node"
            + " or administrator can rejoin with a new token."
      })
  void revoke(
      @Mixin ClusterOptions options,
      @Parameters(paramLabel = "ROLE", description = "Role: admin, datanode, gateway or master.")
          Role role,
      @Parameters(paramLabel = "NAME", description = "Administrator or node name.") String name,
      @Option(
              names = {"-y", "--yes"},
              description = "Do not ask for confirmation.")
          boolean yes)
      throws IOException {
    new ClusterService(options.cluster(session, yes))
        .revoke(new PeerIdentity(PeerIdentity.Role.valueOf(role.name()), name));
    printer(options)
        .done(
            "the certificate of %s %s is revoked".formatted(JsonRecordMapper.enumName(role), name),
            new RevokeResult(name, role));
  }

  @Command(
      name = "approve",
      description = {
        "Approve new certificates for nodes whose certificates have expired.",
        "Start the nodes first, and check that the listed addresses are theirs. A node that several processes claim to be is skipped.",
        "Masters renew their own. If your certificate has expired too, run 'lumeo cluster credentials' first."
      })
  void approve(
      @Mixin ClusterOptions options,
      @Parameters(
              paramLabel = "REQUEST",
              arity = "0..*",
              description = "Request IDs, from the logs of the nodes (default: all).")
          @Nullable List<String> ids,
      @Option(
              names = {"-y", "--yes"},
              description = "Do not ask for confirmation.")
          boolean yes)
      throws IOException {
    var approved =
        new ClusterService(options.cluster(session, yes))
            .approveRenewals(ids == null ? List.of() : ids);
    printer(options)
        .done(
            approved.isEmpty()
                ? "no requests to approve"
                : "approved " + ClusterService.describe(approved),
            new ApproveResult(approved));
  }

  @Command(
      name = "accept-clock",
      description = {
        "Confirm the date after a clock jump or a long shutdown.",
        "Until then, no files, versions or uploads expire."
      })
  void acceptClock(
      @Mixin ClusterOptions options,
      @Option(
              names = {"-y", "--yes"},
              description = "Do not ask for confirmation.")
          boolean yes)
      throws IOException {
    var time = new ClusterService(options.cluster(session, yes)).acceptClock();
    printer(options)
        .done(
            "the leader's clock is trusted; it shows "
                + time.wall().truncatedTo(ChronoUnit.SECONDS),
            time);
  }

  @Command(
      name = "backup",
      description = {
        "Back up the cluster's metadata to a restic repository, and print the backup's path.",
        "That path is inside the repository, not a file. 'lumeo backup verify PATH' checks it.",
        "With --data, also back up all volumes and files, incrementally.",
        "The password comes from RESTIC_PASSWORD_FILE, RESTIC_PASSWORD_COMMAND or RESTIC_PASSWORD."
      })
  void backup(
      @Mixin ClusterOptions options,
      @Parameters(
              paramLabel = "TARGET",
              description =
                  "The repository: a name, a directory, or s3://BUCKET/PREFIX (accessed with the key"
                      + " in the AWS_* environment variables).")
          String where,
      @Option(names = "--data", description = "Include volume and file data.") boolean data,
      @Option(
              names = "--keep",
              paramLabel = "TIME",
              converter = DurationConverter.Retention.class,
              description = "Afterwards, delete backups of the same type that are older than TIME.")
          @Nullable Duration keep,
      @Option(
              names = "--adopt",
              description =
                  "With --keep: also expire the backups that another machine wrote there.")
          boolean adopt)
      throws IOException {
    if (adopt && keep == null) {
      throw new StorageException.InvalidArgument("--adopt requires --keep");
    }
    recovery(options, false)
        .backUp(
            where,
            options.credentials,
            data,
            keep,
            adopt,
            taken -> printer(options).done(taken.path(), taken));
  }

  @Command(
      name = "restore",
      description = {
        "Wait for a metadata restore to finish, and print its report.",
        "A restore begins when masters start with an unpacked backup in their data_dir."
      })
  void restore(
      @Mixin WaitOptions options,
      @Option(
              names = "--without",
              paramLabel = "NODE",
              split = ",",
              description =
                  "Stop waiting for these datanodes or their missing disks, and continue"
                      + " the restore.")
          @Nullable List<String> without,
      @Option(
              names = {"-y", "--yes"},
              description = "Do not ask for confirmation.")
          boolean yes)
      throws IOException {
    var cluster = recovery(options, yes);
    var excluded = without == null ? List.<String>of() : without;
    if (!excluded.isEmpty()) {
      cluster.restoreWithout(excluded);
    }
    var printer = printer(options);
    var report =
        new ClusterProgressPoller(options, printer)
            .until(() -> cluster.restore(excluded), RestoreReportFormatter::remaining);
    printer.document(report, () -> RestoreReportFormatter.print(report, printer, options::command));
  }

  @Command(
      name = "adopt",
      description = "Create a volume from the orphan extents that a metadata restore found.")
  void adopt(
      @Mixin ClusterOptions options,
      @Parameters(paramLabel = "ORPHAN", description = "Orphan ID, from 'lumeo cluster restore'.")
          String orphanId,
      @Parameters(paramLabel = "NAME", description = "The new volume: [SYSTEM:]VOLUME.")
          StorageAddress volume,
      @Option(
              names = "--over",
              paramLabel = "SNAPSHOT",
              description =
                  "Snapshot to read from where the orphan extents have no data (default: zeroes).")
          @Nullable StorageAddress over)
      throws IOException {
    var named = over == null || over.system().isEmpty() ? volume : over;
    if (!volume.system().isEmpty() && !volume.system().equals(named.system())) {
      throw new StorageException.InvalidArgument(
          "%s and %s name different systems; both must be in one cluster"
              .formatted(volume.quoted(), named.quoted()));
    }
    var cluster = new ClusterRecoveryService(options.cluster(session, false, named));
    var name = volume.path();
    var uuid = cluster.adopt(orphanId, name, over == null ? null : over.path());
    printer(options)
        .done("volume '%s' created from %s".formatted(name, orphanId), new AdoptResult(name, uuid));
  }

  @Command(
      name = "recover-files",
      description = {
        "Recover files that were uploaded or moved after the restored backup was taken.",
        "Files that were deleted later may also reappear. The command is safe to repeat.",
        "Empty files and server-side copies newer than the backup cannot be recovered."
      })
  void recoverFiles(
      @Mixin ClusterOptions options,
      @Option(
              names = "--into",
              paramLabel = "DIRECTORY",
              defaultValue = "lost+found",
              description = "Cluster directory for the recovered files (default: lost+found).")
          String directory,
      @Option(
              names = "--in-place",
              description =
                  "Restore each file to its original path, unless a newer one exists, or it was multipart or compacted.")
          boolean inPlace,
      @Option(
              names = "--discard",
              description =
                  "If all files are recovered, delete the segments they were recovered from.")
          boolean discard,
      @Option(
              names = {"-n", "--dry-run"},
              description = "List the files without recovering them.")
          boolean dryRun,
      @Option(
              names = {"-y", "--yes"},
              description = "Do not ask for confirmation.")
          boolean yes)
      throws IOException {
    var context = session.context(options.selector(), options.output(), dryRun, yes);
    var cluster = new ClusterRecoveryService(SelectedCluster.of(context, options.credentials));
    var result = cluster.recoverFiles(directory, inPlace);
    var printer = printer(options);
    printer.document(result, () -> FileRecoveryFormatter.print(result, dryRun, printer));
    if (!result.isComplete()) {
      throw new StorageException.CommandFailed(
          result.problems().isEmpty()
              ? "some files are lost, so the segments are kept; delete each lost version with '%s' and retry, or delete the segments with '%s'"
                  .formatted(
                      options.command(RemedyAction.DELETE_FILES.of()),
                      options.command(RemedyAction.DISCARD_ORPHAN.of()))
              : "the recovery is incomplete, so the segments are kept; resolve the listed problems, and retry");
    }
    if (discard && !dryRun && !result.segments().isEmpty()) {
      cluster.discardSegments(result);
    }
  }

  @Command(
      name = "resume-expiry",
      description = {
        "Resume deletion by age, which a metadata restore pauses.",
        "First repeat all changes to retention, holds, rules and the trash since the backup."
      })
  void resumeExpiry(
      @Mixin ClusterOptions options,
      @Option(
              names = {"-y", "--yes"},
              description = "Do not ask for confirmation.")
          boolean yes)
      throws IOException {
    printer(options).done("expiry is resumed", recovery(options, yes).resumeExpiry());
  }

  @Command(
      name = "discard",
      description = "Delete orphan extents, or the data of a datanode that missed a restore.")
  void discard(
      @Mixin ClusterOptions options,
      @Parameters(paramLabel = "ORPHAN", description = "Orphan ID, from 'lumeo cluster restore'.")
          String orphanId,
      @Option(
              names = {"-y", "--yes"},
              description = "Do not ask for confirmation.")
          boolean yes)
      throws IOException {
    printer(options).done(orphanId + " is discarded", recovery(options, yes).discard(orphanId));
  }

  private NodeMaintenanceRunner changes(WaitOptions options) throws IOException {
    return new NodeMaintenanceRunner(cluster(options), options, printer(options));
  }

  private ResultPrinter printer(ClusterOptions options) {
    return session.printer(options);
  }

  private ClusterService cluster(ClusterOptions options) throws IOException {
    return new ClusterService(options.cluster(session, false));
  }

  private ClusterRecoveryService recovery(ClusterOptions options, boolean yes) throws IOException {
    return new ClusterRecoveryService(options.cluster(session, yes));
  }
}
