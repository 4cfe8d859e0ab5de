package io.lumeo.cluster.master.repair;

import io.lumeo.cluster.master.leader.Term;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Optional;

/// Detects replicas that are evicted again after every resync, for example because they are slow or
/// unreachable from the gateway. Each cycle stalls the writer, so such a replica is excluded
/// temporarily.
final class Relapses {
  private static final int TOLERATED = 2;

  private record CatchUp(String node, int times, long nanos) {}

  private final Term term;
  private final Duration memory;

  /// Recent resyncs by pid, oldest first.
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

  /// Returns the datanode that should not receive this extent for now.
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
