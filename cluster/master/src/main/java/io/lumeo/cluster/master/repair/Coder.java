package io.lumeo.cluster.master.repair;

import io.lumeo.cluster.master.leader.Futures;
import io.lumeo.cluster.master.leader.Term;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.metadata.StripeQueries.Unfinished;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.Replica;
import io.lumeo.cluster.protocol.Slot;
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
public final class Coder {
  private static final Logger LOG = System.getLogger(Coder.class.getName());

  /// An unfinished stripe uses space for both replicas and fragments.
  private static final int MAX_UNFINISHED = 16;

  private static final int SEGMENTS_PER_STEP = 4096;

  /// A segment that fails verification this often has divergent replicas, and is skipped for
  /// [#REST].
  private static final int MAX_REJECTIONS = 2;

  private static final Duration REST = Duration.ofDays(1);

  private final Term term;
  private final ClusterState state;

  /// The unfinished stripes that are being verified, finished or aborted, or are backing off after
  /// a failure.
  private final Set<String> busy = new HashSet<>();

  private final Map<String, String> failures = new TreeMap<>();

  /// The number of failed verifications by segment volume.
  private final Map<String, Integer> rejections = new TreeMap<>();

  /// The reasons why due segments cannot be encoded, from the last full pass and from the current
  /// one.
  private List<String> refusals = List.of();

  private List<String> refusalsSoFar = new ArrayList<>();
  private long cursor;
  private CompletableFuture<Done> beginning = Futures.done();
  private boolean started;

  public Coder(Term term) {
    this.term = term;
    this.state = term.state();
  }

  /// Starts the scheduler. A cluster without files does not need it.
  public void start() {
    if (!started) {
      started = true;
      term.every(term.timings().heartbeat(), this::step);
    }
  }

  /// Returns one reason for each due segment that cannot be erasure-coded.
  public Stream<String> waits() {
    return Stream.concat(refusals.stream(), failures.values().stream());
  }

  private void step() {
    var unfinished = state.stripes().unfinished();
    failures.keySet().retainAll(unfinished.stream().map(Unfinished::volume).toList());
    unfinished.forEach(this::advance);
    if (beginning.isDone() && unfinished.size() < MAX_UNFINISHED) {
      beginning = begin(MAX_UNFINISHED - unfinished.size());
      term.background(beginning);
    }
  }

  private CompletableFuture<Done> begin(int most) {
    var page = state.stripes().due(cursor, SEGMENTS_PER_STEP, term.loop().now());
    var begun = new ArrayList<CompletableFuture<Done>>();
    for (var due : page.commands().entrySet()) {
      if (rejections.getOrDefault(due.getValue().volume(), 0) >= MAX_REJECTIONS) {
        refusalsSoFar.add(
            "replicas differ although their checksums are valid; repair their files with '%s'"
                .formatted(RemedyAction.VERIFY_FILES.of().command()));
        continue;
      }
      try {
        state.stripes().requirePossible(due.getValue());
        begun.add(term.commit(due.getValue()));
      } catch (ClusterException refusal) {
        refusalsSoFar.add(String.valueOf(refusal.getMessage()));
      }
      if (begun.size() == most) {
        cursor = due.getKey();
        return Futures.all(begun);
      }
    }
    cursor = page.next();
    if (cursor == 0) {
      refusals = refusalsSoFar;
      refusalsSoFar = new ArrayList<>();
    }
    return Futures.all(begun);
  }

  private void advance(Unfinished it) {
    if (busy.contains(it.volume())) {
      return;
    }
    var original = it.stripe().original();
    var fragments = it.stripe().fragments();
    if (original == null || !isUp(original) || !fragments.stream().allMatch(this::hasPlace)) {
      run(it, term.commit(new Command.AbandonCoding(it.volume())));
    } else if (fragments.stream().allMatch(Coder::isUp)) {
      run(it, prove(it, 0));
    }
  }

  private void run(Unfinished it, CompletableFuture<Done> work) {
    busy.add(it.volume());
    term.when(
        work,
        _ -> busy.remove(it.volume()),
        failure -> {
          LOG.log(Level.DEBUG, "erasure coding of " + it.volume() + " failed; will retry", failure);
          if (failure.code() != Code.STALE) {
            failures.put(
                it.volume(),
                "the new fragments cannot be read back; check the datanodes and their network");
          }
          term.after(term.timings().scan(), () -> busy.remove(it.volume()));
        });
  }

  private CompletableFuture<Done> prove(Unfinished it, int row) {
    if (row >= it.stripe().rows()) {
      return term.commit(new Command.FinishCoding(it.volume(), it.version()));
    }
    var prover =
        it.stripe().fragments().getLast().current().stream()
            .filter(replica -> !replica.down())
            .findFirst()
            .orElseThrow();
    var request = new DatanodeRequest.CheckRows(it.stripe(), row);
    return term.ask(prover.node(), request, term.timings().down().multipliedBy(3))
        .thenCompose(checked -> checked.consistent() ? prove(it, checked.next()) : reject(it));
  }

  private CompletableFuture<Done> reject(Unfinished it) {
    if (rejections.merge(it.volume(), 1, Integer::sum) == 1) {
      term.after(REST, () -> rejections.remove(it.volume()));
    }
    var nodes = it.stripe().fragments().stream().flatMap(fragment -> fragment.current().stream());
    LOG.log(
        Level.ERROR,
        ("error erasure-coding %s: the new fragments do not match the original and will be"
            + " recomputed; test the memory of %s")
            .formatted(it.volume(), nodes.map(Replica::node).toList()));
    return term.commit(new Command.AbandonCoding(it.volume()));
  }

  private static boolean isUp(Slot extent) {
    return extent.current().stream().anyMatch(replica -> !replica.down());
  }

  /// Starting over is better than tying up space while a datanode is unavailable.
  private boolean hasPlace(Slot fragment) {
    return state.extent(fragment.pid()).orElseThrow().located().stream()
        .anyMatch(id ->
            state.node(id).filter(it -> it.up() && it.mode() == NodeMode.IN_SERVICE).isPresent()
                && state.space(id).orElseThrow().validBytes() > 0);
  }
}
