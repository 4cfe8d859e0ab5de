package io.lumeo.cli.operations;

import io.lumeo.agent.Author;
import io.lumeo.agent.runs.CopyRun;
import io.lumeo.agent.runs.CopyTarget;
import io.lumeo.cli.StopSignal;
import io.lumeo.cli.operations.SnapshotWork.Found;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// `lumeo snapshot copy`: a snapshot on another host too.
@Command(
    name = "copy",
    footer = {
      "",
      "Only what differs from the last snapshot that was copied there is carried. That one is held"
          + " until the next is there, by 'copy-to-HOST'; 'lumeo snapshot release' ends it. What is"
          + " cut short goes on when the command is given again."
    })
final class SnapshotCopy implements Callable<Integer> {
  private static final int LONGEST_HOLDER = 64;

  private final OperationsSession session;
  private final StopSignal stop;

  @Mixin private SnapshotOptions options = new SnapshotOptions();

  @Option(
      names = "--to",
      required = true,
      paramLabel = "HOST",
      description = "The host of the configuration that is to have the copy.")
  private String target = "";

  @Option(
      names = "--pool",
      paramLabel = "GROUP/POOL",
      description = "The thin pool there that is to hold it (default: the only one there is).")
  private @Nullable String pool;

  @Option(
      names = "--as",
      paramLabel = "NAME",
      description = "What it is to be called (default: where it came from, HOST.SNAPSHOT).")
  private @Nullable String name;

  SnapshotCopy(OperationsSession session, StopSignal stop) {
    this.session = session;
    this.stop = stop;
  }

  @Override
  public Integer call() throws StorageFailure, IOException, InterruptedException {
    return new SnapshotWork(session).run(options, this::copy);
  }

  private RunLine copy(LocalOperations place, Found found) throws StorageFailure, IOException {
    var job = job(found);
    var author = Author.byHand(session.actor(), session.author(), "local");
    var run = new CopyRun(place.changes(), place.ledger(), author);
    if (options.dryRun) {
      var proposal = run.rehearse(job);
      return proposal.there().isPresent()
          ? found.done("nothing would change: it is there already")
          : found.would(CopyRun.words(proposal));
    }
    stop.arm();
    try (var progress =
        new TransferLine(
            session.console().err(),
            options.output.isWatched(session.console()),
            stop::isAsked,
            session.surroundings().time())) {
      return found.done(CopyRun.words(job, run.copy(job, progress)));
    }
  }

  private CopyRun.Job job(Found found) throws StorageFailure, IOException {
    var configuration = session.configuration(options);
    var settings = OperationsSession.hosts(configuration, target).getFirst();
    var place =
        CopyTarget.on(
            session.setup(configuration, settings, options.sudo), Optional.ofNullable(pool));
    var holder = "copy-to-" + target;
    return CopyRun.Job.of(
        found.host(),
        found.inventory(),
        found.snapshot(),
        place,
        name == null ? place.freeName(found.host().name(), found.snapshot().name()) : name,
        new TreeSet<>(),
        holder.substring(0, Math.min(holder.length(), LONGEST_HOLDER)));
  }
}
