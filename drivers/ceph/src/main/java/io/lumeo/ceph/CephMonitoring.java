package io.lumeo.ceph;

import io.lumeo.block.StorageException;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.SystemMonitoring;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.health.HealthCheckResult;
import io.lumeo.storage.health.ProblemCollector;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.storage.iostat.IoSample;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The health checks, usage and I/O counters of a Ceph cluster. Thread-safe.
final class CephMonitoring implements SystemMonitoring {
  private final String name;
  private final CephClient client;
  private final CephStateReader reader;
  private final RbdImageLocationCache locations;
  private final CephScanner scanner;
  private final UnusedImageDetector unused;

  CephMonitoring(
      String name,
      CephClient client,
      CephStateReader reader,
      RbdImageLocationCache locations,
      CephScanner scanner) {
    this.name = name;
    this.client = client;
    this.reader = reader;
    this.locations = locations;
    this.scanner = scanner;
    this.unused = new UnusedImageDetector(reader);
  }

  @Override
  public HealthCheckResult diagnose(Function<Inventory, RemedyAdvisor> advisors)
      throws StorageException {
    var scan = scanner.scan(true);
    var inventory = scan.inventory(name, client);
    var diagnosis =
        new CephHealthChecker(
            client, scan, advisors.apply(inventory), new ProblemCollector(inventory));
    return diagnosis.diagnose(client.queryJson(client.ceph("versions")), unused.find(scan));
  }

  /// Samples pools only.
  @Override
  public List<UsageSample> usage() throws StorageException {
    var namespaces = scanner.cachedScan().pools();
    var poll = scanner.poll();
    return namespaces.stream()
        .flatMap(known -> known.resolveIn(poll.map()).stream())
        .map(it ->
            new UsageSample(
                it.uuid(), poll.stats().usage(it.pool()), null, poll.stats().health(it.pool())))
        .toList();
  }

  @Override
  public IoSample ioCounters(Inventory seen) throws StorageException {
    return CephIoCounters.of(reader.poolTotals(), scanner.cachedScan().pools());
  }

  @Override
  public Map<String, @Nullable Object> details(String uuid) throws StorageException {
    var map = scanner.recentMap();
    var fields = new LinkedHashMap<String, @Nullable Object>();
    var listing = locations.read(map, List.of(uuid)).getFirst();
    var pool = listing.namespace().pool();
    if (listing.namespace().uuid().equals(uuid)) {
      fields.put("replicas", pool.replicas());
      fields.put("minReplicas", pool.minReplicas());
      fields.put("quotaBytes", pool.quotaBytes() == 0 ? null : pool.quotaBytes());
      fields.put("quotaObjects", pool.quotaObjects() == 0 ? null : pool.quotaObjects());
      fields.put("nearFullPercent", Math.round(map.nearFullRatio() * 100));
      fields.put("fullPercent", Math.round(map.fullRatio() * 100));
      return fields;
    }
    var item = listing.get(uuid);
    fields.put("rbd", item.namespace().spec(item.path()));
    fields.put("parent", item.image().parent().isEmpty() ? null : item.image().parent());
    if (item.image().dataPool() != null) {
      fields.put("dataPool", item.image().dataPool().name());
    }
    if (!item.image().inRbdTrash() && item.isAddressable()) {
      fields.put("features", reader.info(item).at("features").value());
      if (item.isSnapshot()) {
        fields.put("protected", item.tags().contains(RbdVolume.PROTECTED));
      } else {
        fields.put("watchers", reader.watchers(item));
      }
    }
    return fields;
  }
}
