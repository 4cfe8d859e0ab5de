package io.lumeo.cluster.master.term;

import io.lumeo.cluster.master.MasterSettings;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ClusterMetadataCommandResult;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.RpcTransport;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import java.util.concurrent.CompletableFuture;

/// A term with access to the log. A component that does not use the log takes a [TermContext] or a
/// [TermScheduler] instead.
public final class LeaderTermContext extends TermContext {
  private final ReplicatedLog log;
  private final MetadataMemoryLimiter memoryLimiter;
  private final ProposalBatcher proposalBatcher;
  private final LeadershipVerifier leadershipVerifier;

  public LeaderTermContext(
      EventLoop loop,
      RpcTransport network,
      ReplicatedLog log,
      ClusterState state,
      MasterSettings settings,
      long leaderEpoch) {
    super(loop, settings.timings(), network, state, leaderEpoch);
    this.log = log;
    this.memoryLimiter = new MetadataMemoryLimiter(state, settings.metadataLimitBytes());
    this.proposalBatcher = new ProposalBatcher(this, log, settings);
    this.leadershipVerifier = new LeadershipVerifier(this, log);
  }

  public ReplicatedLog log() {
    return log;
  }

  /// Proposes a command. Fails if it is rejected, or with `NOT_LEADER`, in which case it may still
  /// be applied.
  public CompletableFuture<ClusterMetadataCommandResult.Applied> propose(
      ClusterMetadataCommand command) {
    return memoryLimiter.admit(command, proposalBatcher::add);
  }

  /// Like [#propose], but discards the result.
  public CompletableFuture<Ack> commit(ClusterMetadataCommand command) {
    return propose(command).thenApply(_ -> Ack.OK);
  }

  /// Sets a replicated property. Fails with `STALE` if another change to it is under way.
  public CompletableFuture<Ack> setProperty(String key, String value) {
    var change =
        new ClusterFileChange.SetProperty(key, state().files().property(key).orElse(null), value);
    return commit(new ClusterMetadataCommand.ChangeFiles(0, change, loop().now()));
  }

  /// Succeeds if the state includes every command that any leader applied before this call.
  public CompletableFuture<Ack> confirmLeadership() {
    var result = new CompletableFuture<Ack>();
    Runnable fail =
        () ->
            result.completeExceptionally(
                new ClusterException(
                    Code.NOT_LEADER, "this master cannot reach a majority of the masters"));
    var timer = schedule(timings().replica(), fail);
    onComplete(leadershipVerifier.confirm(), result::complete, _ -> fail.run());
    return ClusterFutures.andFinally(result, timer::cancel);
  }
}
