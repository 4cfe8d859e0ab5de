package io.lumeo.nbd;

import java.io.IOException;
import java.net.SocketAddress;
import java.util.List;
import java.util.Optional;

/// Finds the writable attachments on a server's own host. An idle one does not reconnect after a
/// restart, so the server cannot know it. Loaded with [java.util.ServiceLoader].
@FunctionalInterface
public interface NbdLocalWriterLookup {
  /// Describes the attachment of a volume through one of these addresses: `'db' is mounted at
  /// /srv/db`.
  ///
  /// @throws IOException if the attachments cannot be read
  Optional<String> describeWriter(String uuid, List<SocketAddress> server) throws IOException;
}
