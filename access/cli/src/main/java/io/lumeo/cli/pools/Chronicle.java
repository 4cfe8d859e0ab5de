package io.lumeo.cli.pools;

import io.lumeo.rest.Difference;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Audits offline work on a pool's files: a repair, a restore, a check that clears the needs-check
/// mark.
@FunctionalInterface
public interface Chronicle {
  /// Something that was done, or failed.
  ///
  /// @param verb as the server's record calls it: `pool.repair`
  /// @param object the same: `pools/pool`
  /// @param uuid of what it was done to, or empty
  /// @param failure why it was not done, or not all of it; null when it was
  record Doing(
      String verb,
      String object,
      String uuid,
      Difference difference,
      Duration took,
      @Nullable String failure) {}

  /// Writes down that a change is about to be made to the pool in `directory`.
  ///
  /// @param targets the paths of what is changed or made, and the uuid if there is one
  /// @throws IOException if it cannot be written down; the change must not be made then
  Ending begin(Path directory, String verb, List<String> targets) throws IOException;

  /// Takes the outcome of one change, exactly once.
  @FunctionalInterface
  interface Ending {
    /// Returns whether it could be written or not: what was done is done.
    void saw(List<Doing> doings);
  }
}
