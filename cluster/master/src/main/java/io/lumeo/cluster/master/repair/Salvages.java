package io.lumeo.cluster.master.repair;

import io.lumeo.cluster.master.leader.Futures;
import io.lumeo.cluster.master.leader.Submissions;
import io.lumeo.cluster.master.leader.Term;
import io.lumeo.cluster.master.lease.Inspection;
import io.lumeo.cluster.master.membership.FailureDetector;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.metadata.Extent;
import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.problem.RemedyAction;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Makes a volume usable again after it has lost all replicas of some extents.
public final class Salvages {
  private static final int MAX_LISTED = 10_000;

  private final Term term;
  private final ClusterState state;
  private final FailureDetector detector;
  private final Mending mending;
  private final Submissions submissions;

  public Salvages(Term term, FailureDetector detector, Mending mending, Submissions submissions) {
    this.term = term;
    this.state = term.state();
    this.detector = detector;
    this.mending = mending;
    this.submissions = submissions;
  }

  public AdminRequest.Extents list(String uuid) {
    return new AdminRequest.Extents(
        state.unreadableExtents(uuid, mending.lostExtents()).stream().limit(MAX_LISTED).toList());
  }

  public CompletableFuture<Done> salvage(AdminRequest.Salvage request) {
    if (request.pids().size() > AdminRequest.Salvage.MOST_PIDS) {
      return ClusterException.failure(
          Code.INVALID,
          "at most %d extents can be salvaged per request; split the request"
              .formatted(AdminRequest.Salvage.MOST_PIDS));
    }
    var command = new Command.Salvage(request.volume(), request.pids(), request.discard());
    return submissions.whenUnused(
        request.volume(),
        () ->
            Futures.all(
                    request.pids().stream()
                        .flatMap(pid -> state.extent(pid).stream())
                        .map(this::requireGone)
                        .toList())
                .thenCompose(_ -> term.commit(command)));
  }

  /// Checks again, because a disk may have returned since the operator listed the extents.
  private CompletableFuture<Done> requireGone(Extent extent) {
    return Inspection.of(term, extent, up(extent))
        .thenCompose(found ->
            found.nodes(Inspection.Verdict.LOST).containsAll(up(extent))
                ? Futures.done()
                : ClusterException.failure(
                    Code.REFUSED,
                    "cannot salvage extent %d: it may have a replica on %s"
                        .formatted(extent.pid(), String.join(" or ", up(extent))),
                    RemedyAction.SHOW_CLUSTER.of().withInstruction("see: {command}")));
  }

  private List<String> up(Extent extent) {
    return extent.current().stream().filter(detector::isUp).toList();
  }
}
