package io.lumeo.cluster.master.leader;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.master.Master;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.metadata.Node;
import io.lumeo.cluster.metadata.Outcome;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.Network;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.Request;
import io.lumeo.cluster.protocol.Timings;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/// A leader's access to the log, the network and timers for one term. When the term ends, its
/// futures never complete and its timers never fire, so all procedures stop. The next leader
/// derives the remaining work from the state. Confined to the event loop.
public final class Term {
  private static final Logger LOG = System.getLogger(Term.class.getName());

  private record Waiter(BooleanSupplier condition, CompletableFuture<Boolean> result) {}

  private final EventLoop loop;
  private final Network network;
  private final ReplicatedLog log;
  private final ClusterState state;
  private final Timings timings;
  private final long tenure;
  private final Proposals proposals;
  private final Confirmations confirmations;
  private final Set<Waiter> waiters = new LinkedHashSet<>();
  private boolean ended;

  public Term(
      EventLoop loop,
      Network network,
      ReplicatedLog log,
      ClusterState state,
      Master.Settings settings,
      long tenure) {
    this.loop = loop;
    this.network = network;
    this.log = log;
    this.state = state;
    this.timings = settings.timings();
    this.tenure = tenure;
    this.proposals = new Proposals(this, settings);
    this.confirmations = new Confirmations(this);
  }

  public void end() {
    ended = true;
  }

  public ClusterState state() {
    return state;
  }

  public Timings timings() {
    return timings;
  }

  public EventLoop loop() {
    return loop;
  }

  public ReplicatedLog log() {
    return log;
  }

  /// Returns the leader epoch; see [io.lumeo.cluster.master.MasterStateMachine].
  public long tenure() {
    return tenure;
  }

  // The log

  /// Proposes a command. Fails if it is rejected, or with `NOT_LEADER`, in which case it may still
  /// be applied.
  public CompletableFuture<Outcome.Applied> propose(Command command) {
    return proposals.add(command);
  }

  /// Like [#propose], but discards the result.
  public CompletableFuture<Done> commit(Command command) {
    return propose(command).thenApply(_ -> Done.DONE);
  }

  /// Succeeds if the state includes every command that any leader applied before this call.
  public CompletableFuture<Done> confirm() {
    var result = new CompletableFuture<Done>();
    Runnable fail =
        () ->
            result.completeExceptionally(
                new ClusterException(
                    Code.NOT_LEADER, "this master cannot reach a majority of the masters"));
    var timer = after(timings.replica(), fail);
    when(confirmations.add(), result::complete, _ -> fail.run());
    return Futures.andFinally(result, timer::cancel);
  }

  // The network

  public <R extends Record> CompletableFuture<R> call(
      String address, Request<R> request, Duration limit) {
    return during(network.call(address, request, limit));
  }

  /// Calls a datanode by its id.
  public <R extends Record> CompletableFuture<R> ask(
      String node, DatanodeRequest<R> request, Duration limit) {
    return state
        .node(node)
        .map(found -> call(found.address(), request, limit))
        .orElseGet(() -> ClusterException.failure(Code.NOT_FOUND, "datanode " + node + " does not exist"));
  }

  public List<String> addresses(List<String> nodes) {
    return nodes.stream().flatMap(node -> state.node(node).stream()).map(Node::address).toList();
  }

  // Time

  public long nanos() {
    return loop.nanos();
  }

  public boolean hasPassed(Duration time, long sinceNanos) {
    return loop.nanos() - sinceNanos >= time.toNanos();
  }

  public EventLoop.Timer after(Duration delay, Runnable task) {
    return loop.schedule(
        delay,
        () -> {
          if (!ended) {
            task.run();
          }
        });
  }

  /// Runs `task` as soon as possible, and then once per `period`.
  public void every(Duration period, Runnable task) {
    after(Duration.ZERO, () -> repeat(period, task));
  }

  private void repeat(Duration period, Runnable task) {
    after(period, () -> repeat(period, task));
    task.run();
  }

  public CompletableFuture<Done> sleep(Duration time) {
    var result = new CompletableFuture<Done>();
    after(time, () -> result.complete(Done.DONE));
    return result;
  }

  /// Completes with true as soon as `condition` holds, or with false on timeout. The condition is
  /// checked after each commit and each [#wake].
  public CompletableFuture<Boolean> until(BooleanSupplier condition, Duration limit) {
    if (condition.getAsBoolean()) {
      return completedFuture(true);
    }
    var waiter = new Waiter(condition, new CompletableFuture<>());
    waiters.add(waiter);
    var timer = after(limit, () -> release(waiter, false));
    return Futures.andFinally(waiter.result(), timer::cancel);
  }

  public void wake() {
    for (var waiter : List.copyOf(waiters)) {
      if (waiter.condition().getAsBoolean()) {
        release(waiter, true);
      }
    }
  }

  private void release(Waiter waiter, boolean holds) {
    waiters.remove(waiter);
    waiter.result().complete(holds);
  }

  // Futures

  /// Like [EventLoop#when], but calls nothing after the term has ended.
  public <T> void when(
      CompletableFuture<T> future,
      Consumer<? super T> success,
      Consumer<ClusterException> failure) {
    loop.when(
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
  public <T> CompletableFuture<T> during(CompletableFuture<T> future) {
    var result = new CompletableFuture<T>();
    when(future, result::complete, result::completeExceptionally);
    return result;
  }

  /// Ends a chain that no caller awaits. A failure is only logged, because the state that triggered
  /// the work will trigger it again.
  public void background(CompletableFuture<?> work) {
    when(work, _ -> {}, failure -> LOG.log(Level.DEBUG, "background task failed; will retry", failure));
  }
}
