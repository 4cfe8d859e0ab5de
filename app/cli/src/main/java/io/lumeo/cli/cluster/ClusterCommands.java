package io.lumeo.cli.cluster;

import io.lumeo.cli.CliSession;
import io.lumeo.cli.Entry;
import io.lumeo.cli.Printer;
import io.lumeo.cli.Size;
import io.lumeo.cluster.protocol.DatanodeRequest.ScrubAction;
import io.lumeo.cluster.protocol.Peer;
import io.lumeo.common.json.Records;
import io.lumeo.service.cluster.ChosenCluster;
import io.lumeo.service.cluster.ClusterRecoveryService;
import io.lumeo.service.cluster.ClusterService;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.naming.Address;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo cluster`: the commands that only a cluster has. Those that run its processes are added by
/// the server.
@Command(name = "cluster", synopsisSubcommandLabel = "COMMAND")
public final class ClusterCommands {
  private static final String DATANODE = "The name of a datanode.";

  private final CliSession session;

  private ClusterCommands(CliSession session) {
    this.session = session;
  }

  /// The entry of the group, with its administrative commands.
  public static List<Entry> entries(CliSession session) {
    return List.of(
        new Entry(
            "cluster",
            "Run and look after a cluster, whose volumes survive their machines.",
            () -> new ClusterCommands(session)));
  }

  /// The roles that a token can be for.
  enum Role {
    DATANODE,
    GATEWAY,
    MASTER,
    ADMIN
  }

  /// What `token` prints for programs.
  record Token(String token, Role role, long validForSeconds) {}

  /// What `adopt` prints for programs.
  record Adopted(String name, String uuid) {}

  /// What `remove` prints for programs.
  record Removed(String removed) {}

  /// What `revoke` prints for programs.
  record Revoked(String revoked, Role role) {}

  @Command(
      name = "status",
      description =
          "Shows the cluster's health, space and nodes, what is being healed, and what needs you.")
  void status(@Mixin ClusterOptions options) throws StorageFailure, IOException {
    var status = cluster(options).status();
    var printer = printer(options);
    printer.document(status, () -> ClusterText.status(status, printer));
  }

  @Command(name = "nodes", description = "Lists the masters, datanodes and gateways.")
  void nodes(@Mixin ClusterOptions options) throws StorageFailure, IOException {
    var status = cluster(options).status();
    if (status.stale()) {
      session.console().warn(status.healthReason());
    }
    printer(options).list(status.nodes(), ClusterText.NODES);
  }

  @Command(
      name = "extents",
      description = "Lists the extents of a volume or snapshot, with their costs and replicas.")
  void extents(
      @Mixin ClusterOptions options,
      @Parameters(
              paramLabel = "VOLUME",
              description = "The volume or snapshot: [SYSTEM:]VOLUME[@SNAPSHOT].")
          Address volume)
      throws StorageFailure, IOException {
    var cluster = new ClusterService(options.cluster(session, false, volume));
    printer(options).list(cluster.extents(volume.path()), ClusterText.EXTENTS);
  }

  @Command(
      name = "salvage",
      description = {
        "Lets a volume go on without the extents that have lost all their replicas, and asks first.",
        "Their datanodes must be stopped, not just cut off from the masters. The extents fail every read and write until a replica is back, and the rest of the volume can be used."
      })
  void salvage(
      @Mixin ClusterOptions options,
      @Parameters(
              paramLabel = "VOLUME",
              description = "A volume that is not in use: [SYSTEM:]VOLUME.")
          Address volume,
      @Option(
              names = "--discard",
              description =
                  "Give those extents up for good: they read as zeroes, and can be written.")
          boolean discard,
      @Option(
              names = {"-y", "--yes"},
              description = "Do it without asking.")
          boolean yes)
      throws StorageFailure, IOException {
    var done =
        new ClusterRecoveryService(options.cluster(session, yes, volume)).salvage(volume, discard);
    var printer = printer(options);
    printer.document(
        done.extents(),
        () -> {
          if (!done.extents().isEmpty()) {
            printer.table(done.extents(), ClusterText.EXTENTS);
          }
          printer.line(done.summary());
        });
  }

  @Command(name = "token", description = "Prints a secret with which one new node joins, once.")
  void token(
      @Mixin ClusterOptions options,
      @Parameters(
              paramLabel = "ROLE",
              description = "What the node is: datanode, gateway, master or admin.")
          Role role,
      @Option(
              names = "--valid-for",
              paramLabel = "TIME",
              defaultValue = "1h",
              description = "How long it can be used (default: 1h).")
          Duration validFor)
      throws StorageFailure, IOException {
    var cluster = cluster(options);
    var token = cluster.newToken(Peer.Role.valueOf(role.name()), validFor);
    printer(options).done(token, new Token(token, role, validFor.toSeconds()));
  }

  @Command(
      name = "maintenance",
      description = {
        "Lets a datanode be stopped for a while, and waits until that is safe.",
        "It gets no new extents and is not replaced while it is away. Afterwards it copies only what has changed."
      })
  void maintenance(
      @Mixin WaitOptions options,
      @Parameters(paramLabel = "NODE", description = DATANODE) String node,
      @Option(names = "--stop", description = "End the maintenance.") boolean stop)
      throws StorageFailure, IOException {
    if (stop) {
      changes(options).resume(node);
    } else {
      changes(options).maintenance(node);
    }
  }

  @Command(
      name = "decommission",
      description = "Moves all replicas of a datanode to others, and says what is left and why.")
  void decommission(
      @Mixin WaitOptions options,
      @Parameters(paramLabel = "NODE", description = DATANODE) String node,
      @Option(names = "--stop", description = "Stop; what has been moved stays moved.")
          boolean stop)
      throws StorageFailure, IOException {
    if (stop) {
      changes(options).resume(node);
    } else {
      changes(options).decommission(node);
    }
  }

  @Command(name = "rebalance", description = "Moves replicas until the datanodes are evenly full.")
  void rebalance(
      @Mixin WaitOptions options,
      @Option(names = "--stop", description = "Stop; what has been moved stays moved.")
          boolean stop)
      throws StorageFailure, IOException {
    changes(options).rebalance(!stop);
  }

  @Command(
      name = "repair",
      description = {
        "Waits until every extent has all its replicas, or limits the speed of repair.",
        "Repair starts by itself."
      })
  void repair(
      @Mixin WaitOptions options,
      @Option(
              names = "--limit",
              paramLabel = "SIZE",
              description = "The most that is copied to one datanode in a second; 0 for no limit.")
          @Nullable Size limit)
      throws StorageFailure, IOException {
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
        "Has datanodes prove every checksum now, as they do each night.",
        "Damage is mended from other replicas; the exit code is 14 if there was any."
      })
  int scrub(
      @Mixin WaitOptions options,
      @Parameters(paramLabel = "NODE", arity = "0..*", description = "Only these datanodes.")
          @Nullable List<String> nodes,
      @Option(names = "--stop", description = "Stop the scrubs that run.") boolean stop)
      throws StorageFailure, IOException {
    return changes(options)
        .scrub(nodes == null ? List.of() : nodes, stop ? ScrubAction.STOP : ScrubAction.START);
  }

  @Command(
      name = "scan",
      description = "Counts the space of all volumes now, as the masters do every few seconds.")
  void scan(@Mixin ClusterOptions options) throws StorageFailure, IOException {
    var space = cluster(options).scan().space();
    printer(options).done(ClusterText.space(space), space);
  }

  @Command(
      name = "add-disks",
      description = {
        "Has a datanode use the disks that are new in its configuration file, without a restart.",
        "First mount each on an empty directory, and name it under 'disks' in that file.",
        "A disk whose 'capacity' is raised there grows."
      })
  void addDisks(
      @Mixin ClusterOptions options,
      @Parameters(paramLabel = "NODE", description = "The datanode.") String node)
      throws StorageFailure, IOException {
    var cluster = cluster(options);
    var disks = cluster.addDisks(node);
    if (!disks.changed().isEmpty()) {
      session
          .console()
          .warn(
              "what the file changes of %s holds from the next start of %s on"
                  .formatted(String.join(", ", disks.changed()), node));
    }
    var news = new ArrayList<String>();
    if (!disks.added().isEmpty()) {
      news.add("now also uses " + String.join(", ", disks.added()));
    }
    if (!disks.grown().isEmpty()) {
      news.add("has grown " + String.join(", ", disks.grown()));
    }
    if (news.isEmpty()) {
      news.add("has no new disk under 'disks' in its configuration file");
    }
    printer(options).done(node + " " + String.join(" and ", news), disks);
  }

  @Command(
      name = "add-master",
      description =
          "Makes a master that runs a member of the group. One that joins with a token asks for that by itself.")
  void addMaster(
      @Mixin ClusterOptions options,
      @Parameters(paramLabel = "NODE", description = "Its name.") String node,
      @Parameters(paramLabel = "ADDRESS", description = "HOST:PORT where it takes requests.")
          String address,
      @Parameters(
              paramLabel = "RAFT_ADDRESS",
              description = "HOST:PORT where it talks to the other masters.")
          String raftAddress)
      throws StorageFailure, IOException {
    var cluster = cluster(options);
    var added = cluster.addMaster(node, address, raftAddress);
    printer(options).done(node + " is a master", added);
  }

  @Command(
      name = "remove",
      description = {
        "Removes a master, datanode or gateway from the cluster, revokes its certificate, and asks first.",
        "A datanode must be stopped, and is refused while it has the only current replica of anything. A master is refused while another is away."
      })
  void remove(
      @Mixin ClusterOptions options,
      @Parameters(paramLabel = "NODE", description = "Its name.") String node,
      @Option(
              names = {"-y", "--yes"},
              description = "Do it without asking.")
          boolean yes)
      throws StorageFailure, IOException {
    new ClusterService(options.cluster(session, yes)).remove(node);
    printer(options).done(node + " is removed", new Removed(node));
  }

  @Command(
      name = "revoke",
      description = {
        "Shuts an administrator or a node out of the cluster within seconds, and asks first.",
        "With an administrator's certificate, all tokens that are not yet spent end too. The name can join again with a new token."
      })
  void revoke(
      @Mixin ClusterOptions options,
      @Parameters(
              paramLabel = "ROLE",
              description = "What it is: admin, datanode, gateway or master.")
          Role role,
      @Parameters(paramLabel = "NAME", description = "The name that it has joined with.")
          String name,
      @Option(
              names = {"-y", "--yes"},
              description = "Do it without asking.")
          boolean yes)
      throws StorageFailure, IOException {
    new ClusterService(options.cluster(session, yes))
        .revoke(new Peer(Peer.Role.valueOf(role.name()), name));
    printer(options)
        .done(
            "the certificate of %s %s is revoked".formatted(Records.word(role), name),
            new Revoked(name, role));
  }

  @Command(
      name = "backup",
      description = {
        "Saves the masters' state of one moment as a tar.gz file in PLACE, and prints its path.",
        "With --data it saves all volumes and files too, as a directory that shares with the one before what has not changed.",
        "A backup is not encrypted, and has the secrets of the cluster's S3 access keys."
      })
  void backup(
      @Mixin ClusterOptions options,
      @Parameters(
              paramLabel = "PLACE",
              description =
                  "A directory, or s3://BUCKET/PREFIX with the key in the AWS_* variables.")
          String where,
      @Option(names = "--data", description = "The data too.") boolean data,
      @Option(
              names = "--keep",
              paramLabel = "TIME",
              description = "Then delete the backups of this kind there that are older: 30d.")
          @Nullable Duration keep)
      throws StorageFailure, IOException {
    recovery(options, false)
        .backUp(
            where,
            session.environment().variables(),
            data,
            keep,
            taken -> printer(options).done(taken.path(), taken));
  }

  @Command(
      name = "restore",
      description = {
        "Waits until the masters are restored from a backup, and tells what the datanodes knew better.",
        "A restore begins when masters start with an unpacked backup in their data_dir."
      })
  void restore(
      @Mixin WaitOptions options,
      @Option(
              names = "--without",
              paramLabel = "NODE",
              split = ",",
              description = "Do not wait for these datanodes, or for their disks; asks first.")
          @Nullable List<String> without,
      @Option(
              names = {"-y", "--yes"},
              description = "Do it without asking.")
          boolean yes)
      throws StorageFailure, IOException {
    var cluster = recovery(options, yes);
    var leftOut = without == null ? List.<String>of() : without;
    if (!leftOut.isEmpty()) {
      cluster.restoreWithout(leftOut);
    }
    var printer = printer(options);
    var report =
        new Waiting(options, printer).until(() -> cluster.restore(leftOut), RestoreText::left);
    printer.document(report, () -> RestoreText.print(report, printer));
  }

  @Command(name = "adopt", description = "Makes a volume of extents that a restore has found.")
  void adopt(
      @Mixin ClusterOptions options,
      @Parameters(paramLabel = "FOUND", description = "As 'lumeo cluster restore' lists it.")
          String found,
      @Parameters(paramLabel = "NAME", description = "The new volume: [SYSTEM:]VOLUME.")
          Address volume,
      @Option(
              names = "--over",
              paramLabel = "SNAPSHOT",
              description =
                  "What it was cloned from or rolled back to; else it reads as zeroes where it was not written.")
          @Nullable Address over)
      throws StorageFailure, IOException {
    var named = over == null || over.system().isEmpty() ? volume : over;
    if (!volume.system().isEmpty() && !volume.system().equals(named.system())) {
      throw new StorageFailure.InvalidArgument(
          "%s and %s name different systems; both must be in one cluster"
              .formatted(volume.quoted(), named.quoted()));
    }
    var cluster = new ClusterRecoveryService(options.cluster(session, false, named));
    var name = volume.path();
    var uuid = cluster.adopt(found, name, over == null ? null : over.path());
    printer(options)
        .done("volume '%s' is made of %s".formatted(name, found), new Adopted(name, uuid));
  }

  @Command(
      name = "recover-files",
      description = {
        "Gets back by name the files that were uploaded or moved after the backup of a restore.",
        "Files that were deleted since may come back too. It can be repeated.",
        "Empty files and copies leave no trace on the datanodes, and are not found: make them again."
      })
  void recoverFiles(
      @Mixin ClusterOptions options,
      @Option(
              names = "--into",
              paramLabel = "DIRECTORY",
              defaultValue = "lost+found",
              description = "The directory of the cluster that gets them (default: lost+found).")
          String directory,
      @Option(
              names = "--in-place",
              description = "Put each at its own path, unless a later file is there; asks first.")
          boolean inPlace,
      @Option(
              names = "--discard",
              description = "Then give up the segments, if no file was lost; asks first.")
          boolean discard,
      @Option(
              names = {"-n", "--dry-run"},
              description = "Read and list the files, and change nothing.")
          boolean dryRun,
      @Option(
              names = {"-y", "--yes"},
              description = "Do it without asking.")
          boolean yes)
      throws StorageFailure, IOException {
    var context = session.context(options.selector(), options.output(), dryRun, yes);
    var cluster = new ClusterRecoveryService(ChosenCluster.of(context, options.credentials));
    var result = cluster.recoverFiles(directory, inPlace);
    var printer = printer(options);
    printer.document(result, () -> RecoveryText.print(result, dryRun, printer));
    if (!result.isComplete()) {
      throw new StorageFailure.CommandFailed(
          "not all files can be recovered, and the segments are kept; start all datanodes and repeat, or give them up with 'lumeo cluster discard'");
    }
    if (discard && !dryRun && !result.segments().isEmpty()) {
      cluster.discardSegments(result);
    }
  }

  @Command(
      name = "discard",
      description =
          "Deletes extents that a restore has found, or all on a datanode that has missed it, and asks first.")
  void discard(
      @Mixin ClusterOptions options,
      @Parameters(paramLabel = "FOUND", description = "As 'lumeo cluster restore' lists it.")
          String found,
      @Option(
              names = {"-y", "--yes"},
              description = "Do it without asking.")
          boolean yes)
      throws StorageFailure, IOException {
    printer(options).done(found + " is discarded", recovery(options, yes).discard(found));
  }

  private NodeChanges changes(WaitOptions options) throws StorageFailure, IOException {
    return new NodeChanges(cluster(options), options, printer(options));
  }

  private Printer printer(ClusterOptions options) {
    return session.printer(options);
  }

  private ClusterService cluster(ClusterOptions options) throws StorageFailure, IOException {
    return new ClusterService(options.cluster(session, false));
  }

  private ClusterRecoveryService recovery(ClusterOptions options, boolean yes)
      throws StorageFailure, IOException {
    return new ClusterRecoveryService(options.cluster(session, yes));
  }
}
