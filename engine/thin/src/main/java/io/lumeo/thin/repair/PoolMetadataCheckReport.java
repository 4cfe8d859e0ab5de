package io.lumeo.thin.repair;

import java.util.List;

/// The result of a pool metadata check.
///
/// @param problems one line each, in the order found
/// @param needsCheck whether the pool's needs-check flag is set
/// @param staleHints the number of space map bitmaps with wrong free-entry hints; harmless, because
///   hints are rebuilt
public record PoolMetadataCheckReport(
    List<String> problems,
    boolean needsCheck,
    long metadataBlocksUsed,
    long dataBlocksUsed,
    int deviceCount,
    int staleHints) {

  public PoolMetadataCheckReport {
    problems = List.copyOf(problems);
  }

  /// Returns whether there are no problems and the needs-check flag is clear.
  public boolean isClean() {
    return problems.isEmpty() && !needsCheck;
  }
}
