package io.lumeo.cluster.master.repair;

import io.lumeo.cluster.master.term.ClusterClock;
import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.StripeMetadataView.UnfinishedStripe;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.ExtentMapEntry;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.ReplicaLocation;
import io.lumeo.problem.RemedyAction;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/// Converts sealed segments to erasure-coded stripes according to their rules. It places the
/// fragments, waits for repair to compute them, has a datanode verify them, and only then frees the
/// replicas.
public final class ErasureCodingScheduler {
  private static final Logger LOG = System.getLogger(ErasureCodingScheduler.class.getName());

  /// An unfinished stripe uses space for both replicas and fragments.
  private static final int MAX_UNFINISHED = 16;

  private static final int SEGMENTS_PER_STEP = 4096;

  /// A segment that fails verification this often has divergent replicas, and is skipped for
  /// [#REJECTION_BACKOFF].
  private static final int MAX_REJECTIONS = 2;

  private static final Duration REJECTION_BACKOFF = Duration.ofDays(1);

  private final LeaderTermContext term;
  private final ClusterClock clock;
  private final ClusterState state;

  /// The unfinished stripes that are being verified, finished or aborted, or are backing off after
  /// a failure.
  private final Set<String> busy = new HashSet<>();

  private final Map<String, String> failures = new TreeMap<>();

  /// The number of failed verifications by segment volume.
  private final Map<String, Integer> rejections = new TreeMap<>();

  /// The reasons why due segments cannot be encoded, from the last full pass and from the current
  /// one.
  private List<String> blockReasons = List.of();

  private List<String> currentPassReasons = new ArrayList<>();
  private long cursor;
  private CompletableFuture<Ack> pendingStarts = ClusterFutures.done();
  private boolean started;

  public ErasureCodingScheduler(LeaderTermContext term, ClusterClock clock) {
    this.term = term;
    this.clock = clock;
    this.state = term.state();
  }

  /// Starts the scheduler. A cluster without files does not need it.
  public void start() {
    if (!started) {
      started = true;
      term.schedulePeriodic(term.timings().heartbeat(), this::step);
    }
  }

  /// Returns one reason for each due segment that cannot be erasure-coded.
  public Stream<String> waitReasons() {
    return Stream.concat(blockReasons.stream(), failures.values().stream());
  }

  private void step() {
    var unfinished = state.stripes().unfinished();
    failures.keySet().retainAll(unfinished.stream().map(UnfinishedStripe::volume).toList());
    unfinished.forEach(this::advance);
    if (pendingStarts.isDone() && unfinished.size() < MAX_UNFINISHED) {
      pendingStarts = begin(MAX_UNFINISHED - unfinished.size());
      term.runInBackground(pendingStarts);
    }
  }

  private CompletableFuture<Ack> begin(int limit) {
    var page = state.stripes().dueSegments(cursor, SEGMENTS_PER_STEP, clock.now().latest());
    var begun = new ArrayList<CompletableFuture<Ack>>();
    for (var due : page.commands().entrySet()) {
      if (rejections.getOrDefault(due.getValue().volume(), 0) >= MAX_REJECTIONS) {
        currentPassReasons.add(
            ("replicas differ although their checksums are valid; repair the affected files"
                    + " with '%s'")
                .formatted(RemedyAction.VERIFY_FILES.of().command()));
        continue;
      }
      try {
        state.stripes().validate(due.getValue());
        begun.add(term.commit(due.getValue()));
      } catch (ClusterException refusal) {
        currentPassReasons.add(String.valueOf(refusal.getMessage()));
      }
      if (begun.size() == limit) {
        cursor = due.getKey();
        return ClusterFutures.all(begun);
      }
    }
    cursor = page.next();
    if (cursor == 0) {
      blockReasons = currentPassReasons;
      currentPassReasons = new ArrayList<>();
    }
    return ClusterFutures.all(begun);
  }

  private void advance(UnfinishedStripe it) {
    if (busy.contains(it.volume())) {
      return;
    }
    var original = it.stripe().original();
    var fragments = it.stripe().fragments();
    if (original == null
        || !isUp(original)
        || !fragments.stream().allMatch(this::hasUsableDatanode)) {
      run(it, term.commit(new ClusterMetadataCommand.AbortErasureCoding(it.volume())));
    } else if (fragments.stream().allMatch(ErasureCodingScheduler::isUp)) {
      run(it, verify(it, 0));
    }
  }

  private void run(UnfinishedStripe it, CompletableFuture<Ack> work) {
    busy.add(it.volume());
    term.onComplete(
        work,
        _ -> busy.remove(it.volume()),
        failure -> {
          LOG.log(Level.DEBUG, "erasure coding of " + it.volume() + " failed; will retry", failure);
          if (failure.code() != Code.STALE) {
            failures.put(
                it.volume(),
                "the new fragments cannot be read back; check the datanodes and their network");
          }
          term.schedule(term.timings().scan(), () -> busy.remove(it.volume()));
        });
  }

  private CompletableFuture<Ack> verify(UnfinishedStripe it, int row) {
    if (row >= it.stripe().rows()) {
      return term.commit(new ClusterMetadataCommand.FinishErasureCoding(it.volume(), it.version()));
    }
    var verifier =
        it.stripe().fragments().getLast().current().stream()
            .filter(replica -> !replica.down())
            .findFirst()
            .orElseThrow();
    var request = new DatanodeRequest.VerifyStripe(it.stripe(), row);
    return term.callDatanode(verifier.node(), request, term.timings().down().multipliedBy(3))
        .thenCompose(checked -> checked.consistent() ? verify(it, checked.next()) : reject(it));
  }

  private CompletableFuture<Ack> reject(UnfinishedStripe it) {
    if (rejections.merge(it.volume(), 1, Integer::sum) == 1) {
      term.schedule(REJECTION_BACKOFF, () -> rejections.remove(it.volume()));
    }
    var nodes = it.stripe().fragments().stream().flatMap(fragment -> fragment.current().stream());
    LOG.log(
        Level.ERROR,
        ("error erasure-coding %s: the new fragments do not match the original and will be"
                + " recomputed; test the memory of %s")
            .formatted(it.volume(), nodes.map(ReplicaLocation::node).toList()));
    return term.commit(new ClusterMetadataCommand.AbortErasureCoding(it.volume()));
  }

  private static boolean isUp(ExtentMapEntry extent) {
    return extent.current().stream().anyMatch(replica -> !replica.down());
  }

  /// Starting over is better than tying up space while a datanode is unavailable.
  private boolean hasUsableDatanode(ExtentMapEntry fragment) {
    return state.extent(fragment.pid()).orElseThrow().located().stream()
        .anyMatch(id ->
            state.node(id).filter(it -> it.up() && it.mode() == NodeMode.IN_SERVICE).isPresent()
                && state.space(id).orElseThrow().validBytes() > 0);
  }
}
