package io.lumeo.cluster.driver;

import io.lumeo.cluster.gateway.Gateway;
import io.lumeo.cluster.gateway.ReplicatedVolume;
import io.lumeo.cluster.network.AdminClient;
import io.lumeo.cluster.network.SerialLoop;
import io.lumeo.cluster.network.TlsNetwork;
import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.storage.StorageFailure;
import java.io.Closeable;
import java.io.IOException;
import java.util.UUID;

/// A gateway inside this process, with the administrator's credentials. It talks to the datanodes
/// directly, so a copy needs no gateway that runs and no access to its NBD port; and it takes the
/// lease like any other, so there is still one writer.
///
/// It does not listen. If the masters need one of its extents closed, they end its lease, and the
/// work fails and can be repeated.
final class PrivateGateway implements Closeable {
  private static final System.Logger LOG = System.getLogger(PrivateGateway.class.getName());

  private final SerialLoop loop =
      new SerialLoop(
          "private-gateway",
          bug -> LOG.log(System.Logger.Level.ERROR, "a gateway of this process has failed", bug));
  private final TlsNetwork network;
  private final Gateway gateway;
  private final Geometry geometry;

  private PrivateGateway(AdminClient admin, ClusterStatus status) {
    // Unique, as several commands may use the same credentials at once.
    var node = "admin-" + UUID.randomUUID().toString().substring(0, 8);
    geometry = status.geometry();
    network = new TlsNetwork(loop, admin.credentials());
    gateway =
        new Gateway(
            loop,
            network,
            new Gateway.Settings(node, "", "", "", admin.masters(), geometry, status.timings()));
    gateway.start();
  }

  static PrivateGateway start(Masters masters) throws StorageFailure {
    return masters.with(
        "ask the cluster's masters",
        admin -> new PrivateGateway(admin, admin.call(new AdminRequest.Status(false))));
  }

  Geometry geometry() {
    return geometry;
  }

  /// The caller closes it before this, which gives its lease back.
  ReplicatedVolume open(String uuid) throws IOException {
    return gateway.attach(uuid);
  }

  @Override
  public void close() {
    loop.close();
    network.close();
  }
}
