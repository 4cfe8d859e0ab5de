package io.lumeo.cluster.metadata.files;

import java.util.TreeMap;
import java.util.TreeSet;

/// The progress of applying the replica counts of directory rules to existing files. The scan
/// visits versions by ID, so it also sees those that are added meanwhile.
public final class ReplicaCountScan {
  /// The replicas that the data in one segment asks for.
  ///
  /// @param wanted by the rules that are being applied; 0 if the segment has none of their files
  /// @param needed by any rule
  public record Demand(int wanted, int needed) {
    Demand merge(Demand other) {
      return new Demand(Math.max(wanted, other.wanted), Math.max(needed, other.needed));
    }

    /// A segment that also holds other data keeps the replicas that this data needs.
    int replicas(int present) {
      return wanted == 0 ? present : Math.max(wanted, Math.min(needed, present));
    }
  }

  /// The prefixes of the rules; empty if no scan is running.
  public final TreeSet<String> prefixes = new TreeSet<>();

  public final TreeMap<Long, Demand> bySegment = new TreeMap<>();
  public long afterId;

  ReplicaCountScan() {}

  void restart() {
    bySegment.clear();
    afterId = 0;
  }

  void add(long segment, Demand demand) {
    bySegment.merge(segment, demand, Demand::merge);
  }

  /// Compaction may move a span that has been visited.
  void onSpanMoved(long from, long to) {
    var demand = bySegment.get(from);
    if (demand != null) {
      add(to, demand);
    }
  }
}
