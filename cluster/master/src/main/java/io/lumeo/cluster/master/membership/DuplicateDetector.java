package io.lumeo.cluster.master.membership;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.master.leader.Futures;
import io.lumeo.cluster.master.leader.Term;
import io.lumeo.cluster.metadata.Node;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.status.ClusterProblems;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.problem.Problem;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/// Detects and rejects a second process with the identity of a running datanode, such as one
/// started from a cloned image. The process that the masters saw first keeps the identity.
public final class DuplicateDetector {
  private record Owner(DatanodeStatus status, long heardNanos) {}

  private record Duplicate(Problem problem, long firstNanos, long lastNanos) {}

  private final Term term;
  private final Map<String, Owner> owners = new TreeMap<>();

  /// Keyed by incarnation.
  private final Map<Long, Duplicate> duplicates = new TreeMap<>();

  public DuplicateDetector(Term term) {
    this.term = term;
    term.every(
        term.timings().suspect(),
        () ->
            duplicates
                .values()
                .removeIf(it -> term.hasPassed(term.timings().suspect(), it.lastNanos())));
  }

  /// Fails with `ALREADY_EXISTS` if another process responds as this datanode.
  public CompletableFuture<Done> check(DatanodeStatus sender) {
    var owner = owner(sender);
    if (owner.incarnation() == sender.incarnation()) {
      return accept(sender);
    }
    var probe =
        term.call(
            owner.address(),
            new DatanodeRequest.CheckHistory(sender.node(), 0),
            term.timings().heartbeat());
    return Futures.recover(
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
        .map(Duplicate::problem);
  }

  private DatanodeStatus owner(DatanodeStatus sender) {
    var known = owners.get(sender.node());
    return known != null
        ? known.status()
        : term.state().node(sender.node()).map(Node::status).orElse(sender);
  }

  /// A known duplicate does not take over just because the owner misses one probe.
  private boolean mustWaitForOwner(DatanodeStatus sender) {
    var owner = owners.get(sender.node());
    return duplicates.containsKey(sender.incarnation())
        && owner != null
        && !term.hasPassed(term.timings().down(), owner.heardNanos());
  }

  private CompletableFuture<Done> accept(DatanodeStatus sender) {
    owners.put(sender.node(), new Owner(sender, term.nanos()));
    duplicates.remove(sender.incarnation());
    return Futures.done();
  }

  private CompletableFuture<Done> refuse(DatanodeStatus sender, DatanodeStatus owner) {
    var problem =
        ClusterProblems.duplicateIdentity(sender.node(), owner.address(), sender.address());
    var earlier = duplicates.get(sender.incarnation());
    duplicates.put(
        sender.incarnation(),
        new Duplicate(
            problem, earlier == null ? term.nanos() : earlier.firstNanos(), term.nanos()));
    return ClusterException.failure(Code.ALREADY_EXISTS, problem.message());
  }
}
