package io.lumeo.cluster.master.lease;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.master.leader.Futures;
import io.lumeo.cluster.master.leader.Term;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.metadata.CommandCodec;
import io.lumeo.cluster.metadata.Extent;
import io.lumeo.cluster.metadata.Outcome;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.Lease;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.Slot;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/// Opens extents for a lease holder. Each open starts a new generation: reserve it, prepare the
/// replicas, commit it. The same steps create a copy-on-write child and evict a failed replica.
public final class Openings {
  private static final Logger LOG = System.getLogger(Openings.class.getName());

  private record Place(String volume, int slot) {}

  private final Term term;
  private final ClusterState state;
  private final Holds holds;
  private final Fencing fencing;

  /// The slots that are being opened, each with its pid once known.
  private final Map<Place, Long> atWork = new HashMap<>();

  public Openings(Term term, Holds holds, Fencing fencing) {
    this.term = term;
    this.state = term.state();
    this.holds = holds;
    this.fencing = fencing;
  }

  boolean isAtWork(long pid) {
    return atWork.containsValue(pid);
  }

  public CompletableFuture<Slot> open(MasterRequest.Open request) {
    var place = new Place(request.lease().volume(), request.slot());
    return term.until(
            () -> !atWork.containsKey(place) && !isHeld(place), term.timings().heartbeat())
        .thenCompose(free -> {
          if (!free) {
            return ClusterException.failure(
                Code.BUSY, "the extent is being opened, copied or snapshotted");
          }
          atWork.put(place, 0L);
          return Futures.andFinally(
              begin(place, request),
              () -> {
                atWork.remove(place);
                term.wake();
              });
        });
  }

  public CompletableFuture<Done> close(MasterRequest.Close request) {
    var parts = new ArrayList<CompletableFuture<Done>>();
    var extents = request.extents();
    for (int first = 0; first < extents.size(); first += CommandCodec.MAX_LIST) {
      var part = extents.subList(first, Math.min(extents.size(), first + CommandCodec.MAX_LIST));
      parts.add(
          term.commit(
              new Command.CloseExtents(
                  request.lease().volume(),
                  request.lease().epoch(),
                  part.stream().map(MasterRequest.OpenExtent::pid).toList(),
                  part.stream().map(MasterRequest.OpenExtent::generation).toList())));
    }
    return Futures.all(parts);
  }

  /// An open extent is never blocked: its gateway needs the new generation to flush and close it.
  private boolean isHeld(Place place) {
    return extentAt(place)
        .filter(extent -> extent.phase() != Extent.Phase.OPEN)
        .filter(extent -> holds.covers(place.volume(), extent.pid()))
        .isPresent();
  }

  private CompletableFuture<Slot> begin(Place place, MasterRequest.Open request) {
    var extent = extentAt(place).orElse(null);
    if (extent == null
        || extent.phase() == Extent.Phase.LOST
        || state.lease(place.volume()).filter(it -> it.lease().equals(request.lease())).isEmpty()) {
      // Let the state machine produce the precise error.
      return attempt(place, request, Map.of());
    }
    boolean open = extent.phase() == Extent.Phase.OPEN;
    if (open && extent.generation() > request.seenGeneration()) {
      return completedFuture(state.slot(place.volume(), place.slot()).orElseThrow());
    }
    long up = extent.current().stream().filter(node -> !fencing.allDown(List.of(node))).count();
    if (extent.phase() == Extent.Phase.RECOVERING
        || (extent.generation() != 0 && up < (open ? 1 : minReplicas(place)))) {
      return waitFor(place, extent);
    }
    return attempt(place, request, Map.of());
  }

  /// If a replica fails, starts over without it, so that no replica stores a committed generation
  /// that it is not part of.
  private CompletableFuture<Slot> attempt(
      Place place, MasterRequest.Open request, Map<String, Code> failed) {
    var lease = request.lease();
    return term.propose(new Command.BeginOpen(lease.volume(), lease.epoch(), place.slot()))
        .thenCompose(begun -> {
          atWork.put(place, begun.pid());
          var extent = pending(begun).orElse(null);
          if (extent == null) {
            return superseded();
          }
          var candidates = candidates(extent, failed);
          if (candidates.size() < minReplicas(place)) {
            return giveUp(place, extent, failed);
          }
          var doubted =
              extent.generation() > request.seenGeneration() ? List.<String>of() : request.failed();
          long trusted = candidates.stream().filter(node -> !doubted.contains(node)).count();
          if (extent.phase() == Extent.Phase.OPEN && trusted > 0 && trusted < minReplicas(place)) {
            // Keeping the replica that the gateway reported as failed would make it fail forever.
            return giveUp(place, extent, failed);
          }
          var asked = fencing.choose(candidates, doubted, minReplicas(place));
          var session =
              extent.phase() == Extent.Phase.OPEN
                  ? DatanodeRequest.Session.REPLAY
                  : DatanodeRequest.Session.FRESH;
          return fencing
              .prepare(extent, asked, session)
              .thenCompose(result -> {
                if (result.failed().isEmpty()) {
                  return commit(place, lease, extent, asked);
                }
                var allFailed = new TreeMap<>(failed);
                allFailed.putAll(result.failed());
                return candidates(extent, allFailed).size() < minReplicas(place)
                    ? giveUp(place, extent, allFailed)
                    : attempt(place, request, allFailed);
              });
        });
  }

  private CompletableFuture<Slot> commit(
      Place place, Lease lease, Extent extent, List<String> current) {
    var command =
        new Command.CommitOpen(
            lease.volume(), lease.epoch(), place.slot(), extent.pid(), extent.pending(), current);
    return Futures.recover(
            term.commit(command),
            failure -> failure.code() == Code.STALE ? superseded() : failedFuture(failure))
        .thenCompose(_ -> {
          if (!current.containsAll(extent.current())) {
            LOG.log(
                Level.WARNING,
                () ->
                    "extent %d continues with replicas %s (previously %s)"
                        .formatted(extent.pid(), current, extent.current()));
          }
          return state
              .slot(place.volume(), place.slot())
              .filter(slot -> slot.generation() == extent.pending())
              .map(CompletableFuture::completedFuture)
              .orElseGet(Openings::superseded);
        });
  }

  /// Repair adds replicas only to closed extents, so an extent with too few is closed on the
  /// gateway's behalf. The gateway keeps its unflushed writes and resends them after reopening.
  private CompletableFuture<Slot> giveUp(Place place, Extent extent, Map<String, Code> failed) {
    if (extent.phase() == Extent.Phase.OPEN && candidates(extent, failed).isEmpty()) {
      return waitFor(place, extent);
    }
    boolean full = !failed.isEmpty() && failed.values().stream().allMatch(Code.NO_SPACE::equals);
    return Futures.recover(
            term.commit(new Command.AbandonOpen(extent.pid(), extent.version())), _ -> superseded())
        .thenCompose(_ ->
            full && extent.phase() == Extent.Phase.CLOSED
                ? ClusterException.failure(
                    Code.NO_SPACE,
                    "the datanodes %s are full; delete snapshots, or add a disk or a datanode"
                        .formatted(String.join(", ", failed.keySet())))
                : waitFor(place, extent));
  }

  /// Delays the reply, so that a gateway that retries immediately does not flood the log.
  private CompletableFuture<Slot> waitFor(Place place, Extent extent) {
    var message =
        "extent %d needs %d of its replicas on %s; writes wait until they are back or replaced"
            .formatted(extent.pid(), minReplicas(place), String.join(", ", extent.located()));
    return term.sleep(term.timings().heartbeat().dividedBy(2))
        .thenCompose(_ -> ClusterException.failure(Code.BUSY, message));
  }

  private static List<String> candidates(Extent extent, Map<String, Code> failed) {
    return (extent.generation() == 0 ? extent.located() : extent.current())
        .stream().filter(node -> !failed.containsKey(node)).toList();
  }

  private Optional<Extent> pending(Outcome.Applied begun) {
    return state.extent(begun.pid()).filter(extent -> extent.pending() == begun.decision());
  }

  private Optional<Extent> extentAt(Place place) {
    return state.slot(place.volume(), place.slot()).flatMap(slot -> state.extent(slot.pid()));
  }

  private int minReplicas(Place place) {
    return state
        .volume(place.volume())
        .map(it -> Math.max(1, it.options().minReplicas()))
        .orElse(1);
  }

  private static <T> CompletableFuture<T> superseded() {
    return ClusterException.failure(Code.BUSY, "the extent changed while it was being opened");
  }
}
