package io.lumeo.cluster.master.lease;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.master.replica.ReplicaFencer;
import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ClusterMetadataCommandResult;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.ExtentMapEntry;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.VolumeLease;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// Opens extents for a lease holder. Each open starts a new generation: reserve it, prepare the
/// replicas, commit it. The same steps create a copy-on-write child and evict a failed replica.
public final class ExtentOpener {
  private static final Logger LOG = System.getLogger(ExtentOpener.class.getName());

  private record SlotKey(String volume, int slot) {}

  private final LeaderTermContext term;
  private final ClusterState state;
  private final ExtentOpenBarrier openBarrier;
  private final ReplicaFencer fencer;
  private final Consumer<String> onEvicted;
  private final BlockedWriteTracker blockedWrites;

  /// The slots that are being opened, each with its pid once known.
  private final Map<SlotKey, Long> inProgress = new HashMap<>();

  /// Creates an opener that calls `onEvicted` with the datanode of each evicted replica.
  public ExtentOpener(
      LeaderTermContext term,
      ExtentOpenBarrier openBarrier,
      ReplicaFencer fencer,
      Consumer<String> onEvicted) {
    this.term = term;
    this.state = term.state();
    this.openBarrier = openBarrier;
    this.fencer = fencer;
    this.onEvicted = onEvicted;
    this.blockedWrites = new BlockedWriteTracker(term);
  }

  public BlockedWriteTracker blockedWrites() {
    return blockedWrites;
  }

  boolean isOpening(long pid) {
    return inProgress.containsValue(pid);
  }

  public CompletableFuture<ExtentMapEntry> open(MasterRequest.OpenSlot request) {
    var key = new SlotKey(request.lease().volume(), request.slot());
    return term.awaitCondition(
            () -> !inProgress.containsKey(key) && !isBlocked(key), term.timings().heartbeat())
        .thenCompose(free -> {
          if (!free) {
            return ClusterException.failure(
                Code.BUSY, "the extent is being opened, copied or snapshotted");
          }
          inProgress.put(key, 0L);
          return ClusterFutures.andFinally(
              begin(key, request),
              () -> {
                inProgress.remove(key);
                term.signalWaiters();
              });
        });
  }

  /// An open extent is never blocked: its gateway needs the new generation to flush and close it.
  private boolean isBlocked(SlotKey key) {
    return extentAt(key)
        .filter(extent -> extent.phase() != ExtentMetadata.Phase.OPEN)
        .filter(extent -> openBarrier.isBlocked(key.volume(), extent.pid()))
        .isPresent();
  }

  private CompletableFuture<ExtentMapEntry> begin(SlotKey key, MasterRequest.OpenSlot request) {
    var extent = extentAt(key).orElse(null);
    if (extent == null
        || extent.phase() == ExtentMetadata.Phase.LOST
        || state.lease(key.volume()).filter(it -> it.lease().equals(request.lease())).isEmpty()) {
      // Let the state machine produce the precise error.
      return attempt(key, request, Map.of());
    }
    if (request.flushed() != null) {
      fencer.onReport(
          extent.pid(),
          new ReplicaFencer.SessionReport(
              request.lease(), request.seenGeneration(), request.flushed(), false));
    }
    boolean open = extent.phase() == ExtentMetadata.Phase.OPEN;
    if (open && extent.generation() > request.seenGeneration()) {
      return completedFuture(state.slot(key.volume(), key.slot()).orElseThrow());
    }
    int up = availableReplicas(extent);
    if (extent.phase() == ExtentMetadata.Phase.RECOVERING || up < (open ? 1 : minReplicas(key))) {
      blockedWrites.onRefused(key.volume(), key.slot(), up, false);
      return failBusyAfterDelay(key, extent);
    }
    return attempt(key, request, Map.of());
  }

  /// An extent that was never opened can use any datanode in service, besides its own.
  private int availableReplicas(ExtentMetadata extent) {
    var up =
        candidates(extent, Map.of()).stream()
            .flatMap(node -> state.node(node).stream())
            .filter(node -> !fencer.allDown(List.of(node.id())));
    return extent.generation() == 0
        ? state.nodesInService()
            + (int) up.filter(node -> node.mode() != NodeMode.IN_SERVICE).count()
        : (int) up.count();
  }

  /// If a replica fails, starts over without it, so that no replica stores a committed generation
  /// that it is not part of.
  private CompletableFuture<ExtentMapEntry> attempt(
      SlotKey key, MasterRequest.OpenSlot request, Map<String, Code> failed) {
    var lease = request.lease();
    return term.propose(
            new ClusterMetadataCommand.BeginOpen(lease.volume(), lease.epoch(), key.slot()))
        .thenCompose(begun -> {
          inProgress.put(key, begun.pid());
          var extent = pending(begun).orElse(null);
          if (extent == null) {
            return superseded();
          }
          var candidates = candidates(extent, failed);
          if (candidates.size() < minReplicas(key)) {
            return abort(key, extent, failed);
          }
          var suspected =
              extent.generation() > request.seenGeneration() ? List.<String>of() : request.failed();
          long trusted = candidates.stream().filter(node -> !suspected.contains(node)).count();
          if (extent.phase() == ExtentMetadata.Phase.OPEN
              && trusted > 0
              && trusted < minReplicas(key)) {
            // Recovery keeps the reported replicas current if they respond, and lets repair add
            // others.
            blockedWrites.onRefused(key.volume(), key.slot(), (int) trusted, true);
            return abort(key, extent, failed);
          }
          var targets = fencer.chooseReplicas(candidates, suspected, minReplicas(key));
          var session =
              extent.phase() == ExtentMetadata.Phase.OPEN
                  ? DatanodeRequest.SessionMode.REPLAY
                  : DatanodeRequest.SessionMode.FRESH;
          return fencer
              .prepare(extent, targets, session)
              .thenCompose(result -> {
                if (result.failed().isEmpty()) {
                  return commit(key, lease, extent, targets);
                }
                var allFailed = new TreeMap<>(failed);
                allFailed.putAll(result.failed());
                return candidates(extent, allFailed).size() < minReplicas(key)
                    ? abort(key, extent, allFailed)
                    : attempt(key, request, allFailed);
              });
        });
  }

  private CompletableFuture<ExtentMapEntry> commit(
      SlotKey key, VolumeLease lease, ExtentMetadata extent, List<String> current) {
    var command =
        new ClusterMetadataCommand.CommitOpen(
            lease.volume(),
            lease.epoch(),
            key.slot(),
            extent.pid(),
            extent.pendingGeneration(),
            current);
    return ClusterFutures.recover(
            term.commit(command),
            failure -> failure.code() == Code.STALE ? superseded() : failedFuture(failure))
        .thenCompose(_ -> {
          blockedWrites.onOpened(key.volume(), key.slot());
          if (!current.containsAll(extent.current())) {
            extent.current().stream().filter(node -> !current.contains(node)).forEach(onEvicted);
            LOG.log(
                Level.WARNING,
                () ->
                    "writes to extent %d continue with the replicas on %s (previously on %s)"
                        .formatted(extent.pid(), current, extent.current()));
          }
          return state
              .slot(key.volume(), key.slot())
              .filter(slot -> slot.generation() == extent.pendingGeneration())
              .map(CompletableFuture::completedFuture)
              .orElseGet(ExtentOpener::superseded);
        });
  }

  /// Repair adds replicas only to closed extents, so an extent with too few is closed on the
  /// gateway's behalf. The gateway keeps its unflushed writes and resends them after reopening.
  private CompletableFuture<ExtentMapEntry> abort(
      SlotKey key, ExtentMetadata extent, Map<String, Code> failed) {
    if (extent.phase() == ExtentMetadata.Phase.OPEN && candidates(extent, failed).isEmpty()) {
      return failBusyAfterDelay(key, extent);
    }
    // With enough datanodes in service, only a lack of space leaves a new extent with too few.
    boolean full =
        failed.isEmpty()
            ? extent.generation() == 0 && state.nodesInService() >= minReplicas(key)
            : failed.values().stream().allMatch(Code.NO_SPACE::equals);
    var reason =
        failed.isEmpty()
            ? "fewer than %d datanodes have free space".formatted(minReplicas(key))
            : "the datanodes %s are full".formatted(String.join(", ", failed.keySet()));
    if (!full) {
      blockedWrites.onRefused(key.volume(), key.slot(), candidates(extent, failed).size(), false);
    }
    return ClusterFutures.recover(
            term.commit(new ClusterMetadataCommand.AbortOpen(extent.pid(), extent.version())),
            _ -> superseded())
        .thenCompose(_ ->
            full && extent.phase() == ExtentMetadata.Phase.CLOSED
                ? ClusterException.failure(
                    Code.NO_SPACE, reason + "; delete snapshots, or add a disk or a datanode")
                : failBusyAfterDelay(key, extent));
  }

  /// Delays the reply, so that a gateway that retries immediately does not flood the log.
  private CompletableFuture<ExtentMapEntry> failBusyAfterDelay(SlotKey key, ExtentMetadata extent) {
    var message =
        "extent %d needs %d available replicas; writes wait until datanodes are back or replaced"
            .formatted(extent.pid(), minReplicas(key));
    return term.sleep(term.timings().heartbeat().dividedBy(2))
        .thenCompose(_ -> ClusterException.failure(Code.BUSY, message));
  }

  private static List<String> candidates(ExtentMetadata extent, Map<String, Code> failed) {
    return (extent.generation() == 0 ? extent.located() : extent.current())
        .stream().filter(node -> !failed.containsKey(node)).toList();
  }

  private Optional<ExtentMetadata> pending(ClusterMetadataCommandResult.Applied begun) {
    return state
        .extent(begun.pid())
        .filter(extent -> extent.pendingGeneration() == begun.commandIndex());
  }

  private Optional<ExtentMetadata> extentAt(SlotKey key) {
    return state.slot(key.volume(), key.slot()).flatMap(slot -> state.extent(slot.pid()));
  }

  private int minReplicas(SlotKey key) {
    return state.minReplicas(key.volume());
  }

  private static <T> CompletableFuture<T> superseded() {
    return ClusterException.failure(Code.BUSY, "the extent changed while it was being opened");
  }
}
