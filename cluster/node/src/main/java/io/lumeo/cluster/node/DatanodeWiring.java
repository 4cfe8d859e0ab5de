package io.lumeo.cluster.node;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.api.DatanodeRoutes;
import io.lumeo.cluster.datanode.Datanode;
import io.lumeo.cluster.datanode.Datanode.Counters;
import io.lumeo.cluster.network.CertificateUpkeep;
import io.lumeo.cluster.network.Credentials;
import io.lumeo.cluster.network.TlsNetwork;
import io.lumeo.cluster.protocol.DatanodeStatus;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.store.CachedStore;
import io.lumeo.cluster.store.ExtentStore;
import io.lumeo.cluster.store.LoggedStore;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/// Puts a datanode together, and reports on it.
final class DatanodeWiring implements NodeReport {
  private static final System.Logger LOG = System.getLogger(DatanodeWiring.class.getName());

  private static final long LEAST_CAPACITY_BYTES = 64 << 20;

  private final Datanode datanode;
  private final HeartbeatWatch heartbeats;
  private final List<Datanode.Disk> disks;
  private final boolean asyncWal;
  private final SlidingMinute<Counters> recent;

  private DatanodeWiring(
      EventLoop loop,
      Datanode datanode,
      HeartbeatWatch heartbeats,
      List<Datanode.Disk> disks,
      boolean asyncWal) {
    this.disks = disks;
    this.asyncWal = asyncWal;
    this.datanode = datanode;
    this.heartbeats = heartbeats;
    recent = new SlidingMinute<>(loop, datanode::counters);
    loop.execute(recent::start);
  }

  static void start(Node node, Credentials credentials, NodeConfiguration.DatanodeRole role)
      throws IOException {
    var configuration = node.configuration();
    var opened = openDisks(node, role.disks(), role.readCacheBytes() / role.disks().size());
    var disks = opened.working();
    var loop = node.openLoop();
    var network =
        new HeartbeatWatch(
            loop, node.own(new TlsNetwork(loop, credentials)), configuration.timings());
    var vitals = new VitalsReporter(loop, network, configuration.id(), role.asyncWal());
    var datanode =
        new Datanode(
            loop,
            vitals,
            new Datanode.Settings(
                configuration.id(),
                configuration.endpoint(),
                configuration.host(),
                role.zone(),
                configuration.masters(),
                Geometry.STANDARD,
                configuration.timings(),
                role.maxConcurrentWrites(),
                role.readThreads()),
            disks,
            opened.failed());
    loop.execute(() -> {
      disks.forEach(disk -> vitals.watch(disk.name(), () -> datanode.times(disk.name())));
      datanode.start();
      CertificateUpkeep.start(loop, network, credentials, configuration.masters());
    });
    node.listen(
        loop,
        credentials,
        datanode,
        new DatanodeWiring(loop, datanode, network, disks, role.asyncWal()),
        new DatanodeRoutes(loop, datanode, datanode::checkpoint).routes());
    node.atStop(datanode::stop);
  }

  private record Opened(List<Datanode.Disk> working, List<DatanodeStatus.Disk> failed) {}

  /// A disk that cannot be opened counts as failed, and the masters repair what it held.
  private static Opened openDisks(Node node, List<NodeConfiguration.Disk> wanted, long cacheBytes)
      throws IOException {
    var disks = new ArrayList<Datanode.Disk>();
    var failed = new ArrayList<DatanodeStatus.Disk>();
    for (var disk : wanted) {
      try {
        var store = node.own(open(node.configuration(), disk));
        if (cacheBytes >= CachedStore.MIN_BYTES) {
          store = node.own(new CachedStore(store, Geometry.STANDARD, cacheBytes));
        }
        disks.add(new Datanode.Disk(disk.name(), disk.performance(), store));
      } catch (IOException e) {
        if (disks.isEmpty() && disk.equals(wanted.getLast())) {
          throw e;
        }
        LOG.log(Level.ERROR, "the disk {0} is left out: {1}", disk.name(), e.getMessage());
        var why = "it cannot be opened: " + e.getMessage();
        failed.add(
            new DatanodeStatus.Disk(disk.name(), disk.performance(), disk.capacityBytes(), 0, why));
      }
    }
    return new Opened(List.copyOf(disks), failed);
  }

  /// The mount point of a disk that is not mounted is an empty folder, which must not be filled: so
  /// the data folder remembers the disks elsewhere.
  static ExtentStore open(NodeConfiguration node, NodeConfiguration.Disk disk) throws IOException {
    var note = node.dataFolder().resolve(disk.name() + ".in-use");
    if (Files.exists(note) && !LoggedStore.exists(disk.folder())) {
      throw new StorageException.NotFound(
          "%s is empty, and was not before; mount it, or delete %s if it is a new disk"
              .formatted(disk.folder(), note));
    }
    FolderLock.makePrivate(disk.folder());
    var store = LoggedStore.openOrSetAside(disk.folder(), capacityBytes(disk), Geometry.STANDARD);
    try {
      if (!disk.folder().startsWith(node.dataFolder()) && Files.notExists(note)) {
        ClusterFolder.write(note, disk.folder() + "\n");
      }
      return store;
    } catch (IOException e) {
      try (store) {
        throw e;
      }
    }
  }

  private static long capacityBytes(NodeConfiguration.Disk disk) throws IOException {
    long bytes =
        disk.capacityBytes() > 0
            ? disk.capacityBytes()
            : Files.getFileStore(disk.folder()).getUsableSpace() / 10 * 9;
    return Math.max(LEAST_CAPACITY_BYTES, bytes - bytes % Geometry.STANDARD.blockBytes());
  }

  @Override
  public List<String> problems() {
    var problems = new ArrayList<>(heartbeats.problems());
    if (datanode.status().disks().stream().allMatch(disk -> disk.failure() != null)) {
      problems.add("it has no disk that works");
    }
    return problems;
  }

  @Override
  public void measure(Metrics metrics) {
    heartbeats.measure(metrics);
    var usage = new TreeMap<String, Double>();
    var failed = new TreeMap<String, Double>();
    for (var disk : datanode.status().disks()) {
      usage.put(disk.name(), 100.0 * disk.usedBytes() / Math.max(1, disk.capacityBytes()));
      failed.put(disk.name(), disk.failure() == null ? 0.0 : 1.0);
    }
    metrics.gauges("disk_usage_percent", "How full a disk is.", "disk", usage);
    metrics.gauges("disk_failed", "1 for a disk that was taken out.", "disk", failed);
    var ticks = new TreeMap<String, Double>();
    disks.forEach(disk -> ticks.put(disk.name(), (double) disk.store().snapshotTicksLeft()));
    metrics.gauges(
        "disk_snapshot_ticks_left",
        "How many more extents a disk can copy on write.",
        "disk",
        ticks);
    metrics.gauge(
        "wal_async", "1 if a client's flush need not wait for its disks.", asyncWal ? 1 : 0);
    measureCaches(metrics);
    var total = datanode.counters();
    metrics.gauge("chunk_count", "The replicas of extents that it holds.", total.replicas());
    metrics.gauge(
        "damaged_chunks", "Replicas with a checksum that does not match.", total.damagedReplicas());
    metrics.counter("read_bytes_total", "Bytes read for gateways.", total.readBytes());
    metrics.counter("write_bytes_total", "Bytes written for gateways.", total.writtenBytes());
    metrics.counter(
        "repair_bytes_total", "Bytes copied here from other datanodes.", total.syncedBytes());
    metrics.gauge(
        "read_throughput_mbps",
        "Megabytes read a second, over a minute.",
        recent.perSecond(Counters::readBytes) / 1e6);
    metrics.gauge(
        "write_throughput_mbps",
        "Megabytes written a second, over a minute.",
        recent.perSecond(Counters::writtenBytes) / 1e6);
    metrics.gauge(
        "io_latency_ms",
        "The mean time of a read, write or flush, over a minute.",
        recent.ratio(Counters::requestNanos, Counters::requests) / 1e6);
  }

  private void measureCaches(Metrics metrics) {
    long hits = 0;
    long misses = 0;
    for (var disk : disks) {
      if (disk.store() instanceof CachedStore cached) {
        hits += cached.counts().hits();
        misses += cached.counts().misses();
      }
    }
    metrics.counter("read_cache_hits_total", "Small reads that the read cache answered.", hits);
    metrics.counter("read_cache_misses_total", "Small reads that it did not.", misses);
  }
}
