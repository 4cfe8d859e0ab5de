package io.lumeo.cluster.node;

import java.lang.System.Logger.Level;
import java.util.List;

/// Puts a datanode together, and reports on it.
final class DatanodeWiring implements NodeReport {
  private static final System.Logger LOG = System.getLogger(DatanodeWiring.class.getName());

  private final List<Datanode.Disk> disks;
  private final HeartbeatWatch heartbeats;
  private final MeteredService requests;

  private DatanodeWiring(List<Datanode.Disk> disks, HeartbeatWatch heartbeats, MeteredService requests) {
    this.disks = disks;
    this.heartbeats = heartbeats;
    this.requests = requests;
  }

  static void start(Node node, Credentials credentials, NodeConfiguration.DatanodeRole role)
      throws IOException {
    var configuration = node.configuration();
    var disks = openDisks(node, role.disks());
    var loop = node.openLoop();
    var network =
        new HeartbeatWatch(loop, node.own(new TlsNetwork(loop, credentials)), configuration.timings());
    var datanode =
        new Datanode(
            loop,
            network,
            new Datanode.Settings(
                configuration.id(),
                configuration.endpoint(),
                configuration.host(),
                role.zone(),
                configuration.masters(),
                Geometry.STANDARD,
                configuration.timings()),
            disks);
    var requests = new MeteredService(loop, datanode);
    loop.execute(() -> {
      datanode.start();
      CertificateRenewal.start(loop, network, credentials, configuration.masters());
    });
    node.listen(loop, credentials, requests, new DatanodeWiring(disks, network, requests));
  }

  /// A disk that cannot be opened is left out, and the masters repair what it held.
  private static List<Datanode.Disk> openDisks(Node node, List<NodeConfiguration.Disk> wanted)
      throws IOException {
    var disks = new ArrayList<Datanode.Disk>();
    for (var disk : wanted) {
      try {
        disks.add(new Datanode.Disk(disk.name(), disk.performance(), node.own(open(disk))));
      } catch (IOException e) {
        if (disks.isEmpty() && disk.equals(wanted.getLast())) {
          throw e;
        }
        LOG.log(Level.ERROR, "the disk {0} is left out: {1}", disk.name(), e.getMessage());
      }
    }
    return List.copyOf(disks);
  }

  private static ExtentStore open(NodeConfiguration.Disk disk) throws IOException {
    FolderLock.makePrivate(disk.folder());
    long capacityBytes =
        disk.capacityBytes() > 0
            ? disk.capacityBytes()
            : Files.getFileStore(disk.folder()).getUsableSpace() / 10 * 9;
    long blockBytes = Geometry.STANDARD.blockBytes();
    return LoggedStore.open(disk.folder(), capacityBytes / blockBytes * blockBytes, Geometry.STANDARD);
  }

  @Override
  public List<String> problems() {
    return heartbeats.problems();
  }

  @Override
  public void measure(Metrics metrics) {
    heartbeats.measure(metrics);
    var usage = new TreeMap<String, Double>();
    for (var disk : disks) {
      usage.put(disk.name(), 100.0 * disk.store().usedBytes() / disk.store().capacityBytes());
    }
    metrics.gauges("disk_usage_percent", "How full each disk is.", "disk", usage);
    metrics.gauge("chunk_count", "The replicas of extents that it holds.", CHUNK_COUNT);
    metrics.traffic("read", requests.readBytes());
    metrics.traffic("write", requests.writtenBytes());
    metrics.gauge(
        "io_latency_ms", "Mean time of a read, write or flush, over a minute.", requests.ioLatency().mean());
  }
}
