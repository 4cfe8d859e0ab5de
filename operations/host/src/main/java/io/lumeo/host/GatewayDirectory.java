package io.lumeo.host;

import io.lumeo.block.ExtentState;
import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.nbd.client.NbdClient;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/// A gateway or cluster directory that contains a gateway's socket. Volume properties are queried
/// over NBD, so mounting needs no credentials.
public record GatewayDirectory(Path directory) {
  /// The state of an exported volume.
  ///
  /// @param written whether it contains any data
  public record ExportState(boolean readOnly, boolean written) {
    static ExportState of(NbdClient client) throws IOException {
      var written = new AtomicBoolean();
      client.extents(
          0,
          client.sizeBytes(),
          (_, _, state) -> {
            written.set(state != ExtentState.HOLE && state != ExtentState.ZERO);
            return !written.get();
          });
      return new ExportState(client.isReadOnly(), written.get());
    }
  }

  /// Recognizes the directory of a cluster or a node; empty for any other, such as a pool's.
  public static Optional<GatewayDirectory> at(Path directory) {
    boolean isOfNode =
        Files.isDirectory(directory.resolve("certificates"))
            && !StorageDirectories.containsPool(directory);
    return isOfNode || StorageDirectories.containsCluster(directory)
        ? Optional.of(new GatewayDirectory(directory))
        : Optional.empty();
  }

  /// Whether the directory has the caller's credentials for the masters. Another user's are not
  /// used.
  public boolean hasCredentials() throws IOException {
    try (var trusted = TrustedDirectory.open(directory)) {
      return StorageDirectories.containsCluster(directory) && trusted.foreignOwner().isEmpty();
    }
  }

  /// The gateway's NBD socket.
  ///
  /// @throws StorageException if no gateway is listening
  public Path socket() throws StorageException {
    var socket = directory.resolve(StorageDirectories.NBD_SOCKET).toAbsolutePath().normalize();
    if (!Files.exists(socket)) {
      throw new StorageException.Unavailable(
          ("no gateway is listening on %s; start one and specify its 'data_dir' with --dir"
                  + " or as the SYSTEM of the address")
              .formatted(socket));
    }
    return socket;
  }

  /// Queries the gateway.
  ///
  /// @throws StorageException.Denied if the socket is not served by the directory's owner
  public ExportState inspect(String volume) throws IOException {
    try (var client = NbdClient.connect(UnixDomainSocketAddress.of(socket()), volume);
        var trusted = TrustedDirectory.open(directory)) {
      if (trusted.foreignOwner().isPresent()
          && !client.serverUser().equals(Optional.of(trusted.owner()))) {
        throw new StorageException.Denied(
            "socket %s is served by a user who does not own the gateway directory"
                .formatted(socket()));
      }
      return ExportState.of(client);
    }
  }
}
