package io.lumeo.cluster.metadata;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// What the masters know of an extent. Datanodes are named by id.
///
/// @param origin the extent that it was copied from on write, or 0
/// @param generation the last committed one; 0 if it was never opened
/// @param pending a later generation that is being prepared, or 0
/// @param located the datanodes that must hold a replica (`loc`)
/// @param current those of them that are up to date
/// @param version the last decision that changed its generation, pending generation, phase or
///   replicas
/// @param writer the uuid of the volume that has it open or left it open, or null
/// @param replicas how many it should have: the most that a volume that refers to it wants
/// @param provisioned the decision that last made it thin or thick, or 0
public record Extent(
    long pid,
    long origin,
    boolean thin,
    boolean pinned,
    boolean written,
    long generation,
    long pending,
    Phase phase,
    List<String> located,
    List<String> current,
    long version,
    @Nullable String writer,
    int replicas,
    long provisioned) {
  /// Whether its content may change.
  public enum Phase {
    /// All current replicas are equal and durable.
    CLOSED,
    /// The holder of its writer's lease may write it.
    OPEN,
    /// Its writer lost the lease while it was open: current replicas may differ in unflushed
    /// changes.
    RECOVERING,
    /// As [#RECOVERING], but no replica is to be had, and its last writer can reach none either. It
    /// is neither read nor written until one is back, and does not keep its volume from a lease.
    LOST;

    public boolean needsRecovery() {
      return this == RECOVERING || this == LOST;
    }
  }
}
