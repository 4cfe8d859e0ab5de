package io.lumeo.cluster.metadata;

import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// A created volume and all that was snapshotted or cloned from it. Extents are shared only within
/// a lineage, so it is the unit in which sizes are computed again.
final class Lineage {
  /// The first pid of the created volume.
  final long id;

  final int replicas;
  final @Nullable String preferLocal;
  final TreeMap<String, VolumeRow> members = new TreeMap<>();

  /// Not null if its extents are fragments.
  @Nullable StripeRow stripe;

  Lineage(long id, int replicas, @Nullable String preferLocal) {
    this.id = id;
    this.replicas = replicas;
    this.preferLocal = preferLocal;
  }

  static Lineage ofStripe(long id, int data, int blocks) {
    var lineage = new Lineage(id, 1, null);
    lineage.stripe = new StripeRow(lineage, data, blocks);
    return lineage;
  }
}
