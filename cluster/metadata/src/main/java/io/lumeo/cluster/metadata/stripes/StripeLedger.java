package io.lumeo.cluster.metadata.stripes;

import io.lumeo.cluster.metadata.space.Ledger;
import io.lumeo.cluster.metadata.tables.NodeRow;
import io.lumeo.cluster.metadata.tables.Place;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/// The part of [Ledger] that tracks the health of fragments. The impact of losing a fragment
/// depends on the rest of its stripe, so entire stripes are reassessed at the end of each command.
public final class StripeLedger {
  /// A stripe's contribution to the totals.
  ///
  /// @param queue the index in [Ledger#toRepair]
  /// @param indispensable the datanodes without which the stripe would be unreadable
  private record Entry(
      int missing, boolean readable, int queue, List<Long> toRepair, List<NodeRow> indispensable) {}

  private final Ledger ledger;
  private final Set<StripeRow> changed = new LinkedHashSet<>();
  private final Map<StripeRow, Entry> entries = new HashMap<>();

  // Keyed by lineage id.
  private final TreeMap<Long, StripeRow> all = new TreeMap<>();
  private final TreeMap<Long, StripeRow> unfinished = new TreeMap<>();

  public StripeLedger(Ledger ledger) {
    this.ledger = ledger;
  }

  public Collection<StripeRow> all() {
    return all.values();
  }

  public Collection<StripeRow> unfinished() {
    return unfinished.values();
  }

  int upFragments(StripeRow stripe) {
    return (int) stripe.fragments().stream().filter(it -> ledger.upReplicas(it) > 0).count();
  }

  public void changed(StripeRow stripe) {
    changed.add(stripe);
  }

  /// Reassesses the dirty stripes.
  public void settle() {
    for (var stripe : changed) {
      var before = entries.remove(stripe);
      if (before != null) {
        count(before, -1);
      }
      all.remove(stripe.lineage.id);
      unfinished.remove(stripe.lineage.id);
      if (stripe.exists()) {
        enter(stripe);
      }
    }
    changed.clear();
  }

  /// Dumps the derived state for [io.lumeo.cluster.metadata.tables.Invariants].
  @Override
  public String toString() {
    return List.of(all.keySet(), unfinished.keySet()).toString();
  }

  private void enter(StripeRow stripe) {
    var entry = assess(stripe);
    entries.put(stripe, entry);
    count(entry, 1);
    all.put(stripe.lineage.id, stripe);
    if (stripe.original() != null) {
      unfinished.put(stripe.lineage.id, stripe);
    }
  }

  /// Exactly k fragments are as urgent as a last replica, and k + 1 as two. Nothing depends on an
  /// unfinished stripe, so it comes last.
  private Entry assess(StripeRow stripe) {
    var toRepair =
        stripe.fragments().stream()
            .filter(it -> it.places.length != 1 || ledger.soundReplicas(it) != 1)
            .map(it -> it.pid)
            .toList();
    if (stripe.original() != null) {
      return new Entry(0, true, 0, toRepair, List.of());
    }
    int up = upFragments(stripe);
    int queue = Math.clamp(up - stripe.data + 1, 0, ledger.toRepair.size() - 1);
    return new Entry(
        stripe.fragments().size() - up,
        up >= stripe.data,
        queue,
        toRepair,
        up > stripe.data ? List.of() : soleHolders(stripe, up < stripe.data));
  }

  private List<NodeRow> soleHolders(StripeRow stripe, boolean downToo) {
    var nodes = new ArrayList<NodeRow>();
    for (var fragment : stripe.fragments()) {
      int up = ledger.upReplicas(fragment);
      for (long place : fragment.places) {
        var node = ledger.nodeOf(place);
        if (Place.is(place, Place.CURRENT) && (node.up ? up == 1 : downToo && up == 0)) {
          nodes.add(node);
        }
      }
    }
    return nodes;
  }

  private void count(Entry entry, int sign) {
    ledger.degraded += sign * entry.missing();
    ledger.unavailable += entry.readable() ? 0 : sign * entry.missing();
    entry.toRepair().forEach(pid -> ledger.toRepair.get(entry.queue()).count(pid, sign));
    entry.indispensable().forEach(node -> node.soleReplicas += sign);
  }
}
