package io.lumeo.pools;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// The status of an NBD export.
///
/// @param uri the Unix socket URI, or null
/// @param tcpUri the TCP URI, or null
/// @param connectionCount the number of open connections
/// @param clients the client addresses, one per connection
/// @param io the cumulative I/O counters
public record NbdExportView(
    String name,
    @Nullable String uri,
    @Nullable String tcpUri,
    long sizeBytes,
    boolean readOnly,
    int connectionCount,
    List<String> clients,
    IoCountersView io) {

  /// The URI to connect to, over the Unix socket if there is one; null if there is none.
  @Nullable String address() {
    return uri == null ? tcpUri : uri;
  }

  /// Whether clients use the export or have used it.
  public boolean hasBeenUsed() {
    return connectionCount > 0 || !io.equals(IoCountersView.NONE);
  }
}
