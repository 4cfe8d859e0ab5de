package io.lumeo.cluster.driver;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.gateway.Gateway;
import io.lumeo.cluster.gateway.ReplicatedVolume;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.network.SerialEventLoop;
import io.lumeo.cluster.network.TlsRpcTransport;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import java.io.Closeable;
import java.io.IOException;
import java.util.UUID;

/// An in-process gateway that uses administrator credentials. It connects directly to the
/// datanodes, so copying needs no running gateway, and it acquires leases like any other, so there
/// is still a single writer.
///
/// It accepts no connections. If the masters need to close one of its extents, they revoke its
/// lease; the operation fails and can be retried.
final class EmbeddedGateway implements Closeable {
  private static final System.Logger LOG = System.getLogger(EmbeddedGateway.class.getName());

  private final SerialEventLoop loop =
      new SerialEventLoop(
          "private-gateway",
          bug -> LOG.log(System.Logger.Level.ERROR, "the embedded gateway failed", bug));
  private final TlsRpcTransport network;
  private final Gateway gateway;
  private final ExtentGeometry geometry;

  private EmbeddedGateway(ClusterAdminClient admin, ClusterStatus status) {
    // Unique, as several commands may use the same credentials at once.
    var node = "admin-" + UUID.randomUUID().toString().substring(0, 8);
    geometry = status.geometry();
    network = new TlsRpcTransport(loop, admin.credentials());
    gateway =
        new Gateway(
            loop,
            network,
            new Gateway.Settings(node, "", "", "", admin.masters(), geometry, status.timings()));
    gateway.start();
  }

  static EmbeddedGateway start(MasterConnection masters) throws StorageException {
    return masters.withClient(
        "query the cluster's masters",
        admin -> new EmbeddedGateway(admin, admin.call(new ClusterAdminRequest.GetStatus(false))));
  }

  ExtentGeometry geometry() {
    return geometry;
  }

  /// The caller must close the volume, which releases its lease, before closing the gateway.
  ReplicatedVolume open(String uuid) throws IOException {
    return gateway.attach(uuid);
  }

  @Override
  public void close() {
    loop.close();
    network.close();
  }
}
