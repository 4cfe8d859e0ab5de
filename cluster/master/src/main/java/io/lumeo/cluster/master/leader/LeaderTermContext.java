package io.lumeo.cluster.master.leader;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.master.Master;
import io.lumeo.cluster.master.membership.CertificateExpiryTracker;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ClusterMetadataCommandResult;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.DatanodeMetadata;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.RpcTransport;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/// A leader's access to the log, the network and timers for one term. When the term ends, its
/// futures never complete and its timers never fire, so all procedures stop. The next leader
/// derives the remaining work from the state. Confined to the event loop.
public final class LeaderTermContext {
  private static final Logger LOG = System.getLogger(LeaderTermContext.class.getName());

  private record ConditionWaiter(BooleanSupplier condition, CompletableFuture<Boolean> result) {}

  private final EventLoop loop;
  private final RpcTransport network;
  private final ReplicatedLog log;
  private final ClusterState state;
  private final ClusterTimeouts timings;
  private final long leaderEpoch;
  private final MetadataMemoryLimiter memoryLimiter;
  private final ProposalBatcher proposalBatcher;
  private final LeadershipVerifier leadershipVerifier;
  private final Set<ConditionWaiter> waiters = new LinkedHashSet<>();
  private final ClusterClock clock;
  private final CertificateExpiryTracker certificates;
  private final List<Runnable> cleanups = new ArrayList<>();
  private boolean ended;

  public LeaderTermContext(
      EventLoop loop,
      RpcTransport network,
      ReplicatedLog log,
      ClusterState state,
      Master.Settings settings,
      long leaderEpoch) {
    this.loop = loop;
    this.network = network;
    this.log = log;
    this.state = state;
    this.timings = settings.timings();
    this.leaderEpoch = leaderEpoch;
    this.memoryLimiter = new MetadataMemoryLimiter(state, settings.metadataLimitBytes());
    this.proposalBatcher = new ProposalBatcher(this, settings);
    this.leadershipVerifier = new LeadershipVerifier(this);
    this.clock = new ClusterClock(this);
    this.certificates = new CertificateExpiryTracker(this);
  }

  public void end() {
    ended = true;
    cleanups.forEach(Runnable::run);
  }

  /// Runs a task when the term ends.
  public void onEnd(Runnable cleanup) {
    cleanups.add(cleanup);
  }

  public ClusterState state() {
    return state;
  }

  public ClusterTimeouts timings() {
    return timings;
  }

  public EventLoop loop() {
    return loop;
  }

  /// Returns the source of all dates that decide what expires.
  public ClusterClock clock() {
    return clock;
  }

  public CertificateExpiryTracker certificates() {
    return certificates;
  }

  public ReplicatedLog log() {
    return log;
  }

  /// Returns the leader epoch; see [io.lumeo.cluster.master.MasterStateMachine].
  public long leaderEpoch() {
    return leaderEpoch;
  }

  // The log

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
        new ClusterFileChange.SetProperty(key, state.files().property(key).orElse(null), value);
    return commit(new ClusterMetadataCommand.ChangeFiles(0, change, loop.now()));
  }

  /// Succeeds if the state includes every command that any leader applied before this call.
  public CompletableFuture<Ack> confirmLeadership() {
    var result = new CompletableFuture<Ack>();
    Runnable fail =
        () ->
            result.completeExceptionally(
                new ClusterException(
                    Code.NOT_LEADER, "this master cannot reach a majority of the masters"));
    var timer = schedule(timings.replica(), fail);
    onComplete(leadershipVerifier.confirm(), result::complete, _ -> fail.run());
    return ClusterFutures.andFinally(result, timer::cancel);
  }

  // The network

  public <R extends Record> CompletableFuture<R> call(
      String address, ClusterRequest<R> request, Duration timeout) {
    return bindToTerm(network.call(address, request, timeout));
  }

  /// Like [#call], through [RpcTransport#bulk].
  public <R extends Record> CompletableFuture<R> callBulk(
      String address, ClusterRequest<R> request, Duration timeout) {
    return bindToTerm(network.bulk().call(address, request, timeout));
  }

  /// Calls a datanode by its id.
  public <R extends Record> CompletableFuture<R> callDatanode(
      String node, DatanodeRequest<R> request, Duration timeout) {
    return state
        .node(node)
        .map(found -> call(found.address(), request, timeout))
        .orElseGet(
            () -> ClusterException.failure(Code.NOT_FOUND, "datanode " + node + " does not exist"));
  }

  public List<String> addresses(List<String> nodes) {
    return nodes.stream()
        .flatMap(node -> state.node(node).stream())
        .map(DatanodeMetadata::address)
        .toList();
  }

  // Time

  public long nanos() {
    return loop.nanos();
  }

  public boolean hasElapsed(Duration time, long sinceNanos) {
    return loop.nanos() - sinceNanos >= time.toNanos();
  }

  public EventLoop.Timer schedule(Duration delay, Runnable task) {
    return loop.schedule(
        delay,
        () -> {
          if (!ended) {
            task.run();
          }
        });
  }

  /// Runs `task` as soon as possible, and then once per `period`.
  public void schedulePeriodic(Duration period, Runnable task) {
    schedule(Duration.ZERO, () -> repeat(period, task));
  }

  private void repeat(Duration period, Runnable task) {
    schedule(period, () -> repeat(period, task));
    task.run();
  }

  public CompletableFuture<Ack> sleep(Duration time) {
    var result = new CompletableFuture<Ack>();
    schedule(time, () -> result.complete(Ack.OK));
    return result;
  }

  /// Completes with true as soon as `condition` holds, or with false on timeout. The condition is
  /// checked after each commit and each [#signalWaiters].
  public CompletableFuture<Boolean> awaitCondition(BooleanSupplier condition, Duration timeout) {
    if (condition.getAsBoolean()) {
      return completedFuture(true);
    }
    var waiter = new ConditionWaiter(condition, new CompletableFuture<>());
    waiters.add(waiter);
    var timer = schedule(timeout, () -> release(waiter, false));
    return ClusterFutures.andFinally(waiter.result(), timer::cancel);
  }

  public void signalWaiters() {
    for (var waiter : List.copyOf(waiters)) {
      if (waiter.condition().getAsBoolean()) {
        release(waiter, true);
      }
    }
  }

  private void release(ConditionWaiter waiter, boolean satisfied) {
    waiters.remove(waiter);
    waiter.result().complete(satisfied);
  }

  // Futures

  /// Like [EventLoop#onComplete], but calls nothing after the term has ended.
  public <T> void onComplete(
      CompletableFuture<T> future,
      Consumer<? super T> success,
      Consumer<ClusterException> failure) {
    loop.onComplete(
        future,
        value -> {
          if (!ended) {
            success.accept(value);
          }
        },
        thrown -> {
          if (!ended) {
            failure.accept(thrown);
          }
        });
  }

  /// Returns a future with the same result that never completes after the term has ended.
  public <T> CompletableFuture<T> bindToTerm(CompletableFuture<T> future) {
    var result = new CompletableFuture<T>();
    onComplete(future, result::complete, result::completeExceptionally);
    return result;
  }

  /// Ends a chain that no caller awaits. A failure is only logged, because the state that triggered
  /// the work will trigger it again.
  public void runInBackground(CompletableFuture<?> work) {
    onComplete(
        work,
        _ -> {},
        failure -> LOG.log(Level.DEBUG, "background task failed; will retry", failure));
  }
}
