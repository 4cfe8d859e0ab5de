package io.lumeo.cluster.metadata.tables;

import io.lumeo.cluster.metadata.Extent;
import io.lumeo.cluster.metadata.Provisioning;
import io.lumeo.cluster.metadata.stripes.StripeRow;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// An [Extent] as it is kept. Once it is in the [Tables], it changes only in [Tables#change].
public final class ExtentRow {
  public static final ExtentRow[] NONE = {};
  public static final long[] NOWHERE = {};

  public final long pid;
  public final long origin;
  public final Lineage lineage;

  public long generation;
  public long pending;
  public long version;
  public long provisioned;
  public Provisioning provisioning;
  public Extent.Phase phase = Extent.Phase.CLOSED;

  /// Whether it is thin because its reservation failed at a copy-on-write.
  public boolean debt;

  /// Each a [Place].
  public long[] places = NOWHERE;

  /// Not null while it is not closed or has a pending generation.
  public @Nullable VolumeRow writer;

  /// The nearest ancestor that still exists.
  public @Nullable ExtentRow parent;

  /// Ascending by pid.
  public ExtentRow[] children = NONE;

  public int referrers;
  private int thickClaims;
  private int pinnedClaims;

  public ExtentRow(long pid, long origin, Lineage lineage, Provisioning provisioning) {
    this.pid = pid;
    this.origin = origin;
    this.lineage = lineage;
    this.provisioning = provisioning;
  }

  public boolean isThin() {
    return provisioning == Provisioning.THIN;
  }

  /// The stripe of which it is a fragment; null for garbage too.
  public @Nullable StripeRow stripe() {
    return referrers > 0 ? lineage.stripe : null;
  }

  /// Whether it is closed and no generation is being prepared.
  public boolean isQuiet() {
    return phase == Extent.Phase.CLOSED && pending == 0;
  }

  /// The most that a referrer claims.
  public Provisioning wanted() {
    if (pinnedClaims > 0) {
      return Provisioning.PINNED;
    }
    return thickClaims > 0 ? Provisioning.THICK : Provisioning.THIN;
  }

  /// What it will be after the next scan.
  public Provisioning admitted() {
    return debt ? Provisioning.THIN : wanted();
  }

  /// Counts a referrer, or with a negative `sign` forgets one.
  public void refer(Provisioning claim, int sign) {
    referrers += sign;
    thickClaims += claim == Provisioning.THICK ? sign : 0;
    pinnedClaims += claim == Provisioning.PINNED ? sign : 0;
  }

  /// The index in [#places], or -1.
  public int placeOf(NodeRow node) {
    for (int at = 0; at < places.length; at++) {
      if (Place.node(places[at]) == node.index) {
        return at;
      }
    }
    return -1;
  }

  public boolean isCurrentOn(NodeRow node) {
    int at = placeOf(node);
    return at >= 0 && Place.is(places[at], Place.CURRENT);
  }

  public int currentReplicas() {
    int count = 0;
    for (long place : places) {
      count += Place.is(place, Place.CURRENT) ? 1 : 0;
    }
    return count;
  }

  /// Over all replicas.
  public long heldBlocks() {
    long sum = 0;
    for (long place : places) {
      sum += Place.heldBlocks(place);
    }
    return sum;
  }

  /// Until a child has been reported, those of its parent. A fragment may be yet to come.
  public int mappedBlocks() {
    var stripe = stripe();
    int most = stripe == null ? 0 : stripe.rows();
    for (long place : places) {
      most = Math.max(most, Place.mappedBlocks(place));
    }
    return most;
  }

  /// What a further replica would hold.
  public int copyBlocks(boolean besideParent) {
    return besideParent
        ? Arrays.stream(places).mapToInt(Place::heldBlocks).max().orElse(0)
        : mappedBlocks();
  }

  /// Until it is reported, a replica that is being copied counts with what it will hold.
  public void expectCopy(NodeRow node, boolean besideParent) {
    int at = placeOf(node);
    places[at] = Place.holding(places[at], copyBlocks(besideParent), 0, mappedBlocks());
  }

  /// A new child maps what its parent does, and holds nothing.
  public void startFrom(ExtentRow elder) {
    for (int at = 0; at < places.length; at++) {
      places[at] = Place.holding(places[at], 0, 0, elder.mappedBlocks());
    }
  }

  /// Makes these its places; those that it had keep what is known of them.
  public void locate(List<NodeRow> nodes) {
    var next = new long[nodes.size()];
    for (int at = 0; at < next.length; at++) {
      var node = nodes.get(at);
      int old = placeOf(node);
      next[at] =
          old >= 0 ? places[old] : Place.with(Place.on(node), Place.DISOBEDIENT, provisioned > 0);
    }
    places = next;
  }

  public void flag(NodeRow node, long flags, boolean set) {
    int at = placeOf(node);
    places[at] = Place.with(places[at], flags, set);
  }

  public void flagAll(long flags, boolean set) {
    for (int at = 0; at < places.length; at++) {
      places[at] = Place.with(places[at], flags, set);
    }
  }

  public void close() {
    phase = Extent.Phase.CLOSED;
    pending = 0;
    writer = null;
  }

  public void adopt(ExtentRow child) {
    int at = children.length;
    var next = Arrays.copyOf(children, at + 1);
    for (; at > 0 && next[at - 1].pid > child.pid; at--) {
      next[at] = next[at - 1];
    }
    next[at] = child;
    children = next;
    child.parent = this;
  }

  /// Leaves its family; its children go to its parent.
  void unlink() {
    var elder = parent;
    for (var child : children) {
      child.parent = elder;
    }
    if (elder != null) {
      elder.children =
          Stream.concat(Arrays.stream(elder.children), Arrays.stream(children))
              .filter(member -> member.pid != pid)
              .sorted(Comparator.comparingLong(member -> member.pid))
              .toArray(ExtentRow[]::new);
    }
  }

  @Override
  public String toString() {
    return "extent " + pid;
  }
}
