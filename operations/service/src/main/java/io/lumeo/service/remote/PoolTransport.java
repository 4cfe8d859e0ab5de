package io.lumeo.service.remote;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Optional;

/// The two streams to a [PoolRequestServer].
public interface PoolTransport {
  /// Starts a server and connects to it.
  @FunctionalInterface
  interface Opener {
    /// Returns without waiting for the server.
    PoolTransport open() throws IOException;
  }

  InputStream input();

  OutputStream output();

  /// Ends the connection, which unblocks its readers and writers. Thread-safe and idempotent.
  ///
  /// @return why it had ended already, if that is known
  Optional<String> close();
}
