package io.lumeo.cluster.metadata.tables;

import io.lumeo.cluster.metadata.Extent;
import io.lumeo.cluster.metadata.Provisioning;
import io.lumeo.cluster.metadata.stripes.StripeRow;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The mutable state of an [Extent]. Once added to [Tables], it may be modified only through
/// [Tables#change].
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

  /// Whether the extent is thin because space could not be reserved during copy-on-write.
  public boolean debt;

  /// The replicas, each encoded as a [Place].
  public long[] places = NOWHERE;

  /// Null only while the extent is closed and has no pending generation.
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

  /// Returns the stripe of this fragment; null if the extent is not a fragment or is unreferenced.
  public @Nullable StripeRow stripe() {
    return referrers > 0 ? lineage.stripe : null;
  }

  /// Whether it is closed and no generation is being prepared.
  public boolean isQuiet() {
    return phase == Extent.Phase.CLOSED && pending == 0;
  }

  /// Returns the strongest provisioning that a referencing volume requires.
  public Provisioning wanted() {
    if (pinnedClaims > 0) {
      return Provisioning.PINNED;
    }
    return thickClaims > 0 ? Provisioning.THICK : Provisioning.THIN;
  }

  /// Returns the provisioning that the extent will have after the next scan.
  public Provisioning admitted() {
    return debt ? Provisioning.THIN : wanted();
  }

  /// Adds a reference, or removes one if `sign` is negative.
  public void refer(Provisioning claim, int sign) {
    referrers += sign;
    thickClaims += claim == Provisioning.THICK ? sign : 0;
    pinnedClaims += claim == Provisioning.PINNED ? sign : 0;
  }

  /// Returns the index of a datanode's replica in [#places], or -1.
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

  /// Returns the total of held blocks over all replicas.
  public long heldBlocks() {
    long sum = 0;
    for (long place : places) {
      sum += Place.heldBlocks(place);
    }
    return sum;
  }

  /// Returns the number of mapped blocks. An unreported child uses its parent's count, and a
  /// fragment counts in full even before it is written.
  public int mappedBlocks() {
    var stripe = stripe();
    int most = stripe == null ? 0 : stripe.rows();
    for (long place : places) {
      most = Math.max(most, Place.mappedBlocks(place));
    }
    return most;
  }

  /// Returns the number of blocks that an additional replica would hold.
  public int copyBlocks(boolean besideParent) {
    return besideParent
        ? Arrays.stream(places).mapToInt(Place::heldBlocks).max().orElse(0)
        : mappedBlocks();
  }

  /// Accounts a replica that is being copied at its expected size until it is reported.
  public void expectCopy(NodeRow node, boolean besideParent) {
    int at = placeOf(node);
    places[at] = Place.holding(places[at], copyBlocks(besideParent), 0, mappedBlocks());
  }

  /// Initializes a new child, which maps its parent's blocks and holds none of its own.
  public void startFrom(ExtentRow elder) {
    for (int at = 0; at < places.length; at++) {
      places[at] = Place.holding(places[at], 0, 0, elder.mappedBlocks());
    }
  }

  /// Assigns the extent to exactly these datanodes. Existing replicas keep their state.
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

  /// Removes the extent from its tree and attaches its children to its parent.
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
