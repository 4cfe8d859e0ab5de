package io.lumeo.cluster.node;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.DatanodePropertyKeys;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.MasterClient;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.RpcHandler;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A datanode service decorator that holds requests until the masters confirm that no disk was
/// rolled back. The masters store each [DiskRollbackCounter], because a machine that is reverted as
/// a whole cannot detect this itself. A disk that missed a restore of the masters is rejected in
/// the same way. Confined to the event loop.
final class DiskRollbackGuard implements RpcHandler {
  private static final System.Logger LOG = System.getLogger(DiskRollbackGuard.class.getName());

  /// Longer than an election, and than a busy leader takes.
  private static final Duration OVERDUE = Duration.ofSeconds(30);

  /// Counters of absent disks are kept too, up to the size limit of a property.
  private static final int MAX_COUNTERS = 400;

  private static final Pattern COUNT = Pattern.compile("(\\p{XDigit}{16})=(\\p{XDigit}{16})");

  /// Stops a datanode with rolled-back disks. Its next start rejects them.
  static final class DiskRolledBackException extends IOException {
    private static final long serialVersionUID = 1;

    private DiskRolledBackException(String node, List<String> disks) {
      super(
          "%s was rolled back to an earlier state: the masters have recorded a newer state of %s"
              .formatted(node, String.join(", ", disks)));
    }
  }

  /// The disks that may not serve, and the next value of the masters' property.
  private record Comparison(List<String> rolledBack, List<String> missedRestore, String property) {}

  private final EventLoop loop;
  private final HeartbeatMonitor heartbeats;
  private final MasterClient masters;
  private final String node;
  private final ClusterTimeouts timings;
  private final Map<String, RollbackDetectingStore> disks;
  private final RpcHandler datanode;
  private final Consumer<Throwable> onFatal;
  private final ArrayDeque<CompletableFuture<Ack>> waiting = new ArrayDeque<>();
  private boolean serving;

  /// The error of the last check; null if it succeeded.
  private @Nullable String lastFailure;

  private long failingSinceNanos;

  /// @param disks by their names; a view that is thread-safe
  DiskRollbackGuard(
      NodeConfiguration node,
      EventLoop loop,
      HeartbeatMonitor network,
      Map<String, RollbackDetectingStore> disks,
      RpcHandler datanode,
      Consumer<Throwable> onFatal) {
    this.loop = loop;
    this.heartbeats = network;
    this.masters = new MasterClient(loop, network, node.masters());
    this.node = node.id();
    this.timings = node.timings();
    this.disks = disks;
    this.datanode = datanode;
    this.onFatal = onFatal;
    serving = disks.values().stream().allMatch(RollbackDetectingStore::isNew);
  }

  /// Checks with the masters now and then every few seconds.
  void check() {
    loop.onComplete(
        call(new ClusterFileRequest.GetProperty(DatanodePropertyKeys.counters(node))),
        known -> compare(known.value()),
        this::onRequestFailed);
  }

  List<String> problems() {
    if (lastFailure == null || loop.nanos() - failingSinceNanos < OVERDUE.toNanos()) {
      return List.of();
    }
    var effect =
        serving
            ? "a disk restored to an older state would go unnoticed"
            : "requests are not served";
    return List.of(
        "no leader has confirmed that the disks are current, so %s: %s"
            .formatted(effect, lastFailure));
  }

  /// Masters being restored serve no requests until they have listed all replicas.
  @Override
  public CompletableFuture<? extends Record> handle(PeerIdentity from, ClusterRequest<?> request) {
    if (serving
        || request instanceof DatanodeRequest.Ping
        || request instanceof DatanodeRequest.ListReplicas
        || request instanceof DatanodeRequest.CheckHistory
        || request instanceof DatanodeRequest.GetHighWaterMarks) {
      return datanode.handle(from, request);
    }
    var waiter = new CompletableFuture<Ack>();
    waiting.add(waiter);
    loop.schedule(timings.replica(), () -> timeOut(waiter));
    return waiter.thenCompose(_ -> datanode.handle(from, request).thenApply(Record.class::cast));
  }

  private void timeOut(CompletableFuture<Ack> waiter) {
    if (!waiter.isDone()) {
      waiter.completeExceptionally(
          new ClusterException(
              Code.UNREACHABLE,
              ("datanode %s is waiting for the masters to confirm that its disks are"
                      + " current; check its connection to the leader")
                  .formatted(node)));
      waiting.removeIf(CompletableFuture::isDone);
    }
  }

  private void onRequestFailed(ClusterException error) {

    recordFailure(error);
    loop.schedule(
        serving ? RollbackDetectingStore.INTERVAL : timings.heartbeat().dividedBy(4), this::check);
  }

  private void recordFailure(ClusterException error) {
    if (lastFailure == null) {
      failingSinceNanos = loop.nanos();
    }
    lastFailure = String.valueOf(error.getMessage());
  }

  /// The counters of a clone would make it, or the original, look reverted.
  private void compare(@Nullable String known) {
    if (!heartbeats.isIdentified()) {
      serving = false;
      loop.schedule(timings.heartbeat().dividedBy(4), this::check);
      return;
    }
    loop.onComplete(
        loop.runBlocking(() -> compareDisks(known == null ? "" : known)),
        result -> {
          if (!result.rolledBack().isEmpty()) {
            serving = false;
            onFatal.accept(new DiskRolledBackException(node, result.rolledBack()));
          } else if (!result.missedRestore().isEmpty()) {
            serving = false;
            LOG.log(
                Level.ERROR,
                "{0} rejects {1} as rolled back, because the masters were restored without it",
                node,
                String.join(", ", result.missedRestore()));
            publish(
                known, result.property(), () -> loop.schedule(timings.heartbeat(), this::check));
          } else {
            publish(known, result.property(), this::serveAndCheckAgain);
          }
        },
        failure -> {
          serving = false;
          recordFailure(failure);
          LOG.log(Level.ERROR, "{0} cannot serve: {1}", node, failure.getMessage());
          loop.schedule(RollbackDetectingStore.INTERVAL, this::check);
        });
  }

  /// The mark of a disk that missed a restore is replaced by a counter that it has not reached. The
  /// next check then rejects it, and an operator resolves it like any rollback.
  private Comparison compareDisks(String known) throws IOException {
    var counts = parse(known);
    var marks =
        Stream.of(known.split(" "))
            .filter(word -> word.startsWith(DatanodePropertyKeys.MISSED_RESTORE_PREFIX))
            .collect(Collectors.toCollection(TreeSet::new));
    var rolledBack = new ArrayList<String>();
    var missedRestore = new ArrayList<String>();
    for (var disk : disks.entrySet()) {
      var store = disk.getValue();
      boolean wasMarked = marks.remove(DatanodePropertyKeys.missedRestore(disk.getKey()));
      if (wasMarked && !store.isNew() && !store.headers().isEmpty()) {
        store.markRolledBack(counts);
        missedRestore.add(disk.getKey());
      } else if (!store.compare(counts)) {
        rolledBack.add(disk.getKey());
      }
    }
    return new Comparison(rolledBack, missedRestore, format(counts, marks));
  }

  /// Publishes the counters before the first write, so that any copy from before this start is
  /// detected. After a failure the disks are still current, and the next check retries.
  private void publish(@Nullable String known, String counts, Runnable then) {
    var change =
        new ClusterFileChange.SetProperty(DatanodePropertyKeys.counters(node), known, counts);
    CompletableFuture<?> published =
        counts.equals(known)
            ? completedFuture(Ack.OK)
            : call(
                new ClusterFileRequest.ApplyChange(
                    loop.random().nextLong(1, Long.MAX_VALUE), change));
    loop.onComplete(published, _ -> then.run(), _ -> then.run());
  }

  private void serveAndCheckAgain() {
    serving = true;
    lastFailure = null;
    var waiters = List.copyOf(waiting);
    waiting.clear();
    waiters.forEach(waiter -> waiter.complete(Ack.OK));
    loop.schedule(RollbackDetectingStore.INTERVAL, this::check);
  }

  private <R extends Record> CompletableFuture<R> call(ClusterFileRequest<R> request) {
    masters.updateAddresses(heartbeats.masters());
    return masters.callHedged(request, timings.heartbeat(), timings.down(), timings.heartbeat());
  }

  /// In the order of the text, where the disks that were compared last come last.
  private static Map<Long, Long> parse(String text) {
    var counts = new LinkedHashMap<Long, Long>();
    COUNT
        .matcher(text)
        .results()
        .forEach(it ->
            counts.put(
                Long.parseUnsignedLong(it.group(1), 16), Long.parseUnsignedLong(it.group(2), 16)));
    return counts;
  }

  private static String format(Map<Long, Long> counts, Set<String> marks) {
    var entries =
        counts.entrySet().stream()
            .skip(Math.max(0, counts.size() - MAX_COUNTERS))
            .map(count -> "%016x=%016x".formatted(count.getKey(), count.getValue()));
    return Stream.concat(entries, marks.stream()).collect(Collectors.joining(" "));
  }
}
