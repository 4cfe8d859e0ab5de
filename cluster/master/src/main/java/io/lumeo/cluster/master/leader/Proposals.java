package io.lumeo.cluster.master.leader;

import io.lumeo.cluster.master.Master;
import io.lumeo.cluster.master.MasterStateMachine;
import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.metadata.CommandCodec;
import io.lumeo.cluster.metadata.Outcome;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.problem.RemedyAction;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Implements group commit: concurrently proposed commands share one log entry.
final class Proposals {
  private static final int MAX_IN_FLIGHT = 4;
  private static final int MAX_COMMANDS = 200;

  /// Leaves headroom for the entry's own overhead.
  private static final int MAX_BYTES = ReplicatedLog.MAX_COMMAND_BYTES - 2048;

  private record Proposal(Command command, int bytes, CompletableFuture<Outcome.Applied> result) {}

  private final Term term;
  private final Master.Settings settings;
  private final ArrayDeque<Proposal> queue = new ArrayDeque<>();
  private int inFlight;

  Proposals(Term term, Master.Settings settings) {
    this.term = term;
    this.settings = settings;
  }

  CompletableFuture<Outcome.Applied> add(Command command) {
    var oldest = settings.oldestMaster().get();
    if (oldest.isBefore(settings.requiredVersion().apply(command))) {
      return ClusterException.failure(
          Code.REFUSED,
          "a master still runs protocol %s, which does not support this change".formatted(oldest),
          RemedyAction.UPGRADE_CLUSTER.of().withInstruction("finish '{command}'"));
    }
    int bytes = CommandCodec.encode(command).length;
    if (bytes > MAX_BYTES) {
      return ClusterException.failure(
          Code.INVALID,
          ("the change needs %d bytes, but a log entry is limited to %d; split it into"
              + " smaller changes")
              .formatted(bytes, MAX_BYTES));
    }
    if (queue.isEmpty()) {
      term.after(Duration.ZERO, this::send);
    }
    var proposal = new Proposal(command, bytes, new CompletableFuture<>());
    queue.add(proposal);
    return proposal.result();
  }

  private void send() {
    while (inFlight < MAX_IN_FLIGHT && !queue.isEmpty()) {
      var batch = nextBatch();
      var command = new Command.Batch(batch.stream().map(Proposal::command).toList());
      inFlight++;
      term.when(
          term.log().propose(MasterStateMachine.entry(term.tenure(), command)),
          outcome -> finish(batch, (Outcome) outcome),
          failure ->
              finish(
                  batch,
                  new Outcome.Refused(
                      Code.NOT_LEADER,
                      "the change may or may not have been applied: " + failure.getMessage())));
    }
  }

  private List<Proposal> nextBatch() {
    var batch = new ArrayList<Proposal>();
    int bytes = 0;
    while (!queue.isEmpty()
        && batch.size() < MAX_COMMANDS
        && bytes + queue.element().bytes() <= MAX_BYTES) {
      bytes += queue.element().bytes();
      batch.add(queue.remove());
    }
    return batch;
  }

  private void finish(List<Proposal> batch, Outcome outcome) {
    inFlight--;
    for (int i = 0; i < batch.size(); i++) {
      var result = batch.get(i).result();
      switch (outcome instanceof Outcome.Batch(var each) ? each.get(i) : outcome) {
        case Outcome.Applied applied -> result.complete(applied);
        case Outcome.Refused refused -> result.completeExceptionally(refused.exception());
        case Outcome.Batch nested -> throw new IllegalStateException("unexpected nested batch: " + nested);
      }
    }
    term.wake();
    send();
  }
}
