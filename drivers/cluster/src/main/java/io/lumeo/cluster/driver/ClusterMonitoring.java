package io.lumeo.cluster.driver;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.NbdTlsListener;
import io.lumeo.problem.Problem;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.ReclaimableSnapshotSpace;
import io.lumeo.storage.SystemMonitoring;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.health.HealthCheckResult;
import io.lumeo.storage.health.NbdCertificateCheck;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.storage.iostat.IoSample;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The health checks, usage and I/O counters of a cluster. Thread-safe.
final class ClusterMonitoring implements SystemMonitoring {
  private final MasterConnection masters;
  private final ClusterScanner scanner;

  ClusterMonitoring(MasterConnection masters, ClusterScanner scanner) {
    this.masters = masters;
    this.scanner = scanner;
  }

  @Override
  public HealthCheckResult diagnose(Function<Inventory, RemedyAdvisor> advisors)
      throws StorageException {
    var scan = scanner.scan();
    var spaces =
        ClusterSpaceAccounting.spaces(scan.volumes().values()).stream()
            .collect(Collectors.toMap(ReclaimableSnapshotSpace::snapshot, space -> space));
    return ClusterHealthCheck.of(scan.status())
        .result(
            advisors.apply(scan.inventory()).withSnapshotSpace(spaces),
            UnreachableNodeProber.probe(scan.status()),
            Stream.concat(
                    MinReplicasCheck.problems(
                        scan.volumes().values(), directoryRules(scan.status()))
                        .stream(),
                    Stream.concat(
                        GatewayComponentCheck.problems(
                            scan.status().uuid(), NodeView.all(scan.status()))
                            .stream(),
                        scan.status().gateways().stream()
                            .flatMap(gateway ->
                                certificateProblem(gateway, scan.inventory().takenAt()).stream())))
                .toList());
  }

  private static Optional<Problem> certificateProblem(
      ClusterStatus.GatewayInfo gateway, Instant now) {
    return Optional.ofNullable(gateway.tls())
        .map(NbdTlsListener::externalExpiry)
        .flatMap(expires -> NbdCertificateCheck.ofServer(gateway.node(), expires, now));
  }

  /// Only a serving leader lists the rules.
  private List<DirectoryStorageRule> directoryRules(ClusterStatus status) throws StorageException {
    return status.stale() || status.haltReason().isPresent()
        ? List.of()
        : masters.withClient(
            "list the directory rules",
            client -> client.call(new ClusterFileRequest.ListRules()).rules());
  }

  /// Returns only pool usage: volume usage changes with scans and is part of the inventory.
  @Override
  public List<UsageSample> usage() throws StorageException {
    return List.of(new ClusterInventoryMapper(masters.status()).usage());
  }

  @Override
  public IoSample ioCounters(Inventory seen) throws StorageException {
    var nodes = NodeView.all(masters.status());
    return masters.withClient(
        "read the I/O counters", client -> new ClusterIoReader(client.credentials()).read(nodes));
  }

  @Override
  public Map<String, @Nullable Object> details(String uuid) throws StorageException {
    var scan = scanner.scan();
    if (uuid.equals(scan.status().uuid())) {
      return new ClusterInventoryMapper(scan.status()).details();
    }
    return ClusterInventoryMapper.details(scan.catalog().get(uuid));
  }
}
