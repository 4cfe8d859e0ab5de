package io.lumeo.cli.replica;

import io.lumeo.cli.CliChangeOptions;
import io.lumeo.cli.CliConfigurationOptions;
import io.lumeo.cli.CliHostOptions;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.DestructiveChangeOptions;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.ProgramInvocation;
import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.cli.SubcommandDefinition;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.backup.CopyTargetService;
import io.lumeo.service.backup.SnapshotCopyDestination;
import io.lumeo.service.replica.FailbackService;
import io.lumeo.service.replica.ReplicaServerService;
import io.lumeo.service.replica.ReplicaService;
import io.lumeo.service.replica.ReplicaService.ReplicaRow;
import io.lumeo.service.replica.ReplicationSetupService;
import io.lumeo.service.replica.ReplicationSetupService.ReplicationSpec;
import io.lumeo.service.replica.SenderService;
import io.lumeo.service.replica.SenderService.SenderSpec;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo replica`: replication to other machines, promotion and failback.
@Command(name = "replica", synopsisSubcommandLabel = "COMMAND")
public final class ReplicaCommands {
  /// The help of `--bandwidth`.
  public static final String BANDWIDTH =
      "Limit per second for a pool over SSH, such as 10M, or by time of day: '08:00,1M 18:00,off'.";

  private static final String TARGET =
      "HOST:/DIRECTORY for a pool over SSH, a configured system, a directory, or HOST:GROUP/POOL.";

  private static final List<Column<ReplicaRow>> COLUMNS =
      List.of(
          Column.text("VOLUME", ReplicaRow::volume),
          Column.text("FROM", ReplicaRow::from),
          Column.number("COPIES", ReplicaRow::copies),
          Column.text("COPIED UP TO", ReplicaRow::upTo),
          Column.text("PROMOTED AS", ReplicaRow::promoted));

  private final CliSession session;

  private ReplicaCommands(CliSession session) {
    this.session = session;
  }

  /// Returns the definition of the command.
  public static SubcommandDefinition entry(CliSession session) {
    return new SubcommandDefinition(
        "replica",
        "Replicate volumes to another machine, promote them there, and fail back.",
        () -> new ReplicaCommands(session));
  }

  @Command(name = "add", description = "Replicate the snapshots of a policy to another pool.")
  int add(
      @Mixin ReplicaRetentionOptions options,
      @Parameters(index = "0", paramLabel = "POLICY", description = "The policy's name.")
          String policy,
      @Parameters(index = "1", paramLabel = "TARGET", description = TARGET) String target,
      @Option(
              names = "--name",
              paramLabel = "NAME",
              description = "Name of the target in the configuration (default: that of its host).")
          @Nullable String name,
      @Option(names = "--bandwidth", paramLabel = "LIMIT", description = BANDWIDTH)
          @Nullable String bandwidth)
      throws IOException {
    var result =
        new ReplicationSetupService(session.context(options))
            .add(policy, new ReplicationSpec(target, name, bandwidth, options.counts()));
    if (!options.isDryRun() && !result.hasAgent()) {
      session
          .console()
          .warn("no server or agent is running; snapshots are copied only while one runs");
    }
    return session.finish(
        options,
        "replicate policy '%s' to %s".formatted(policy, target),
        "Policy '%s' now replicates to %s.".formatted(policy, target),
        result);
  }

  @Command(name = "remove", description = "Stop the replication of a policy; its copies stay.")
  int remove(
      @Mixin ReplicaEditOptions options,
      @Parameters(index = "0", paramLabel = "POLICY", description = "The policy's name.")
          String policy,
      @Parameters(index = "1", paramLabel = "TARGET", description = TARGET) String target)
      throws IOException {
    return session.finish(
        options,
        "stop replicating policy '%s' to %s".formatted(policy, target),
        "Policy '%s' no longer replicates to %s.".formatted(policy, target),
        new ReplicationSetupService(session.context(options)).remove(policy, target));
  }

  @Command(
      name = "allow",
      description = {
        "Let another machine add copies to this pool, and do nothing else.",
        "Prints the line for ~/.ssh/authorized_keys. No other line there may have the same key."
      })
  int allow(
      @Mixin ReplicaRetentionOptions options,
      @Parameters(index = "0", paramLabel = "SENDER", description = "A name for that machine.")
          String sender,
      @Parameters(index = "1", paramLabel = "KEY", description = "The file with its public key.")
          Path key,
      @Option(
              names = "--max-age",
              paramLabel = "AGE",
              description = "Raise an alert when a volume's newest copy is older (initially 2d).")
          @Nullable String maximumAge,
      @Option(
              names = "--adopt",
              paramLabel = "VOLUME",
              description = "Let it continue the copies of this volume that are here; repeatable.")
          @Nullable List<String> adopted)
      throws IOException {
    var allowed =
        new SenderService(session.context(options))
            .allow(
                new SenderSpec(
                    sender,
                    key,
                    options.counts(),
                    maximumAge,
                    adopted == null ? List.of() : adopted),
                ProgramInvocation.launcher());
    var printer = session.printer(options);
    if (options.isDryRun()) {
      session.console().warn("would allow '%s' to add copies".formatted(sender));
      return ExitCode.WOULD_CHANGE.code();
    }
    printer.document(
        allowed,
        () -> {
          session
              .console()
              .warn(
                  "'%s' may add copies; this pool keeps %s"
                      .formatted(sender, String.join(", ", allowed.keeps())));
          printer.line(allowed.authorizedKey());
        });
    return ExitCode.OK.code();
  }

  @Command(name = "revoke", description = "Stop accepting copies from a sender; its copies stay.")
  int revoke(
      @Mixin ReplicaEditOptions options,
      @Parameters(paramLabel = "SENDER", description = "The sender's name.") String sender)
      throws IOException {
    new SenderService(session.context(options)).revoke(sender);
    return session.finish(
        options,
        "revoke sender '%s'".formatted(sender),
        "'%s' can no longer add copies; remove its line from ~/.ssh/authorized_keys too."
            .formatted(sender),
        Map.of("name", sender));
  }

  @Command(name = "list", description = "List the replicas of other systems' volumes.")
  int list(@Mixin CliHostOptions options) throws IOException {
    session.printer(options).list(new ReplicaService(session.context(options)).list(""), COLUMNS);
    return ExitCode.OK.code();
  }

  @Command(
      name = "promote",
      description = {
        "Turn a replica into a writable volume that stands in for its original.",
        "It gets no more copies of the original until you fail back or delete that volume."
      })
  int promote(
      @Mixin CliChangeOptions options,
      @Parameters(
              paramLabel = "ADDRESS",
              description = "[SYSTEM:]VOLUME for its newest copy, or [SYSTEM:]VOLUME@SNAPSHOT.")
          StorageAddress address,
      @Option(
              names = "--as",
              paramLabel = "NAME",
              description = "Name of the volume (default: that of the original).")
          @Nullable String name)
      throws IOException {
    return session.print(
        options, List.of(new ReplicaService(session.context(options)).promote(address, name)));
  }

  @Command(
      name = "failback",
      description = {
        "Return a promoted volume to its original, transferring only the changes.",
        "While the promoted volume is in use, this only copies its changes so far."
      })
  int failBack(
      @Mixin DestructiveChangeOptions options,
      @Parameters(index = "0", paramLabel = "VOLUME", description = "The promoted [SYSTEM:]VOLUME.")
          StorageAddress volume,
      @Parameters(
              index = "1",
              paramLabel = "TARGET",
              description = "The original's pool: " + TARGET)
          String target,
      @Option(names = "--bandwidth", paramLabel = "LIMIT", description = BANDWIDTH)
          @Nullable String bandwidth)
      throws IOException {
    var context = session.context(options);
    if (bandwidth != null) {
      new CopyTargetService(context).limitBandwidth(volume, target, bandwidth);
    }
    var destination =
        SnapshotCopyDestination.parseOrDefault(target, RemedyAction.FAIL_BACK.of(volume), context);
    return session.print(options, new FailbackService(context).failBack(volume, destination));
  }

  @Command(
      name = "serve",
      description = {
        "Serve a pool on standard input and output; another Lumeo runs this over SSH.",
        "With --dir, the client gets only that pool."
      })
  int serve(
      @Mixin CliConfigurationOptions options,
      @Option(
              names = "--sender",
              paramLabel = "NAME",
              description = "Only let the client add copies, as this sender.")
          @Nullable String sender)
      throws IOException, InterruptedException {
    new ReplicaServerService(session.context(options))
        .serve(System.in, session.console().bytes(), Optional.ofNullable(sender));
    return ExitCode.OK.code();
  }
}
