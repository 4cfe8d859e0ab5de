package io.lumeo.pools;

import java.util.List;

/// Formats a pool plan step as a command line. The CLI module provides this service.
/// Implementations must be thread-safe.
public interface PoolCommandFormatter {
  /// The argument vector of the equivalent command; empty if there is none.
  ///
  /// @param options the options that select the pool
  List<String> format(PoolAction action, List<String> options);
}
