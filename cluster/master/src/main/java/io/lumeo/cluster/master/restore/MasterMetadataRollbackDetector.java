package io.lumeo.cluster.master.restore;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.DatanodeMetadata;
import io.lumeo.cluster.metadata.RollbackMarkerStore;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.status.ClusterProblemFactory;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/// Detects that the masters' state is older than a state that a datanode has seen.
///
/// The leader commits a marker for each datanode and then has the datanode store it. It advances a
/// marker only after comparing it with the datanode's, so a rolled-back log never catches up,
/// however much it grows. See `docs/design/cluster.md` for the rationale and limits.
public final class MasterMetadataRollbackDetector {
  private static final Logger LOG =
      System.getLogger(MasterMetadataRollbackDetector.class.getName());

  private final LeaderTermContext term;
  private final ClusterState state;
  private final RollbackMarkerStore markers;
  private final Runnable onConfirmed;

  /// The datanodes that have seen nothing later than the state.
  private final Map<String, DatanodeStatus> consistentNodes = new TreeMap<>();

  /// The [#progress] at which each datanode last stored a marker.
  private final Map<String, Long> marked = new TreeMap<>();

  private final Set<String> marking = new TreeSet<>();
  private final Set<String> excluded = new TreeSet<>();
  private long markerCommandCount;
  private boolean confirmed;
  private boolean rollbackDetected;

  /// Whether [#consistentNodes] is a quorum. Counting after each comparison would be quadratic.
  private boolean consistentQuorum;

  /// @param confirmed whether this process already knows that its state is current
  /// @param onConfirmed runs when the datanodes have confirmed that
  public MasterMetadataRollbackDetector(
      LeaderTermContext term, boolean confirmed, Runnable onConfirmed) {
    this.term = term;
    this.state = term.state();
    this.markers = new RollbackMarkerStore(state);
    this.confirmed = confirmed;
    this.onConfirmed = onConfirmed;
    term.schedulePeriodic(term.timings().heartbeat().multipliedBy(2), this::compareAll);
  }

  /// Succeeds once a datanode with this status is known to have seen nothing later than the state.
  public CompletableFuture<Ack> check(DatanodeStatus datanode) {
    var known = consistentNodes.get(datanode.node());
    if (known == null || known.incarnation() != datanode.incarnation()) {
      return compare(datanode);
    }
    if (known.version() == datanode.version()) {
      return ClusterFutures.done();
    }
    // Masters resumed from a memory snapshot may remember a comparison that is no longer valid.
    return exchange(datanode, 0)
        .thenApply(done -> {
          consistentNodes.replace(datanode.node(), known, datanode);
          return done;
        });
  }

  /// Stops waiting for a datanode at the operator's request.
  public void exclude(String node) {
    excluded.add(node);
    compareAll();
  }

  /// The datanodes whose confirmation is outstanding.
  public List<String> pendingDatanodes() {
    var responded = isQuorum(consistentNodes.keySet()) ? marked.keySet() : consistentNodes.keySet();
    return voters().stream().filter(node -> !responded.contains(node)).toList();
  }

  private void compareAll() {
    countConsistentNodes();
    for (var node : state.nodes()) {
      if (node.up() || consistentNodes.containsKey(node.id())) {
        term.runInBackground(compare(consistentNodes.getOrDefault(node.id(), node.status())));
      }
    }
    confirmIfQuorum();
  }

  private CompletableFuture<Ack> compare(DatanodeStatus datanode) {
    return exchange(datanode, 0)
        .thenApply(done -> {
          boolean wasMarking = mayMark();
          if (consistentNodes.put(datanode.node(), datanode) == null) {
            countConsistentNodes();
          }
          if (wasMarking) {
            mark(datanode);
          } else if (mayMark()) {
            List.copyOf(consistentNodes.values()).forEach(this::mark);
          }
          return done;
        });
  }

  /// Possibly stale masters write no markers, so that their newer directories can still be
  /// restored.
  private boolean mayMark() {
    return !rollbackDetected && markers.witness().isEmpty() && (confirmed || consistentQuorum);
  }

  private void countConsistentNodes() {
    if (!confirmed) {
      consistentQuorum = isQuorum(consistentNodes.keySet());
    }
  }

  private void mark(DatanodeStatus datanode) {
    var node = datanode.node();
    long progress = progress();
    if (marked.getOrDefault(node, -1L) == progress || !marking.add(node)) {
      return;
    }
    var stored =
        advance(node)
            .thenCompose(_ -> exchange(datanode, markers.expected(node)))
            .thenRun(() -> {
              marked.put(node, progress);
              confirmIfQuorum();
            });
    term.runInBackground(ClusterFutures.andFinally(stored, () -> marking.remove(node)));
  }

  /// Leaves the marker unchanged if the memory limit prevents adding a property.
  private CompletableFuture<Ack> advance(String node) {
    return ClusterFutures.recover(
        term.commit(markers.advance(node, term.loop().now()))
            .thenApply(done -> {
              markerCommandCount++;
              return done;
            }),
        failure -> failure.code() == Code.NO_SPACE ? ClusterFutures.done() : failedFuture(failure));
  }

  /// Counts all commands except marker updates, so that an idle cluster commits nothing.
  private long progress() {
    return state.lastCommandIndex() - markerCommandCount;
  }

  private CompletableFuture<Ack> exchange(DatanodeStatus datanode, long marker) {
    var node = datanode.node();
    var request = new DatanodeRequest.CheckHistory(node, marker);
    return term.call(datanode.address(), request, term.timings().replica())
        .thenCompose(seen ->
            seen.marker() > markers.expected(node) || seen.commandIndex() > state.lastCommandIndex()
                ? recordRollback(node)
                : ClusterFutures.done());
  }

  /// A deposed leader sees later markers too, but cannot commit.
  private CompletableFuture<Ack> recordRollback(String node) {
    rollbackDetected = true;
    consistentNodes.remove(node);
    var message = ClusterProblemFactory.rollbackDetected(node).message();
    CompletableFuture<?> recorded =
        markers.witness().isPresent()
            ? ClusterFutures.done()
            : term.commit(markers.recordRollback(node, term.loop().now()))
                .thenRun(() -> LOG.log(Level.ERROR, message));
    return recorded.thenCompose(_ -> ClusterException.failure(Code.FAILED, message));
  }

  private void confirmIfQuorum() {
    if (!confirmed && mayMark() && isQuorum(marked.keySet())) {
      confirmed = true;
      onConfirmed.run();
    }
  }

  private boolean isQuorum(Set<String> nodes) {
    var voters = voters();
    return voters.isEmpty() || voters.stream().filter(nodes::contains).count() > voters.size() / 2;
  }

  /// Two starts from the same state have the same voters, so their majorities share a datanode.
  private List<String> voters() {
    var all =
        state.nodes().stream()
            .filter(node -> state.isAdmitted(node.id()) && !excluded.contains(node.id()))
            .toList();
    boolean anyUp = all.stream().anyMatch(DatanodeMetadata::up);
    return all.stream().filter(node -> node.up() || !anyUp).map(DatanodeMetadata::id).toList();
  }
}
