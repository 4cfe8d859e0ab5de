package io.lumeo.cluster.metadata.stripes;

import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.metadata.tables.Lineage;
import io.lumeo.cluster.metadata.tables.VolumeRow;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.ReplicaLabel;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A stripe as it is kept: a snapshot whose slots are the fragments, each with one replica. It is
/// alone in its lineage, and exists as long as that snapshot does.
public final class StripeRow {
  /// While it is being made, its snapshot has this before the uuid of the original.
  public static final String UNFINISHED = "~coding";

  public final Lineage lineage;
  public final int data;
  public final int blocks;

  public StripeRow(Lineage lineage, int data, int blocks) {
    this.lineage = lineage;
    this.data = data;
    this.blocks = blocks;
  }

  boolean exists() {
    return !lineage.members.isEmpty();
  }

  public VolumeRow volume() {
    return lineage.members.firstEntry().getValue();
  }

  public List<ExtentRow> fragments() {
    return List.of(volume().slots);
  }

  public int rows() {
    return Math.ceilDiv(blocks, data);
  }

  /// The uuid of the volume that it is being made of; null once it has replaced that.
  public @Nullable String original() {
    var uuid = volume().uuid();
    return uuid.startsWith(UNFINISHED) ? uuid.substring(UNFINISHED.length()) : null;
  }

  /// The pids of its fragments follow one another from the id of its lineage on.
  public ReplicaLabel label(long pid, Geometry geometry) {
    return new ReplicaLabel(
        ReplicaLabel.key(Objects.requireNonNullElse(original(), volume().uuid())),
        ReplicaLabel.FRAGMENT,
        (int) (pid - lineage.id),
        (long) blocks * geometry.blockBytes());
  }
}
