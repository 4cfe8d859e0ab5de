package io.lumeo.cluster.master.repair;

import io.lumeo.cluster.master.leader.Term;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Optional;

/// Notices a replica that is struck again whenever it has caught up, as one does that is slow or
/// that its gateway cannot reach. Each round of that stalls the writer, so it is left out for a
/// while.
final class Relapses {
  private static final int TOLERATED = 2;

  private record CatchUp(String node, int times, long nanos) {}

  private final Term term;
  private final Duration memory;

  /// The latest last.
  private final LinkedHashMap<Long, CatchUp> recent = new LinkedHashMap<>();

  Relapses(Term term) {
    this.term = term;
    this.memory = term.timings().down().multipliedBy(6);
  }

  void caughtUp(long pid, String node) {
    forgetOld();
    var before = recent.remove(pid);
    int times = before != null && before.node().equals(node) ? before.times() + 1 : 1;
    recent.put(pid, new CatchUp(node, times, term.nanos()));
  }

  /// The datanode that is not to get this extent again just now.
  Optional<String> flapping(long pid) {
    forgetOld();
    return Optional.ofNullable(recent.get(pid))
        .filter(last -> last.times() > TOLERATED)
        .map(CatchUp::node);
  }

  private void forgetOld() {
    while (!recent.isEmpty() && term.hasPassed(memory, recent.firstEntry().getValue().nanos())) {
      recent.pollFirstEntry();
    }
  }
}
