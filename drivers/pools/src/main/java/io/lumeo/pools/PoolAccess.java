package io.lumeo.pools;

import java.io.IOException;
import java.time.Duration;
import java.util.List;

/// Opens a pool in this process each time it is wanted. Nothing is kept open in between, so that
/// other processes get their turn.
public interface PoolAccess {
  /// The pool, opened now or lent by the server in this process. The caller closes it.
  ///
  /// @throws io.lumeo.block.StorageException.Busy if another process has it open and does not serve
  ///   it
  OpenPool connect() throws IOException;

  /// How the command line names the pool, as options of any of its commands: `--dir /srv/pool`.
  List<String> options();

  /// How long a plan waits for the clients of a volume to be gone.
  default Duration clientGrace() {
    return Duration.ZERO;
  }
}
