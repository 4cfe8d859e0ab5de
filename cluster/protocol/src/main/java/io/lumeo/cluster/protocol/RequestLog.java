package io.lumeo.cluster.protocol;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Where a node notes who has asked what of it. Thread-safe.
@FunctionalInterface
public interface RequestLog {
  /// Which of a node's two logs takes an entry.
  enum Kind {
    /// Changes of the cluster, its volumes, rules, keys and buckets.
    AUDIT,
    /// What is done with files and objects.
    ACCESS
  }

  /// A request that has been answered. It holds no secret.
  ///
  /// @param who the kind and name of the certificate or key that was proved; null for a stranger
  /// @param via `s3`, `rest`, or `rpc` for the cluster's own protocol
  /// @param result the status of HTTP; for `rpc`, `done` or the code of the failure
  /// @param details values that `Records` can map
  record Entry(
      Kind kind,
      @Nullable String who,
      String via,
      String action,
      String target,
      String result,
      Map<String, ?> details) {}

  /// Notes one. It never fails or waits: a full disk must not keep an operator from making room.
  void add(Entry entry);
}
