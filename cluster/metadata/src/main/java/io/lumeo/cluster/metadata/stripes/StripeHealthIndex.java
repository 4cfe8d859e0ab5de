package io.lumeo.cluster.metadata.stripes;

import io.lumeo.cluster.metadata.space.ExtentAccounting;
import io.lumeo.cluster.metadata.tables.DatanodeRow;
import io.lumeo.cluster.metadata.tables.PackedReplicaState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/// The part of [ExtentAccounting] that tracks the health of fragments. The impact of losing a
/// fragment depends on the rest of its stripe, so entire stripes are reassessed at the end of each
/// command.
public final class StripeHealthIndex {
  /// A stripe's contribution to the totals.
  ///
  /// @param queue the index in [ExtentAccounting#toRepair]
  /// @param criticalNodes the datanodes without which the stripe would be unreadable
  private record StripeHealth(
      int missing,
      boolean readable,
      int queue,
      List<Long> toRepair,
      List<DatanodeRow> criticalNodes) {}

  private final ExtentAccounting accounting;
  private final Set<StripeTableEntry> dirty = new LinkedHashSet<>();
  private final Map<StripeTableEntry, StripeHealth> entries = new HashMap<>();

  // Keyed by lineage id.
  private final TreeMap<Long, StripeTableEntry> all = new TreeMap<>();
  private final TreeMap<Long, StripeTableEntry> unfinished = new TreeMap<>();

  public StripeHealthIndex(ExtentAccounting accounting) {
    this.accounting = accounting;
  }

  public Collection<StripeTableEntry> all() {
    return all.values();
  }

  public Collection<StripeTableEntry> unfinished() {
    return unfinished.values();
  }

  int upFragments(StripeTableEntry stripe) {
    return (int) stripe.fragments().stream().filter(it -> accounting.upReplicas(it) > 0).count();
  }

  public void markDirty(StripeTableEntry stripe) {
    dirty.add(stripe);
  }

  /// Reassesses the dirty stripes.
  public void refresh() {
    for (var stripe : dirty) {
      var before = entries.remove(stripe);
      if (before != null) {
        account(before, -1);
      }
      all.remove(stripe.lineage.id);
      unfinished.remove(stripe.lineage.id);
      if (stripe.exists()) {
        add(stripe);
      }
    }
    dirty.clear();
  }

  /// Dumps the derived state for
  /// [io.lumeo.cluster.metadata.tables.ClusterMetadataInvariantChecker].
  @Override
  public String toString() {
    return List.of(all.keySet(), unfinished.keySet()).toString();
  }

  private void add(StripeTableEntry stripe) {
    var entry = assess(stripe);
    entries.put(stripe, entry);
    account(entry, 1);
    all.put(stripe.lineage.id, stripe);
    if (stripe.original() != null) {
      unfinished.put(stripe.lineage.id, stripe);
    }
  }

  /// Exactly k fragments are as urgent as a last replica, and k + 1 as two. Nothing depends on an
  /// unfinished stripe, so it comes last.
  private StripeHealth assess(StripeTableEntry stripe) {
    var toRepair =
        stripe.fragments().stream()
            .filter(it -> it.replicas.length != 1 || accounting.healthyReplicas(it) != 1)
            .map(it -> it.pid)
            .toList();
    if (stripe.original() != null) {
      return new StripeHealth(0, true, 0, toRepair, List.of());
    }
    int up = upFragments(stripe);
    int queue = Math.clamp(up - stripe.data + 1, 0, accounting.toRepair.size() - 1);
    return new StripeHealth(
        stripe.fragments().size() - up,
        up >= stripe.data,
        queue,
        toRepair,
        up > stripe.data ? List.of() : soleHolders(stripe, up < stripe.data));
  }

  private List<DatanodeRow> soleHolders(StripeTableEntry stripe, boolean includeDown) {
    var nodes = new ArrayList<DatanodeRow>();
    for (var fragment : stripe.fragments()) {
      int up = accounting.upReplicas(fragment);
      for (long replica : fragment.replicas) {
        var node = accounting.nodeOf(replica);
        if (PackedReplicaState.hasFlag(replica, PackedReplicaState.CURRENT)
            && (node.up ? up == 1 : includeDown && up == 0)) {
          nodes.add(node);
        }
      }
    }
    return nodes;
  }

  private void account(StripeHealth entry, int sign) {
    accounting.degraded += sign * entry.missing();
    accounting.unavailable += entry.readable() ? 0 : sign * entry.missing();
    entry.toRepair().forEach(pid -> accounting.toRepair.get(entry.queue()).update(pid, sign));
    entry.criticalNodes().forEach(node -> node.soleReplicas += sign);
  }
}
