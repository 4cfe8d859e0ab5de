package io.lumeo.thin.repair;

import java.util.List;

/// What a check of a pool's metadata found.
///
/// @param problems one line each, in the order they were found
/// @param needsCheck whether the pool is marked as needing a check
/// @param staleHints for how many bitmaps of the space maps the index is wrong about the free
///   entries; no problem, since hints are rebuilt
public record CheckReport(
    List<String> problems,
    boolean needsCheck,
    long metadataBlocksUsed,
    long dataBlocksUsed,
    int deviceCount,
    int staleHints) {

  public CheckReport {
    problems = List.copyOf(problems);
  }

  /// Whether the pool can be used as it is: it has no problem, and is not marked.
  public boolean isSound() {
    return problems.isEmpty() && !needsCheck;
  }
}
