package io.lumeo.cluster.protocol;

import org.jspecify.annotations.Nullable;

/// The number of replicas that data should have, and the number that a write needs.
public record ReplicaCounts(int replicas, int minReplicas) {
  public static final int MAX_REPLICAS = 3;
  public static final ReplicaCounts DEFAULT = of(MAX_REPLICAS);

  /// Returns the counts with the default minimum, which is Ceph's `min_size`: two of three, and one
  /// of two.
  public static ReplicaCounts of(int replicas) {
    return new ReplicaCounts(replicas, replicas - replicas / 2);
  }

  /// Returns the counts after a change, in which null leaves a value unset. A new replica count
  /// resets the minimum to its default.
  public ReplicaCounts with(@Nullable Integer newReplicas, @Nullable Integer newMinReplicas) {
    var base = newReplicas == null || newReplicas == replicas ? this : of(newReplicas);
    return newMinReplicas == null ? base : new ReplicaCounts(base.replicas, newMinReplicas);
  }

  public int defaultMinReplicas() {
    return of(replicas).minReplicas;
  }

  /// Whether writes continue with fewer replicas than they would by default.
  public boolean isBelowDefault() {
    return minReplicas < defaultMinReplicas();
  }

  /// Checks the ranges of both counts.
  ///
  /// @param subject their owner, for the message
  /// @throws ClusterException `INVALID` if a count is out of range
  public void validate(String subject) throws ClusterException {
    if (replicas > MAX_REPLICAS || minReplicas < 1 || minReplicas > replicas) {
      throw new ClusterException(
          ClusterException.Code.INVALID,
          ("%s cannot have %d replicas with a minimum of %d required for writes; use"
                  + " 1 to %d replicas and a minimum between 1 and the replica count")
              .formatted(subject, replicas, minReplicas, MAX_REPLICAS));
    }
  }
}
