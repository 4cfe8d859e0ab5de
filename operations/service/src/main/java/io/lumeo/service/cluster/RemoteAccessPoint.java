package io.lumeo.service.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.agent.ManagedHost;
import io.lumeo.block.StorageException;
import io.lumeo.certificates.NbdClientCertificate;
import io.lumeo.certificates.NbdServerDirectory;
import io.lumeo.certificates.NbdServerNames;
import io.lumeo.cluster.driver.ClusterAdmin;
import io.lumeo.cluster.protocol.status.NbdTlsListener;
import io.lumeo.service.client.RunningServerInfo;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// The NBD ports and the certificate authority of a cluster, or of a pool, which uses the same CA
/// code.
///
/// @param addresses the `host:port` of each running server
/// @param authorityUuid empty if a pool has no CA yet
/// @param usesExternalCa whether the servers have certificates from the administrator's CA
/// @param howToListen the instruction for a system without addresses
public record RemoteAccessPoint(
    List<String> addresses,
    Optional<String> authorityUuid,
    boolean usesExternalCa,
    NbdClientCertificate.Issuer issuer,
    String howToListen) {
  /// Returns the access point of a cluster or pool; empty for a system whose volumes Lumeo does not
  /// serve.
  ///
  /// @throws StorageException if no master responds
  public static Optional<RemoteAccessPoint> find(ManagedHost host) throws IOException {
    var cluster = host.system().extension(ClusterAdmin.class);
    if (cluster.isPresent()) {
      return Optional.of(ofCluster(cluster.get()));
    }
    var directory = host.settings().location().selectingDirectory();
    return directory.isPresent() ? Optional.of(ofPool(directory.get())) : Optional.empty();
  }

  /// Like [#find], for a system that must have one.
  ///
  /// @throws StorageException if it has none, or no master responds
  public static RemoteAccessPoint of(ManagedHost host) throws IOException {
    return find(host)
        .orElseThrow(() ->
            new StorageException.Unsupported(
                "%s cannot grant volumes to clients, because Lumeo does not serve them; use the system's own remote access"
                    .formatted(host.name())));
  }

  /// The URI of a volume at each address.
  public List<String> uris(String volume) {
    return addresses.stream()
        .map(address -> "nbds://%s/%s".formatted(address, URLEncoder.encode(volume, UTF_8)))
        .toList();
  }

  /// Whether another machine can connect.
  public boolean isReachable() {
    return !addresses.stream().allMatch(RemoteAccessPoint::isLoopback);
  }

  private static boolean isLoopback(String address) {
    return address.matches("(127\\.[\\d.]+|localhost|\\[[0:]+1]):\\d+");
  }

  private static RemoteAccessPoint ofCluster(ClusterAdmin cluster) throws StorageException {
    var listeners = cluster.nbdListeners();
    return new RemoteAccessPoint(
        listeners.stream()
            .map(NbdTlsListener::address)
            .sorted(Comparator.comparing(RemoteAccessPoint::isLoopback))
            .distinct()
            .toList(),
        Optional.of(cluster.authorityUuid()),
        listeners.stream().anyMatch(it -> it.externalExpiry() != null),
        cluster::issue,
        "set 'nbd_address: 0.0.0.0:10809' on a gateway");
  }

  private static RemoteAccessPoint ofPool(Path pool) throws IOException {
    var directory = NbdServerDirectory.in(pool);
    var server = RunningServerInfo.find(pool);
    var address =
        server
            .map(RunningServerInfo::nbdHost)
            .flatMap(host ->
                server
                    .map(RunningServerInfo::nbdPort)
                    .map(port -> NbdServerNames.advertised(host, port)));
    return new RemoteAccessPoint(
        address.stream().toList(),
        directory.authorityUuid(),
        directory.usesExternalCa(),
        directory::issueClientCertificate,
        "start the server with --nbd 0.0.0.0:10809, or set 'server.pool.nbd'");
  }
}
