package io.lumeo.cluster.metadata.stripes;

import io.lumeo.cluster.metadata.tables.ClusterVolumeRow;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.metadata.tables.VolumeLineage;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.ReplicaLabel;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The stored form of a stripe: a snapshot whose slots are the fragments, each with one replica.
/// The snapshot is the only member of its lineage, and the stripe exists as long as it does.
public final class StripeTableEntry {
  /// Prefixes the original's uuid to form the uuid of an unfinished stripe.
  public static final String UNFINISHED_PREFIX = "~encoding";

  public final VolumeLineage lineage;
  public final int data;
  public final int blocks;

  public StripeTableEntry(VolumeLineage lineage, int data, int blocks) {
    this.lineage = lineage;
    this.data = data;
    this.blocks = blocks;
  }

  boolean exists() {
    return !lineage.members.isEmpty();
  }

  public ClusterVolumeRow volume() {
    return lineage.members.firstEntry().getValue();
  }

  public List<ExtentRow> fragments() {
    return List.of(volume().slots);
  }

  public int rows() {
    return Math.ceilDiv(blocks, data);
  }

  /// Returns the uuid of the volume being encoded, or null once the stripe has replaced it.
  public @Nullable String original() {
    var uuid = volume().uuid();
    return uuid.startsWith(UNFINISHED_PREFIX) ? uuid.substring(UNFINISHED_PREFIX.length()) : null;
  }

  /// Returns a fragment's label. Fragment pids are consecutive, starting at the lineage id.
  public ReplicaLabel label(long pid, ExtentGeometry geometry) {
    return new ReplicaLabel(
        ReplicaLabel.key(Objects.requireNonNullElse(original(), volume().uuid())),
        ReplicaLabel.FRAGMENT,
        (int) (pid - lineage.id),
        (long) blocks * geometry.blockBytes());
  }
}
