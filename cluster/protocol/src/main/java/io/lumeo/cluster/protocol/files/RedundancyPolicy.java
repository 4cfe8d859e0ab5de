package io.lumeo.cluster.protocol.files;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.lumeo.cluster.protocol.ReplicaCounts;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// The replication and erasure coding settings for file data. Only files with equal settings share
/// a segment.
///
/// @param replicas 1 to 3
/// @param erasureCoding the erasure coding that later replaces the replicas, or null
/// @param minReplicas the replicas that a write needs; null for the default, which is all that
///   protocol 1.1 can store
public record RedundancyPolicy(
    int replicas,
    @Nullable ErasureCoding erasureCoding,
    @JsonInclude(NON_NULL) @Nullable Integer minReplicas) {
  public static final RedundancyPolicy DEFAULT =
      new RedundancyPolicy(ReplicaCounts.DEFAULT.replicas(), null);

  /// Stores the default minimum as null, so that equivalent policies are equal.
  public RedundancyPolicy {
    if (minReplicas != null && minReplicas == ReplicaCounts.of(replicas).minReplicas()) {
      minReplicas = null;
    }
  }

  /// Creates a policy with the default minimum.
  public RedundancyPolicy(int replicas, @Nullable ErasureCoding erasureCoding) {
    this(replicas, erasureCoding, null);
  }

  public ReplicaCounts counts() {
    return ReplicaCounts.of(replicas).with(null, minReplicas);
  }

  public RedundancyPolicy withCounts(ReplicaCounts counts) {
    return new RedundancyPolicy(counts.replicas(), erasureCoding, counts.minReplicas());
  }

  /// Erasure coding into `data` + `parity` fragments.
  ///
  /// @param after how long a sealed segment stays replicated
  /// @param minFileBytes smaller files stay replicated
  public record ErasureCoding(int data, int parity, Duration after, long minFileBytes) {}

  /// Returns the effective policy for a file of the given size.
  public RedundancyPolicy forFileSize(long fileBytes) {
    return erasureCoding == null || fileBytes >= erasureCoding.minFileBytes()
        ? this
        : new RedundancyPolicy(replicas, null, minReplicas);
  }
}
