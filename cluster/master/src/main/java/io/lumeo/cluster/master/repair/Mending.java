package io.lumeo.cluster.master.repair;

import io.lumeo.cluster.master.leader.Futures;
import io.lumeo.cluster.master.leader.Term;
import io.lumeo.cluster.master.lease.Drains;
import io.lumeo.cluster.master.lease.Inspection;
import io.lumeo.cluster.master.membership.FailureDetector;
import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.metadata.Extent;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.FileRequest;
import io.lumeo.problem.RemedyAction;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Repairs current replicas that are damaged or lost. A damaged replica is repaired in place from
/// the others. A lost replica is evicted so that it is copied again, but only if another replica
/// has just responded, because its disk may yet return with the only copy.
public final class Mending {
  private static final Logger LOG = System.getLogger(Mending.class.getName());
  private static final int MAX_RUNNING = 16;

  /// Each attempt briefly closes the extent, so retries back off, up to this factor.
  private static final int MAX_PAUSES = 15;

  /// The repair state of an extent with suspect replicas.
  private static final class Case {
    final Set<String> suspects = new TreeSet<>();
    @Nullable Inspection inspection;
    @Nullable String waitsFor;
    int failures;
    long failedNanos;
    boolean running;
  }

  private final Term term;
  private final FailureDetector detector;
  private final Drains drains;
  private final Syncs syncs;
  private final Map<Long, Case> cases = new LinkedHashMap<>();
  private final Map<String, Long> lossToldNanos = new HashMap<>();
  private int running;
  private long mendedReplicas;

  public Mending(Term term, FailureDetector detector, Drains drains, Syncs syncs) {
    this.term = term;
    this.detector = detector;
    this.drains = drains;
    this.syncs = syncs;
    term.every(term.timings().heartbeat(), this::startMore);
  }

  /// Marks a replica as suspect. Reports may be stale, so it is checked again before any action.
  public void suspect(long pid, String node) {
    cases.computeIfAbsent(pid, _ -> new Case()).suspects.add(node);
  }

  /// Handles a [FileRequest.MendFragment]. Fragments are never open, so no drain is needed.
  public CompletableFuture<FileRequest.Mended> mendFragment(long pid) {
    var extent = term.state().extent(pid).orElse(null);
    if (extent == null) {
      return ClusterException.failure(Code.NOT_FOUND, "extent " + pid + " does not exist");
    }
    if (term.state().stripes().ofFragment(pid).isEmpty()) {
      return ClusterException.failure(
          Code.INVALID,
          "extent %d is replicated and has no fragments; repair it from a replica".formatted(pid));
    }
    var node = extent.current().stream().filter(detector::answers).findFirst().orElse(null);
    if (node == null) {
      return ClusterException.failure(
          Code.BUSY,
          "fragment %d has no available replica and will be rebuilt automatically".formatted(pid),
          RemedyAction.SHOW_CLUSTER.of().withInstruction("see: {command}"));
    }
    suspect(pid, node);
    return syncs
        .reconcile(extent, node, term.state().lastDecision(), extent.generation(), List.of(node))
        .thenCompose(last ->
            Inspection.of(term, extent, List.of(node))
                .thenCompose(after ->
                    after.nodes(Inspection.Verdict.SOUND).isEmpty()
                        ? ClusterException.failure(
                            Code.DAMAGED,
                            ("fragment %d is damaged, and too few other fragments are"
                                + " available to rebuild it; bring datanodes back, or upload its"
                                + " files again")
                                .formatted(pid))
                        : CompletableFuture.completedFuture(
                            new FileRequest.Mended(node, last.copiedBytes()))));
  }

  public long mendedReplicas() {
    return mendedReplicas;
  }

  public int damagedExtents() {
    return (int)
        inspections().filter(found -> !found.nodes(Inspection.Verdict.DAMAGED).isEmpty()).count();
  }

  /// Returns the extents whose datanodes are up but have all lost their replica.
  public Set<Long> lostExtents() {
    return inspections()
        .filter(Inspection::isLost)
        .map(found -> found.extent().pid())
        .collect(Collectors.toSet());
  }

  /// Whether it is one of the [#lostExtents].
  public boolean isLost(long pid) {
    return Optional.ofNullable(cases.get(pid))
        .map(it -> it.inspection)
        .filter(Inspection::isLost)
        .isPresent();
  }

  public Stream<String> waits() {
    return cases.values().stream().flatMap(it -> Stream.ofNullable(it.waitsFor));
  }

  private Stream<Inspection> inspections() {
    return cases.values().stream().flatMap(it -> Stream.ofNullable(it.inspection));
  }

  private void startMore() {
    var due = new ArrayList<Long>();
    for (var entry : cases.entrySet()) {
      var it = entry.getValue();
      if (running + due.size() >= MAX_RUNNING) {
        break;
      }
      var pause = term.timings().replica().multipliedBy(Math.min(it.failures, MAX_PAUSES));
      if (!it.running && (it.failures == 0 || term.hasPassed(pause, it.failedNanos))) {
        due.add(entry.getKey());
      }
    }
    due.forEach(this::start);
  }

  private void start(long pid) {
    // Requeue at the end, so that tasks that cannot finish do not starve others.
    var it = Objects.requireNonNull(cases.remove(pid));
    var extent = term.state().extent(pid).orElse(null);
    if (extent == null) {
      return;
    }
    cases.put(pid, it);
    it.running = true;
    running++;
    var work =
        inspect(extent, it)
            .thenCompose(found ->
                step(found).isEmpty()
                    ? leave(found, it)
                    : drains.withExtentClosed(
                        pid,
                        closed ->
                            inspect(closed, it)
                                .thenCompose(again ->
                                    step(again).map(Supplier::get).orElseGet(Futures::done))));
    term.when(work, _ -> finish(pid, it, null), failure -> finish(pid, it, failure.getMessage()));
  }

  private void finish(long pid, Case it, @Nullable String failure) {
    running--;
    it.running = false;
    it.waitsFor = failure;
    it.failures = failure == null ? 0 : it.failures + 1;
    it.failedNanos = term.nanos();
    if (it.suspects.isEmpty()) {
      cases.remove(pid);
    }
    term.after(
        failure == null ? Duration.ofMillis(10) : term.timings().heartbeat(), this::startMore);
  }

  private CompletableFuture<Inspection> inspect(Extent extent, Case it) {
    var doubted = List.copyOf(it.suspects);
    it.suspects.clear();
    return Inspection.of(term, extent, extent.current().stream().filter(detector::answers).toList())
        .thenApply(found -> {
          for (var node : extent.current()) {
            var verdict = found.verdicts().get(node);
            if (verdict == null ? doubted.contains(node) : verdict != Inspection.Verdict.SOUND) {
              it.suspects.add(node);
            }
          }
          it.inspection = found;
          return found;
        });
  }

  /// Returns the next repair action, if any is possible.
  private Optional<Supplier<CompletableFuture<Done>>> step(Inspection found) {
    var lost = found.nodes(Inspection.Verdict.LOST);
    var damaged = found.nodes(Inspection.Verdict.DAMAGED);
    if (!lost.isEmpty() && found.hasSource()) {
      return Optional.of(() -> strike(found.extent(), lost.getFirst()));
    }
    // Even without another source: the damaged blocks may have been overwritten since.
    if (!damaged.isEmpty()) {
      return Optional.of(() -> mend(found.extent(), damaged.getFirst(), found.sources()));
    }
    return Optional.empty();
  }

  private static CompletableFuture<Done> leave(Inspection found, Case it) {
    if (it.suspects.isEmpty()) {
      return Futures.done();
    }
    var nodes = String.join(", ", it.suspects);
    var why =
        !found.nodes(Inspection.Verdict.LOST).isEmpty()
            ? "the replica on %s is missing and no other replica is responding; bring"
                + " back its disk or another replica"
            : "datanode %s has not reported the health of its replica";
    return ClusterException.failure(Code.BUSY, why.formatted(nodes));
  }

  private CompletableFuture<Done> strike(Extent extent, String node) {
    var told = lossToldNanos.get(node);
    if (told == null || term.hasPassed(Duration.ofMinutes(1), told)) {
      lossToldNanos.put(node, term.nanos());
      LOG.log(
          Level.WARNING,
          () ->
              "datanode %s has lost replicas, starting with extent %d; they will be copied again"
                  .formatted(node, extent.pid()));
    }
    return term.commit(new Command.DropReplica(extent.pid(), extent.version(), node, true));
  }

  /// The command index precedes all future generations, so a delayed duplicate has no effect.
  private CompletableFuture<Done> mend(Extent extent, String node, List<String> sources) {
    if (term.state()
        .extent(extent.pid())
        .filter(now -> now.version() == extent.version())
        .isEmpty()) {
      return Futures.done();
    }
    var others = sources.stream().filter(source -> !source.equals(node)).toList();
    var selfFirst = Stream.concat(Stream.of(node), others.stream()).toList();
    return syncs
        .reconcile(extent, node, term.state().lastDecision(), extent.generation(), selfFirst)
        .thenCompose(_ -> Inspection.of(term, extent, List.of(node)))
        .thenCompose(after -> {
          if (after.nodes(Inspection.Verdict.SOUND).isEmpty()) {
            return ClusterException.failure(
                Code.DAMAGED,
                ("the replica on %s is damaged, and no reachable replica has the affected"
                    + " blocks; bring one back, or restore from a backup")
                    .formatted(node));
          }
          boolean fragment = term.state().stripes().ofFragment(extent.pid()).isPresent();
          if (others.isEmpty() && !fragment) {
            return Futures.done();
          }
          mendedReplicas++;
          LOG.log(
              Level.WARNING,
              () ->
                  "checksum error in extent %d on datanode %s: repaired from %s"
                      .formatted(
                          extent.pid(), node, fragment ? "its stripe" : String.join(", ", others)));
          return Futures.done();
        });
  }
}
