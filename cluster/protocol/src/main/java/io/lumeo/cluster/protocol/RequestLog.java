package io.lumeo.cluster.protocol;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/// A node's audit and access log. Thread-safe.
@FunctionalInterface
public interface RequestLog {
  /// The log that an entry is written to.
  enum Kind {
    /// Changes to the cluster and its volumes, rules, keys and buckets.
    AUDIT,
    /// Operations on files and objects.
    ACCESS
  }

  /// A completed request. Contains no secrets.
  ///
  /// @param who the kind and name of the verified certificate or key; null for an unauthenticated
  ///   client
  /// @param via `s3`, `rest`, or `rpc` for the cluster protocol
  /// @param result the HTTP status; for `rpc`, `done` or the error code
  /// @param details values that `JsonRecordMapper` can map
  record Entry(
      Kind kind,
      @Nullable String who,
      String via,
      String action,
      String target,
      String result,
      Map<String, ?> details) {}

  /// Logs an entry. Never fails or blocks: a full disk must not prevent an operator from freeing
  /// space.
  void add(Entry entry);
}
