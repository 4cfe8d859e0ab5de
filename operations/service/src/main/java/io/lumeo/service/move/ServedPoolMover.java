package io.lumeo.service.move;

import io.lumeo.common.ProgressMonitor;
import java.io.IOException;

/// Moves the pool of this server.
@FunctionalInterface
public interface ServedPoolMover {
  /// Moves the served pool, and returns when its blocks are copied. The server then restarts its
  /// API and its agent, in the new directory if the move commits. NBD clients stay connected.
  ///
  /// @throws IOException if the copy fails or is canceled, or another move is running
  PoolDirectoryMove.CopiedPool move(
      PoolDirectoryMove.PoolMoveRequest request, ProgressMonitor progress) throws IOException;
}
