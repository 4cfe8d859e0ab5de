package io.lumeo.cluster.master.membership;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.master.term.TermContext;
import io.lumeo.cluster.metadata.DatanodeMetadata;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.status.ClusterProblemFactory;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.problem.Problem;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/// Detects and rejects a second process with the identity of a running datanode, such as one
/// started from a cloned image. The process that the masters saw first keeps the identity.
public final class DuplicateDatanodeDetector {
  private record IdentityOwner(DatanodeStatus status, long lastHeartbeatNanos) {}

  private record DuplicateProcess(Problem problem, long firstNanos, long lastNanos) {}

  private final TermContext term;
  private final Map<String, IdentityOwner> owners = new TreeMap<>();

  /// Keyed by incarnation.
  private final Map<Long, DuplicateProcess> duplicates = new TreeMap<>();

  public DuplicateDatanodeDetector(TermContext term) {
    this.term = term;
    term.schedulePeriodic(
        term.timings().suspect(),
        () ->
            duplicates
                .values()
                .removeIf(it -> term.hasElapsed(term.timings().suspect(), it.lastNanos())));
  }

  /// Fails with `ALREADY_EXISTS` if another process responds as this datanode.
  public CompletableFuture<Ack> check(DatanodeStatus sender) {
    var owner = owner(sender);
    if (owner.incarnation() == sender.incarnation()) {
      return accept(sender);
    }
    var probe =
        term.call(
            owner.address(),
            new DatanodeRequest.CheckHistory(sender.node(), 0),
            term.timings().heartbeat());
    return ClusterFutures.recover(
            probe.thenApply(reply -> reply.incarnation() != sender.incarnation()),
            _ -> completedFuture(mustWaitForOwner(sender)))
        .thenCompose(taken -> {
          if (owner(sender).incarnation() != owner.incarnation()) {
            return check(sender);
          }
          return taken ? refuse(sender, owner) : accept(sender);
        });
  }

  /// Returns a problem for each duplicate. A single rejection is ignored, because it may be a
  /// delayed heartbeat from a process that has exited.
  public Stream<Problem> problems() {
    return duplicates.values().stream()
        .filter(it -> it.lastNanos() - it.firstNanos() >= term.timings().heartbeat().toNanos())
        .map(DuplicateProcess::problem);
  }

  private DatanodeStatus owner(DatanodeStatus sender) {
    var known = owners.get(sender.node());
    return known != null
        ? known.status()
        : term.state().node(sender.node()).map(DatanodeMetadata::status).orElse(sender);
  }

  /// A known duplicate does not take over just because the owner misses one probe.
  private boolean mustWaitForOwner(DatanodeStatus sender) {
    var owner = owners.get(sender.node());
    return duplicates.containsKey(sender.incarnation())
        && owner != null
        && !term.hasElapsed(term.timings().down(), owner.lastHeartbeatNanos());
  }

  private CompletableFuture<Ack> accept(DatanodeStatus sender) {
    owners.put(sender.node(), new IdentityOwner(sender, term.nanos()));
    duplicates.remove(sender.incarnation());
    return ClusterFutures.done();
  }

  private CompletableFuture<Ack> refuse(DatanodeStatus sender, DatanodeStatus owner) {
    var problem =
        ClusterProblemFactory.duplicateIdentity(sender.node(), owner.address(), sender.address());
    var earlier = duplicates.get(sender.incarnation());
    duplicates.put(
        sender.incarnation(),
        new DuplicateProcess(
            problem, earlier == null ? term.nanos() : earlier.firstNanos(), term.nanos()));
    return ClusterException.failure(Code.ALREADY_EXISTS, problem.message());
  }
}
