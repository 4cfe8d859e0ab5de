package io.lumeo.cluster.metadata.tables;

import io.lumeo.cluster.metadata.stripes.StripeTableEntry;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// A volume together with all snapshots and clones derived from it. Extents are shared only within
/// a lineage, so sizes are recomputed per lineage.
public final class VolumeLineage {
  /// The first pid of the original volume.
  public final long id;

  /// The replica count of the original volume at its creation. See [ExtentRow#targetReplicas].
  public final int initialReplicas;

  public final @Nullable String preferLocal;
  public final TreeMap<String, ClusterVolumeRow> members = new TreeMap<>();

  /// Not null if its extents are fragments.
  public @Nullable StripeTableEntry stripe;

  public VolumeLineage(long id, int initialReplicas, @Nullable String preferLocal) {
    this.id = id;
    this.initialReplicas = initialReplicas;
    this.preferLocal = preferLocal;
  }

  public static VolumeLineage ofStripe(long id, int data, int blocks) {
    var lineage = new VolumeLineage(id, 1, null);
    lineage.stripe = new StripeTableEntry(lineage, data, blocks);
    return lineage;
  }
}
