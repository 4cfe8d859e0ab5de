package io.lumeo.cluster.node;

import io.lumeo.block.stats.IoCounters;
import io.lumeo.cluster.api.DatanodeRoutes;
import io.lumeo.cluster.datanode.Datanode;
import io.lumeo.cluster.datanode.Datanode.Counters;
import io.lumeo.cluster.network.CertificateRenewer;
import io.lumeo.cluster.network.NodeCredentials;
import io.lumeo.cluster.network.TlsRpcTransport;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.cluster.store.CachingExtentStore;
import io.lumeo.storage.iostat.IoSource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;

/// Assembles and starts a datanode, and reports its health and metrics.
final class DatanodeBootstrap implements NodeHealthReporter {
  private final Datanode datanode;
  private final HeartbeatMonitor heartbeats;
  private final DiskRollbackGuard rollbackGuard;
  private final DatanodeDiskManager disks;
  private final boolean asyncWal;
  private final SlidingWindowRate<Counters> recent;

  private DatanodeBootstrap(
      EventLoop loop,
      Datanode datanode,
      HeartbeatMonitor heartbeats,
      DiskRollbackGuard rollbackGuard,
      DatanodeDiskManager disks,
      boolean asyncWal) {
    this.rollbackGuard = rollbackGuard;
    this.disks = disks;
    this.asyncWal = asyncWal;
    this.datanode = datanode;
    this.heartbeats = heartbeats;
    recent = new SlidingWindowRate<>(loop, datanode::counters);
    loop.execute(recent::start);
  }

  static void start(
      ClusterNode node, NodeCredentials credentials, NodeConfiguration.DatanodeConfig role)
      throws IOException {
    var configuration = node.configuration();
    var disks = new DatanodeDiskManager(node, credentials.clusterUuid(), role);
    var loop = node.openLoop();
    var network =
        new HeartbeatMonitor(
            loop, node.register(new TlsRpcTransport(loop, credentials)), configuration.timings());
    var stats = new DatanodeStatsReporter(loop, network, configuration.id(), role.asyncWal());
    var datanode =
        new Datanode(
            loop,
            stats,
            new Datanode.Settings(
                configuration.id(),
                configuration.endpoint(),
                configuration.host(),
                role.zone(),
                configuration.masters(),
                ExtentGeometry.STANDARD,
                configuration.timings(),
                role.maxConcurrentWrites(),
                role.readThreads()),
            new RollbackMarkerFile(
                configuration.dataDirectory(), configuration.id(), credentials.clusterUuid()),
            disks.working(),
            disks.unopened());
    Consumer<Datanode.Disk> monitor =
        disk -> stats.monitor(disk.name(), () -> datanode.times(disk.name()));
    Consumer<Datanode.Disk> use =
        disk ->
            loop.execute(
                () -> loop.onComplete(datanode.add(disk), _ -> monitor.accept(disk), loop::fatal));
    var checked =
        new DiskRollbackGuard(
            configuration, loop, network, disks.storesByName(), datanode, node.onFatal());
    loop.execute(() -> {
      disks.working().forEach(monitor);
      stats.monitorThrottle(() -> datanode.tierCounters().throttled());
      datanode.start();
      checked.check();
      CertificateRenewer.start(loop, network, credentials, configuration.masters());
    });
    node.listen(
        loop,
        credentials,
        checked,
        new DatanodeBootstrap(loop, datanode, network, checked, disks, role.asyncWal()),
        new DatanodeRoutes(loop, datanode, datanode::checkpoint, () -> disks.reload(use)).routes());
    node.onStop(datanode::stop);
  }

  @Override
  public List<String> problems() {
    var problems = new ArrayList<>(heartbeats.problems());
    problems.addAll(rollbackGuard.problems());
    if (datanode.status().disks().stream().allMatch(disk -> disk.failure() != null)) {
      problems.add("all disks have failed");
    }
    return problems;
  }

  @Override
  public void collectMetrics(NodeMetricsBuilder metrics) {
    heartbeats.measure(metrics);
    var usage = new TreeMap<String, Double>();
    var failed = new TreeMap<String, Double>();
    var fast = new TreeMap<String, Double>();
    for (var disk : datanode.status().disks()) {
      fast.put(disk.name(), disk.performance() ? 1.0 : 0.0);
      usage.put(disk.name(), 100.0 * disk.usedBytes() / Math.max(1, disk.capacityBytes()));
      failed.put(disk.name(), disk.failure() == null ? 0.0 : 1.0);
    }
    metrics.gauges("disk_usage_percent", "Disk usage in percent.", "disk", usage);
    metrics.gauges("disk_failed", "1 if the disk has failed.", "disk", failed);
    metrics.gauges(
        "disk_performance_tier", "1 if the disk is in the performance tier.", "disk", fast);
    datanode.status().tier().ifPresent(tier -> measureTier(metrics, tier));
    var ticks = new TreeMap<String, Double>();
    disks
        .working()
        .forEach(disk -> ticks.put(disk.name(), (double) disk.store().snapshotTicksLeft()));
    metrics.gauges(
        "disk_snapshot_ticks_left",
        "Number of copy-on-write extent operations that the disk can still perform.",
        "disk",
        ticks);
    metrics.gauge("wal_async", "1 if wal_sync_mode is async.", asyncWal ? 1 : 0);
    measureCaches(metrics);
    metrics.latencies("disk", "disk", disks.ioCounters());
    var total = datanode.counters();
    metrics.gauge("chunk_count", "Extent replicas stored on this datanode.", total.replicas());
    metrics.gauge("damaged_chunks", "Replicas with a checksum mismatch.", total.damagedReplicas());
    metrics.counter("read_bytes", "Bytes read for gateways.", total.readBytes());
    metrics.counter("write_bytes", "Bytes written for gateways.", total.writtenBytes());
    metrics.counter("repair_bytes", "Bytes copied here from other datanodes.", total.syncedBytes());
    metrics.gauge(
        "read_throughput_mbps",
        "Read throughput in MB/s over the last minute.",
        recent.perSecond(Counters::readBytes) / 1e6);
    metrics.gauge(
        "write_throughput_mbps",
        "Write throughput in MB/s over the last minute.",
        recent.perSecond(Counters::writtenBytes) / 1e6);
    metrics.gauge(
        "io_latency_ms",
        "Mean read, write and flush latency over the last minute.",
        recent.ratio(Counters::requestNanos, Counters::requests) / 1e6);
  }

  @Override
  public List<IoSource> ioSources(String cluster, String node) {
    var sources = new ArrayList<IoSource>();
    disks
        .ioCounters()
        .forEach(
            (disk, io) -> sources.add(new IoSource(IoSource.Kind.DISK, cluster, disk, node, io)));
    var repaired = IoCounters.ofBytes(0, datanode.counters().syncedBytes());
    var scrubbed = IoCounters.ofBytes(datanode.scrubbedBytes(), 0);
    sources.add(new IoSource(IoSource.Kind.JOB, cluster, "repair", node, repaired));
    sources.add(new IoSource(IoSource.Kind.JOB, cluster, "scrub", node, scrubbed));
    if (datanode.status().tier().isPresent()) {
      long movedBytes =
          datanode.tierCounters().promotedBytes() + datanode.tierCounters().demotedBytes();
      var moved = IoCounters.ofBytes(movedBytes, movedBytes);
      sources.add(new IoSource(IoSource.Kind.JOB, cluster, "tiering", node, moved));
    }
    return sources;
  }

  private void measureTier(NodeMetricsBuilder metrics, DatanodeStatus.TierUsage tier) {
    metrics.gauge(
        "tier_valid_bytes",
        "Capacity of the working disks of the performance tier.",
        tier.validBytes());
    metrics.gauge(
        "tier_thin_bytes", "Unpinned data in the performance tier.", tier.thinUsedBytes());
    metrics.gauge(
        "tier_pinned_bytes", "Pinned data in the performance tier.", tier.thickUsedBytes());
    metrics.gauge(
        "tier_reserved_bytes",
        "Space that pinned extents reserve in the performance tier.",
        tier.thickReservedBytes());
    var counters = datanode.tierCounters();
    metrics.counter(
        "tier_promoted_bytes", "Bytes copied to the performance tier.", counters.promotedBytes());
    metrics.counter(
        "tier_demoted_bytes", "Bytes copied to the capacity tier.", counters.demotedBytes());
    metrics.gauge(
        "tier_throttled",
        "1 if the performance tier was so full within the last minute that writers waited for a demotion.",
        counters.throttled() ? 1 : 0);
    metrics.counter(
        "tier_throttled_milliseconds",
        "Time during which writers have waited for a demotion.",
        counters.throttledNanos() / 1_000_000);
  }

  private void measureCaches(NodeMetricsBuilder metrics) {
    long hits = 0;
    long misses = 0;
    for (var disk : disks.working()) {
      if (disk.store() instanceof CachingExtentStore cached) {
        hits += cached.counts().hits();
        misses += cached.counts().misses();
      }
    }
    metrics.counter("read_cache_hits", "Small reads served from the read cache.", hits);
    metrics.counter("read_cache_misses", "Small reads that missed the read cache.", misses);
  }
}
