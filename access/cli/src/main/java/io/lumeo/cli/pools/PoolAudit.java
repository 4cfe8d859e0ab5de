package io.lumeo.cli.pools;

import io.lumeo.cli.PoolLocation;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// Audits offline work on a pool's files: a repair, a restore, a check that clears the needs-check
/// mark.
@FunctionalInterface
public interface PoolAudit {
  /// Records that a change is about to be made to the pool in `directory`.
  ///
  /// @param verb as the server's record calls it: `pool.repair`
  /// @throws IOException if it cannot be recorded; the change must not be made then
  Pending begin(Path directory, String verb) throws IOException;

  /// Takes the outcome of one change, exactly once.
  @FunctionalInterface
  interface Pending {
    /// Returns whether it could be recorded or not: what was done is done.
    ///
    /// @param failure why it was not done, or not all of it; null when it was
    void end(@Nullable Record report, @Nullable String failure);
  }

  /// Does `work`, whose report goes into the record of the pool, if that has one.
  default <T extends Record> T run(PoolLocation location, String verb, PoolLocation.Work<T> work)
      throws IOException {
    var home = location.home();
    if (home.isEmpty()) {
      return work.run();
    }
    var pending = begin(home.get(), verb);
    T report;
    try {
      report = work.run();
    } catch (IOException | RuntimeException e) {
      pending.end(null, String.valueOf(e.getMessage()));
      throw e;
    }
    pending.end(report, null);
    return report;
  }
}
