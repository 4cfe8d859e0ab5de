package io.lumeo.service.mount;

import io.lumeo.block.ExtentState;
import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.service.client.RunningServer;
import io.lumeo.service.local.PoolDirectories;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/// A directory in which a cluster's gateway has its socket: the gateway's own, or the cluster's.
/// What mounting must know of a volume is asked over NBD, so it takes no credentials.
record GatewayDirectory(Path directory) {
  /// What a volume is like.
  ///
  /// @param written whether it holds anything
  record Export(boolean readOnly, boolean written) {}

  /// Empty for the directory of a pool.
  static Optional<GatewayDirectory> at(Path directory) {
    boolean isOfNode =
        Files.isDirectory(directory.resolve("certificates"))
            && !PoolDirectories.holdsPool(directory);
    return isOfNode || PoolDirectories.holdsCluster(directory)
        ? Optional.of(new GatewayDirectory(directory))
        : Optional.empty();
  }

  /// Whether the caller can ask the masters from here. Another user's credentials are not used.
  boolean hasCredentials() throws IOException {
    try (var trusted = TrustedDirectory.open(directory)) {
      return PoolDirectories.holdsCluster(directory) && trusted.foreignOwner().isEmpty();
    }
  }

  Path socket() throws StorageException {
    var socket = directory.resolve(RunningServer.SOCKET).toAbsolutePath().normalize();
    if (!Files.exists(socket)) {
      throw new StorageException.Failed(
          "no gateway listens on %s; start one, and name its 'data_dir' as the SYSTEM of the address, or with --dir"
              .formatted(socket));
    }
    return socket;
  }

  /// Asks the gateway.
  ///
  /// @throws StorageException.Denied if the socket leads to another user's server than the
  ///   directory's
  Export inspect(String volume) throws IOException {
    try (var client = NbdClient.connect(UnixDomainSocketAddress.of(socket()), volume);
        var trusted = TrustedDirectory.open(directory)) {
      if (trusted.foreignOwner().isPresent()
          && !client.serverUser().equals(Optional.of(trusted.owner()))) {
        throw new StorageException.Denied(
            "%s leads to the volumes of another user than the owner of its directory"
                .formatted(socket()));
      }
      var written = new AtomicBoolean();
      client.extents(
          0,
          client.sizeBytes(),
          (_, _, state) -> {
            written.set(state != ExtentState.HOLE && state != ExtentState.ZERO);
            return !written.get();
          });
      return new Export(client.isReadOnly(), written.get());
    }
  }
}
