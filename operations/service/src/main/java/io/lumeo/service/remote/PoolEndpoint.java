package io.lumeo.service.remote;

import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanOutcome;
import java.io.IOException;
import java.nio.file.Path;

/// The pool behind a [PoolRequestServer], as far as its client may use it. Thread-safe.
public interface PoolEndpoint {
  /// Admits a client to a directory.
  @FunctionalInterface
  interface Opener {
    /// Returns the endpoint, also if the directory has no pool yet.
    ///
    /// @throws IOException if the client may not use it
    PoolEndpoint open(Path directory) throws IOException;
  }

  /// Whether the directory has a pool.
  boolean exists();

  /// Creates the pool.
  void create() throws IOException;

  /// Returns the system, for reading and for the data of copies.
  StorageSystem system() throws IOException;

  /// Plans a change under the pool's own limits.
  Plan plan(Change change) throws IOException;

  /// Applies a result of [#plan], and records it in the pool's audit log.
  ///
  /// @param reason as the client gives it
  PlanOutcome apply(Plan plan, String reason) throws IOException;
}
