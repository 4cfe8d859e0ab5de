package io.lumeo.pools;

import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.PoolContents;
import io.lumeo.storage.PoolTraits;
import io.lumeo.storage.RaidLayout;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.DamageMark;
import io.lumeo.storage.content.VolumeDamage;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.health.PoolRemedies;
import io.lumeo.storage.naming.NbdExportNameResolver;
import io.lumeo.storage.naming.SnapshotNamingRules;
import io.lumeo.storage.naming.VolumeRef;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.thin.AutoExtendConfig;
import io.lumeo.thin.DiscardMode;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.volume.ThinVolume;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Converts a Lumeo pool to the storage model.
final class PoolInventoryMapper {
  private static final PoolTraits TRAITS =
      new PoolTraits(
          "Lumeo pool",
          true,
          false,
          null,
          false,
          null,
          SnapshotNamingRules.DEFAULT,
          new PoolRemedies(
              Map.of("activate", RemedyAction.SERVE_POOL),
              "Stop the process that has the pool open, then check the pool.",
              RemedyAction.CHECK_POOL.of().readOnly(),
              Remedy.manual("Free some space on the file system that holds the files of {name}.")),
          PoolProperties.SUPPORTED,
          null,
          PoolTraits.SpaceSharing.NOTHING);

  private static final int MIN_THRESHOLD_PERCENT = 50;
  private static final int MAX_THRESHOLD_PERCENT = 99;
  private static final Pattern EXPORT_NAME = Pattern.compile("(://[^/]*/)[^?]*");

  private static final Set<StorageCapability> VOLUME_CAPABILITIES =
      commonAnd(
          StorageCapability.EXTEND_ONLINE,
          StorageCapability.SHRINK,
          StorageCapability.QUOTA,
          StorageCapability.IO_LIMITS,
          StorageCapability.TRIM);
  private static final Set<StorageCapability> SNAPSHOT_CAPABILITIES = commonAnd();
  private static final Set<StorageCapability> ROLLBACK_SNAPSHOT_CAPABILITIES =
      commonAnd(StorageCapability.ROLL_BACK);

  private final PoolState state;

  /// The health shared by all volumes.
  private final HealthStatus health;

  /// Null if the pool has no exports.
  private final @Nullable UnaryOperator<String> addressOfPath;

  /// Built for the first address.
  private @Nullable NbdExportNameResolver exportNames;

  private final Map<ThinDeviceId, List<VolumeDamage>> damage = new HashMap<>();

  /// Also has what a scrub has found.
  private final Map<ThinDeviceId, List<VolumeRange>> damagedRanges = new HashMap<>();

  private final List<Volume> volumes = new ArrayList<>();

  PoolInventoryMapper(PoolState state, Function<ThinVolume, List<VolumeDamage>> damageOf) {
    for (var one : state.selected()) {
      var volume = one.volume();
      var found = damageOf.apply(volume);
      if (!found.isEmpty()) {
        damage.put(volume.id(), found);
      }
      if (one.isDamaged() || !found.isEmpty()) {
        damagedRanges.put(
            volume.id(), VolumeRange.union(one.markedDamage(), VolumeDamage.ranges(found)));
      }
    }
    this.state = state;
    this.addressOfPath =
        state.exportAddress() == null ? null : withOtherPath(state.exportAddress());
    var ofPool = state.pool().health();
    this.health = ofPool.state() == HealthStatus.State.FAILED ? ofPool : HealthStatus.ok();
  }

  /// Returns the inventory. Call it once.
  ///
  /// @param contents null if the state is complete
  /// @param earlier the mapper of the last complete inventory, whose unchanged rows are reused; its
  ///   readers then compare them by identity, and an idle server allocates few
  Inventory inventory(
      String system, @Nullable PoolContents contents, @Nullable PoolInventoryMapper earlier) {
    var reusable = earlier != null && differsOnlyInUsage(earlier) ? earlier : null;
    for (var one : state.selected()) {
      volumes.add(
          reusable != null && isUnchanged(one.volume().id(), reusable.state)
              ? reusable.volumes.get(volumes.size())
              : volume(one).resolveAlias());
    }
    return new Inventory(
        system,
        state.takenAt(),
        List.of(pool()),
        Collections.unmodifiableList(volumes),
        List.of(),
        List.of(),
        false,
        contents == null ? null : Map.of(state.pool().uuid(), contents));
  }

  private boolean differsOnlyInUsage(PoolInventoryMapper earlier) {
    return state.isComplete()
        && state.index().equals(earlier.state.index())
        && state.pool().isWritable() == earlier.state.pool().isWritable()
        && Objects.equals(state.exportAddress(), earlier.state.exportAddress())
        && state.clients().equals(earlier.state.clients())
        && health.equals(earlier.health)
        && state.pool().hungOrigins().equals(earlier.state.pool().hungOrigins())
        && damage.equals(earlier.damage);
  }

  /// A holder can end without a trace in the pool.
  private boolean isUnchanged(ThinDeviceId id, PoolState earlier) {
    return Objects.equals(state.details().get(id), earlier.details().get(id))
        && !state.holders().containsKey(id)
        && !earlier.holders().containsKey(id);
  }

  /// Returns the usage of the pool, followed by that of each volume.
  static List<UsageSample> usage(
      PoolState state, Function<ThinVolume, List<VolumeDamage>> damageOf) {
    var mapping = new PoolInventoryMapper(state, damageOf);
    var samples = new ArrayList<UsageSample>();
    samples.add(UsageSample.of(mapping.pool()));
    for (var one : state.selected()) {
      var volume = one.volume();
      samples.add(new UsageSample(one.uuid(), mapping.data(volume), null, mapping.health(volume)));
    }
    return samples;
  }

  private Pool pool() {
    var pool = state.pool();
    return new Pool(
        pool.uuid(),
        pool.name(),
        TRAITS,
        null,
        pool.data(),
        metadata(pool),
        pool.status().dataBlockBytes(),
        pool.sequence(),
        autoExtend(pool),
        new TreeSet<>(),
        pool.health().isOk() && (state.index().totals().damaged() > 0 || pool.hasUnreadableData())
            ? new HealthStatus(HealthStatus.State.WARNING, "the pool has damaged data")
            : pool.health(),
        capabilities(),
        RaidLayout.LINEAR,
        PoolProperties.of(pool.options(), pool.status().dataBlockBytes()),
        null,
        pool.dataFile(),
        pool.metadataFile(),
        pool.ioErrors(),
        pool.checksums());
  }

  private static SpaceUsage metadata(PoolSummary pool) {
    return usage(pool.status().metadataTotalBytes(), pool.status().metadataUsedBytes());
  }

  private static SpaceUsage usage(long sizeBytes, long usedBytes) {
    return new SpaceUsage(sizeBytes, Math.clamp(usedBytes, 0, sizeBytes));
  }

  /// Always monitored: the process that writes to the pool also extends it.
  private static Pool.@Nullable AutoExtendRule autoExtend(PoolSummary pool) {
    var extension = pool.options().autoExtension();
    if (extension == null) {
      return null;
    }
    if (extension.step() instanceof AutoExtendConfig.Proportional(int threshold, int step)) {
      return new Pool.AutoExtendRule(threshold, step, true, extension.limitBytes());
    }
    int free = percent(pool.lowWaterBytes(), pool.status().dataTotalBytes());
    return new Pool.AutoExtendRule(
        Math.clamp(100L - free, MIN_THRESHOLD_PERCENT, MAX_THRESHOLD_PERCENT),
        Math.max(
            1,
            percent(
                extension.step().bytesAt(pool.status().dataTotalBytes()),
                pool.status().dataTotalBytes())),
        true,
        extension.limitBytes());
  }

  private static int percent(long part, long total) {
    return total == 0 ? 0 : (int) Math.round(100.0 * part / total);
  }

  private Set<StorageCapability> capabilities() {
    if (!state.pool().isWritable()) {
      return Set.of();
    }
    var supported =
        EnumSet.of(
            StorageCapability.THIN_SNAPSHOT,
            StorageCapability.CROSS_POOL_SNAPSHOTS,
            StorageCapability.EXTEND_DATA,
            StorageCapability.EXTEND_METADATA,
            StorageCapability.QUOTA,
            StorageCapability.IO_LIMITS,
            StorageCapability.EXTERNAL_ORIGIN,
            StorageCapability.SCRUB,
            StorageCapability.REPAIR_DATA,
            StorageCapability.RESTORE_UUID,
            StorageCapability.FAST_SPACE_COUNT,
            StorageCapability.AUTO_EXTEND);
    if (state.pool().options().discard() != DiscardMode.IGNORE) {
      supported.add(StorageCapability.TRIM);
    }
    return supported;
  }

  private Volume volume(IndexedVolume one) {
    var volume = one.volume();
    var holders = state.livingHolders(volume);
    var ref = state.index().ref(one);
    var origin = ref.origin();
    return new Volume(
        one.uuid(),
        volume.name(),
        state.pool().uuid(),
        volume.isSnapshot() ? Volume.Kind.THIN_SNAPSHOT : Volume.Kind.THIN,
        volume.sizeBytes(),
        null,
        data(volume),
        origin,
        one.createdAt(),
        volume.tags(),
        true,
        !state.clients(volume).isEmpty() || !holders.active().isEmpty(),
        volume.isSnapshot(),
        null,
        health(volume),
        capabilities(one, origin),
        RaidLayout.LINEAR,
        Volume.Attributes.NONE
            .with()
            .address(one.isInTrash() ? null : address(ref))
            .properties(PoolProperties.of(volume))
            .externalOrigin(volume.externalOrigin())
            .sequence(state.sequence(volume))
            .damage(damage.get(volume.id()))
            .holders(holders.entries().isEmpty() ? null : holders.entries())
            .build());
  }

  private HealthStatus health(ThinVolume volume) {
    if (health.isOk() && state.pool().hungOrigins().contains(volume.id())) {
      return new HealthStatus(
          HealthStatus.State.FAILED,
          "its external origin %s does not respond; check that disk or mount"
              .formatted(volume.externalOrigin()));
    }
    var found = damagedRanges.get(volume.id());
    if (!health.isOk()) {
      return health;
    } else if (found != null) {
      return new HealthStatus(
          HealthStatus.State.WARNING, "it is damaged at " + DamageMark.describe(found));
    }
    return quotaHealth(volume);
  }

  /// A quota matters only while the volume can be written to, and has blocks that are not mapped.
  private HealthStatus quotaHealth(ThinVolume volume) {
    var quota = volume.quotaBytes();
    long mapped = state.mappedBytes(volume);
    return quota == null
            || VolumeTags.isInTrash(volume.tags())
            || volume.isSnapshot()
            || mapped >= volume.sizeBytes()
            || mapped + state.pool().status().dataBlockBytes() <= quota
        ? HealthStatus.ok()
        : new HealthStatus(
            HealthStatus.State.WARNING,
            "it has reached its quota of %s, so writes to new blocks fail; raise the quota, or trim the volume"
                .formatted(HumanFormat.bytes(quota)));
  }

  /// Snapshots are served by name but are not listed as exports. So every address is that of any
  /// export, with the volume's name as its path.
  private @Nullable String address(VolumeRef volume) {
    if (addressOfPath == null) {
      return null;
    }
    if (exportNames == null) {
      exportNames =
          state.isComplete()
              ? state.index().exportNames()
              : new NbdExportNameResolver(
                  state.selected().stream().map(state.index()::ref).toList());
    }
    return addressOfPath.apply(exportNames.uriPath(volume));
  }

  private static UnaryOperator<String> withOtherPath(String address) {
    var path = EXPORT_NAME.matcher(address);
    if (!path.find()) {
      return _ -> address;
    }
    var before = address.substring(0, path.end(1));
    var after = address.substring(path.end());
    return other -> before + other + after;
  }

  private SpaceUsage data(ThinVolume volume) {
    return usage(volume.sizeBytes(), state.mappedBytes(volume));
  }

  private Set<StorageCapability> capabilities(IndexedVolume one, @Nullable String origin) {
    if (!state.pool().isWritable()) {
      return Set.of();
    }
    if (!one.volume().isSnapshot()) {
      return VOLUME_CAPABILITIES;
    }
    return origin != null && (!one.isCopy() || state.volume(origin).isPresent())
        ? ROLLBACK_SNAPSHOT_CAPABILITIES
        : SNAPSHOT_CAPABILITIES;
  }

  private static Set<StorageCapability> commonAnd(StorageCapability... more) {
    var supported =
        EnumSet.of(
            StorageCapability.THIN_SNAPSHOT, StorageCapability.CLONE, StorageCapability.TRASH);
    Collections.addAll(supported, more);
    return Collections.unmodifiableSet(supported);
  }
}
