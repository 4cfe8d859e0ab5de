package io.lumeo.cluster.metadata;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// The masters' metadata for an extent. Datanodes are identified by id.
///
/// @param origin the extent's copy-on-write source, or 0
/// @param generation the last committed generation; 0 if never opened
/// @param pendingGeneration a later generation that is being prepared, or 0
/// @param located the datanodes that must hold a replica (`loc`)
/// @param current the subset of `located` that is up to date
/// @param version the index of the last command that changed its generations, phase or replicas
/// @param writer the uuid of the volume that has it open or left it open, or null
/// @param replicas the target replica count: the maximum among the volumes that reference it
/// @param provisionIndex the index of the last command that made it thin or thick, or 0
public record ExtentMetadata(
    long pid,
    long origin,
    boolean thin,
    boolean pinned,
    boolean written,
    long generation,
    long pendingGeneration,
    Phase phase,
    List<String> located,
    List<String> current,
    long version,
    @Nullable String writer,
    int replicas,
    long provisionIndex) {
  /// The write state of an extent.
  public enum Phase {
    /// All current replicas are equal and durable.
    CLOSED,
    /// The lease holder of its volume may write to it.
    OPEN,
    /// Its writer lost the lease while it was open: current replicas may differ in unflushed
    /// changes.
    RECOVERING,
    /// Like [#RECOVERING], but no replica is available, not even to its last writer. The extent
    /// cannot be read or written until a replica returns, but its volume can be leased.
    LOST;

    public boolean needsRecovery() {
      return this == RECOVERING || this == LOST;
    }
  }
}
