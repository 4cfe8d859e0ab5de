package io.lumeo.cluster.driver;

import io.lumeo.cluster.protocol.ClusterAdminRequest.VolumePage;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.PoolTraits;
import io.lumeo.storage.RaidLayout;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.health.PoolRemedies;
import io.lumeo.storage.naming.NbdExportNameResolver;
import io.lumeo.storage.naming.SnapshotNamingRules;
import io.lumeo.storage.naming.VolumeTags;
import java.time.Instant;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Converts a cluster to the storage model: one thin pool, whose sizes count every replica.
///
/// @param floating null if clients know only the gateways themselves
record ClusterInventoryMapper(ClusterStatus status, @Nullable FailoverSocketLink floating) {
  static final String POOL = "pool";

  private static final PoolTraits TRAITS =
      new PoolTraits(
          "cluster",
          true,
          false,
          null,
          false,
          null,
          SnapshotNamingRules.DEFAULT,
          new PoolRemedies(
              Map.of(),
              "The cluster checks and repairs itself; its status shows any blocked repairs.",
              RemedyAction.SHOW_CLUSTER.of().readOnly(),
              Remedy.manual("Add a disk or a datanode to the cluster.")),
          ClusterVolumeOptions.SUPPORTED,
          null,
          PoolTraits.SpaceSharing.NOTHING);

  ClusterInventoryMapper(ClusterStatus status) {
    this(status, null);
  }

  /// Volumes are in the order of their creation.
  Inventory of(String system, VolumePage volumes, Instant now) {
    var exports =
        new NbdExportNameResolver(volumes.volumes().stream().map(VolumeInfo::ref).toList());
    var ordered =
        volumes.volumes().stream()
            .sorted(Comparator.comparing(VolumeInfo::createdAt).thenComparing(VolumeInfo::name));
    boolean isStale = status.stale() || volumes.stale();
    return new Inventory(
        system,
        now,
        List.of(pool(volumes.sequence())),
        ordered.map(volume -> volume(volume, exports).resolveAlias()).toList(),
        List.of(),
        isStale ? List.of(Inventory.STALE_WARNING) : List.of(),
        isStale);
  }

  /// Returns the pool usage.
  UsageSample usage() {
    return UsageSample.of(pool(0));
  }

  private SpaceUsage data() {
    var space = status.space();
    return usage(space.validBytes(), space.allocatedBytes() + space.promisedBytes());
  }

  private static SpaceUsage usage(long sizeBytes, long usedBytes) {
    return new SpaceUsage(sizeBytes, Math.clamp(usedBytes, 0, sizeBytes));
  }

  private Pool pool(long sequence) {
    return new Pool(
            status.uuid(),
            POOL,
            TRAITS,
            null,
            data(),
            null,
            status.geometry().blockBytes(),
            sequence,
            null,
            new TreeSet<>(),
            ClusterHealthCheck.of(status).health(),
            EnumSet.of(
                StorageCapability.THIN_SNAPSHOT,
                StorageCapability.CROSS_POOL_SNAPSHOTS,
                StorageCapability.IO_LIMITS,
                StorageCapability.NODES))
        .withUsable(ClusterUsableSpace.ofPool(status));
  }

  private Volume volume(VolumeInfo volume, NbdExportNameResolver exports) {
    var holders = volume.holdersOrNone();
    return new Volume(
        volume.uuid(),
        volume.name(),
        status.uuid(),
        kind(volume),
        volume.sizeBytes(),
        null,
        usage(volume.sizeBytes(), volume.mappedBytes()),
        volume.ref().origin(),
        VolumeTags.createdIn(volume.tags()).orElse(volume.createdAt()),
        volume.tags(),
        true,
        volume.gateway() != null || !holders.active().isEmpty(),
        volume.snapshot(),
        null,
        health(volume),
        capabilities(volume),
        new RaidLayout(1, volume.options().replicas()),
        Volume.Attributes.NONE
            .with()
            .address(address(volume, exports))
            .properties(ClusterVolumeOptions.toProperties(volume.options()))
            .exclusiveBytes(volume.uniqueBytes() < 0 ? null : volume.uniqueBytes())
            .sequence(VolumeTags.sequenceIn(volume.tags()).orElse(null))
            .holders(holders.entries().isEmpty() ? null : holders.entries())
            .build());
  }

  private static Volume.Kind kind(VolumeInfo volume) {
    if (volume.snapshot()) {
      return Volume.Kind.THIN_SNAPSHOT;
    }
    return volume.options().thick() ? Volume.Kind.THICK : Volume.Kind.THIN;
  }

  private HealthStatus health(VolumeInfo volume) {
    if (status.stale()) {
      return new HealthStatus(
          HealthStatus.State.UNKNOWN, "its replicas cannot be counted without a quorum");
    }
    int wanted = volume.options().replicas();
    if (volume.fewestReplicas() >= wanted) {
      return HealthStatus.ok();
    }
    return volume.fewestReplicas() == 0
        ? new HealthStatus(HealthStatus.State.FAILED, "some extents have no available replica")
        : new HealthStatus(
            HealthStatus.State.DEGRADED,
            "some extents have only %d of %d replicas".formatted(volume.fewestReplicas(), wanted));
  }

  private static Set<StorageCapability> capabilities(VolumeInfo volume) {
    var supported =
        EnumSet.of(
            StorageCapability.THIN_SNAPSHOT,
            StorageCapability.CLONE,
            StorageCapability.TRASH,
            StorageCapability.EXPLAIN);
    if (!volume.snapshot()) {
      supported.add(StorageCapability.EXTEND_ONLINE);
      supported.add(StorageCapability.IO_LIMITS);
      // A trim needs the lease.
      if (volume.gateway() == null && !volume.trashed()) {
        supported.add(StorageCapability.TRIM);
      }
    } else if (volume.ref().origin() != null && VolumeTags.copySourceIn(volume.tags()).isEmpty()) {
      supported.add(StorageCapability.ROLL_BACK);
    }
    return supported;
  }

  /// Returns the NBD URI at the gateway that holds the lease, or else at any live one, preferring
  /// the floating socket.
  private @Nullable String address(VolumeInfo volume, NbdExportNameResolver exports) {
    if (volume.trashed()) {
      return null;
    }
    return status.gateways().stream()
        .filter(ClusterStatus.GatewayInfo::up)
        .min(
            Comparator.comparing(
                    (ClusterStatus.GatewayInfo it) -> !it.node().equals(volume.gateway()))
                .thenComparing(it -> floatingTo(it).isEmpty()))
        .map(gateway -> floatingTo(gateway).orElse(gateway.uri()))
        .map(uri -> uri.replace("{name}", exports.uriPath(volume.ref())))
        .orElse(null);
  }

  private Optional<String> floatingTo(ClusterStatus.GatewayInfo gateway) {
    return Optional.ofNullable(floating)
        .filter(socket -> socket.gateway().equals(gateway.node()))
        .map(FailoverSocketLink::uri);
  }

  /// Returns the extra fields for `pool show`.
  Map<String, @Nullable Object> details() {
    var fields = JsonRecordMapper.fields(status.space());
    fields.remove("usedBytes");
    fields.put("onDiskBytes", status.space().usedBytes());
    fields.put("datanodes", status.datanodes().size());
    return fields;
  }

  /// Returns the extra fields for `volume show`.
  static Map<String, @Nullable Object> details(VolumeInfo volume) {
    var fields = JsonRecordMapper.fields(volume.options());
    fields.put("fewestReplicas", volume.fewestReplicas());
    fields.put("sharedBytes", volume.sharedBytes() < 0 ? null : volume.sharedBytes());
    fields.put("debtBytes", volume.debtBytes());
    var tier = volume.tier();
    if (tier != null) {
      fields.put("performanceTierBytes", tier.performanceBytes());
      fields.put("performanceTierPercent", Math.round(100 * tier.ratio()));
    }
    fields.put("gateway", volume.gateway());
    fields.put("basedOn", volume.origin());
    return fields;
  }
}
