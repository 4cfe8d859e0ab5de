package io.lumeo.cluster.master.term;

import io.lumeo.cluster.master.MasterSettings;
import io.lumeo.cluster.master.MasterStateMachine;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ClusterMetadataCommandCodec;
import io.lumeo.cluster.metadata.ClusterMetadataCommandResult;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.problem.RemedyAction;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Implements group commit: commands that are proposed while an entry is being committed share the
/// next entry. An entry costs each master a flush and far more CPU time than a command, so
/// overlapping entries would lower the throughput.
final class ProposalBatcher {
  private static final int MAX_COMMANDS = 200;

  /// Leaves headroom for the entry's own overhead.
  private static final int MAX_BYTES = ReplicatedLog.MAX_COMMAND_BYTES - 2048;

  @SuppressWarnings("ArrayRecordComponent") // it is never compared
  private record Proposal(
      ClusterMetadataCommand command,
      byte[] encoded,
      CompletableFuture<ClusterMetadataCommandResult.Applied> result) {}

  private final TermContext term;
  private final ReplicatedLog log;
  private final MasterSettings settings;
  private final ArrayDeque<Proposal> queue = new ArrayDeque<>();
  private boolean committing;

  ProposalBatcher(TermContext term, ReplicatedLog log, MasterSettings settings) {
    this.term = term;
    this.log = log;
    this.settings = settings;
  }

  CompletableFuture<ClusterMetadataCommandResult.Applied> add(ClusterMetadataCommand command) {
    var oldest = settings.minMasterVersion().get();
    if (oldest.isBefore(settings.requiredVersion().apply(command))) {
      return ClusterException.failure(
          Code.REFUSED,
          "a master still runs protocol %s, which does not support this change, or has not reported its version"
              .formatted(oldest),
          RemedyAction.UPGRADE_CLUSTER.of().withInstruction("finish the upgrade with '{command}'"));
    }
    var encoded = ClusterMetadataCommandCodec.encode(command);
    int bytes = encoded.length;
    if (bytes > MAX_BYTES) {
      return ClusterException.failure(
          Code.INVALID,
          ("the change needs %d bytes, but a log entry is limited to %d; split it into"
                  + " smaller changes")
              .formatted(bytes, MAX_BYTES));
    }
    var proposal = new Proposal(command, encoded, new CompletableFuture<>());
    queue.add(proposal);
    if (queue.size() == 1 && !committing) {
      term.execute(this::send);
    }
    return proposal.result();
  }

  private void send() {
    if (!committing && !queue.isEmpty()) {
      var batch = nextBatch();
      var command =
          new ClusterMetadataCommand.Batch(batch.stream().map(Proposal::command).toList());
      var encoded = batch.stream().map(Proposal::encoded).toList();
      var bytes = ClusterMetadataCommandCodec.encodeBatch(command, encoded);
      committing = true;
      term.onComplete(
          log.propose(MasterStateMachine.encodeEntry(term.leaderEpoch(), bytes)),
          outcome -> finish(batch, (ClusterMetadataCommandResult) outcome),
          failure ->
              finish(
                  batch,
                  new ClusterMetadataCommandResult.Rejected(
                      Code.NOT_LEADER,
                      "the change may or may not have been applied: " + failure.getMessage())));
    }
  }

  private List<Proposal> nextBatch() {
    var batch = new ArrayList<Proposal>();
    int bytes = 0;
    while (!queue.isEmpty()
        && batch.size() < MAX_COMMANDS
        && (batch.isEmpty() || mayFollow(batch.getLast(), queue.element()))
        && bytes + queue.element().encoded().length <= MAX_BYTES) {
      bytes += queue.element().encoded().length;
      batch.add(queue.remove());
    }
    return batch;
  }

  /// The loop runs while a command uses the store. It must not see the effect of any other command
  /// before its proposer has the result, so those come last.
  private static boolean mayFollow(Proposal first, Proposal second) {
    return ClusterState.usesStore(first.command()) || !ClusterState.usesStore(second.command());
  }

  private void finish(List<Proposal> batch, ClusterMetadataCommandResult outcome) {
    committing = false;
    for (int i = 0; i < batch.size(); i++) {
      var result = batch.get(i).result();
      switch (outcome instanceof ClusterMetadataCommandResult.Batch(var each)
          ? each.get(i)
          : outcome) {
        case ClusterMetadataCommandResult.Applied applied -> result.complete(applied);
        case ClusterMetadataCommandResult.Rejected refused ->
            result.completeExceptionally(refused.toException());
        case ClusterMetadataCommandResult.Batch nested ->
            throw new IllegalStateException("unexpected nested batch: " + nested);
      }
    }
    term.signalWaiters();
    send();
  }
}
