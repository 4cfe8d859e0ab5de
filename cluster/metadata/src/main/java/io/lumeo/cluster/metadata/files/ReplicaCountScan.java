package io.lumeo.cluster.metadata.files;

import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import java.util.TreeMap;
import java.util.TreeSet;

/// The progress of applying the replica counts of directory rules to existing files. The scan
/// visits versions and multipart uploads by ID, so it also sees those that are added meanwhile.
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

  /// Applies a rule to the existing files, unless that is in progress.
  void start(String prefix) {
    if (prefixes.add(prefix)) {
      restart();
    }
  }

  /// Takes the effective rules of a prefix. A new rule with the count that it would inherit, such
  /// as that of a versioned bucket, stays in its parent's scan.
  void onRuleChanged(String prefix, DirectoryStorageRule before, DirectoryStorageRule after) {
    var demand = demand(before);
    if (!after.prefix().equals(prefix)) {
      prefixes.remove(prefix);
    } else if (demand.wanted == after.redundancy().replicas()) {
      prefixes.add(prefix);
    }
    if (!demand.equals(demand(after))) {
      restart();
    }
  }

  Demand demand(DirectoryStorageRule rule) {
    int replicas = rule.redundancy().replicas();
    return new Demand(prefixes.contains(rule.prefix()) ? replicas : 0, replicas);
  }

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
