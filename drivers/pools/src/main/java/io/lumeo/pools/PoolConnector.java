package io.lumeo.pools;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Opens a pool on demand. The pool is closed between uses, so that other processes can open it.
public interface PoolConnector {
  /// Opens the pool, or borrows it from the server in this process. The caller closes it.
  ///
  /// @throws io.lumeo.block.StorageException.Busy if another process has it open without serving it
  PoolHandle connect() throws IOException;

  /// Returns the command-line options that select the pool: `--dir /srv/pool`.
  List<String> options();

  /// Returns the pool's directory; empty if it has only files.
  default Optional<Path> directory() {
    return Optional.empty();
  }

  /// Returns whether an open pool is to be closed when a server [asks][PoolHandoverRequest] for it.
  default boolean yieldsToServer() {
    return false;
  }

  /// How long planning waits for a volume's clients to disconnect.
  default Duration clientGrace() {
    return Duration.ZERO;
  }
}
