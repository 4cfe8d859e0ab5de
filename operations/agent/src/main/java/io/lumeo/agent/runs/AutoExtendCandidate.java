package io.lumeo.agent.runs;

import io.lumeo.agent.ForecastSource;
import io.lumeo.agent.JobRunContext;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.GrowthSettings;
import io.lumeo.configuration.settings.PolicySettings;
import io.lumeo.configuration.settings.SnapshotSettings;
import io.lumeo.policies.AutoExtendDecision;
import io.lumeo.policies.AutoExtendInputs;
import io.lumeo.policies.AutoExtendPolicy;
import io.lumeo.policies.AutoExtendTargetKind;
import io.lumeo.policies.GrowthRule;
import io.lumeo.policies.SizeOrPercent;
import io.lumeo.policies.SnapshotAdmissionChecker;
import io.lumeo.policies.SnapshotCowSize;
import io.lumeo.storage.FileSystemInfo;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.RaidLayout;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongUnaryOperator;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A pool, volume or snapshot store with its growth rule and current facts. Pure.
///
/// @param settings the rule that holds for it
/// @param uuid of the pool or volume
/// @param group the uuid of the pool whose free space it grows into
/// @param yielding the classic snapshots that must be deleted before the volume is extended
public record AutoExtendCandidate(
    GrowthSettings settings,
    GrowthRule rule,
    String uuid,
    String group,
    AutoExtendInputs facts,
    List<Volume> yielding) {

  /// The default threshold for pool metadata.
  private static final int METADATA_THRESHOLD_PERCENT = 70;

  /// The metadata step when the pool's step is in bytes, which would be too large.
  private static final SizeOrPercent METADATA_STEP = new SizeOrPercent.Percent(20);

  /// The space that the LVM driver keeps free in a group for pool metadata, whatever the rule. It
  /// would refuse a step into it.
  public static final SizeOrPercent MIN_RESERVE = new SizeOrPercent.Percent(5);

  /// The headroom of objects that take nothing from a volume group; their pool has its own rule.
  private static final long NO_LIMIT_BYTES = 1L << 60;

  /// All objects on a host that have a rule, without regard to the settings of snapshot policies.
  public static List<AutoExtendCandidate> of(
      String host, Inventory inventory, List<GrowthSettings> settings, ForecastSource forecasts) {
    return find(new Finder(host, inventory, settings, List.of(), _ -> List.of(), forecasts));
  }

  /// All objects of an inventory that have a rule. The first matching rule applies, and else
  /// [GrowthSettings#DEFAULT_STORE_RULE] to the classic snapshots that Lumeo created. Policies
  /// limit the stores of their snapshots, and may let those yield to an origin.
  public static List<AutoExtendCandidate> of(
      Inventory inventory, Configuration configuration, ForecastSource forecasts) {
    return find(
        new Finder(
            inventory.system(),
            inventory,
            configuration.growth(),
            configuration.policies(),
            origin ->
                ClassicSnapshotRotation.yieldingToGrowth(
                    inventory, origin, configuration, Set.of(), inventory.takenAt()),
            forecasts));
  }

  /// The objects of a run, which also knows the snapshots that are being verified.
  static List<AutoExtendCandidate> of(
      JobRunContext context, Inventory inventory, List<GrowthSettings> settings) {
    var configuration = context.configuration();
    return find(
        new Finder(
            context.name(),
            inventory,
            settings,
            configuration.policies(),
            origin ->
                ClassicSnapshotRotation.yieldingToGrowth(
                    inventory, origin, configuration, context.inspected(), context.now()),
            context.forecasts()));
  }

  private static List<AutoExtendCandidate> find(Finder finder) {
    var inventory = finder.inventory();
    return Stream.concat(
            inventory.pools().stream()
                .filter(pool -> pool.isThin() && !pool.sharesAllSpace())
                .flatMap(finder::ofPool),
            inventory.volumes().stream()
                .filter(volume ->
                    volume.kind() == Volume.Kind.CLASSIC_SNAPSHOT || volume.fileSystem() != null)
                .filter(volume -> !VolumeTags.isInTrash(volume.tags()))
                .flatMap(finder::ofVolume))
        .toList();
  }

  /// The space that extensions leave free in a volume group of the given size.
  public static SizeOrPercent reserve(GrowthSettings settings, long groupBytes) {
    return settings.reserve().toBytes(groupBytes) < MIN_RESERVE.toBytes(groupBytes)
        ? MIN_RESERVE
        : settings.reserve();
  }

  private static GrowthRule rule(
      GrowthSettings settings, long groupBytes, Optional<Long> maximumBytes) {
    return new GrowthRule(
        settings.mode(),
        settings.thresholdPercent(),
        settings.step(),
        maximumBytes.orElse(null),
        settings.coolDown(),
        reserve(settings, groupBytes),
        settings.leadTime());
  }

  /// Only metadata may grow into the reserve, since a pool without it stops.
  private static GrowthRule metadataRule(GrowthSettings settings) {
    var own = settings.metadata();
    var step = settings.step() instanceof SizeOrPercent.Percent percent ? percent : METADATA_STEP;
    return new GrowthRule(
        settings.mode(),
        own.map(GrowthSettings.MetadataGrowth::thresholdPercent).orElse(METADATA_THRESHOLD_PERCENT),
        own.map(GrowthSettings.MetadataGrowth::step).orElse(step),
        own.flatMap(GrowthSettings.MetadataGrowth::maximumBytes).orElse(null),
        settings.coolDown(),
        new SizeOrPercent.Bytes(0),
        settings.leadTime());
  }

  /// The display name: `vg0/thin metadata`.
  public String name() {
    return facts.name();
  }

  /// Returns whether Lumeo itself extends the object, and no snapshot of it prevents that.
  public boolean isExtendedByLumeo() {
    return rule.mode() == GrowthRule.Mode.MANAGED
        && (facts.target() != AutoExtendTargetKind.FILE_SYSTEM || facts.obstacle() == null);
  }

  /// Decides whether to extend at `now`.
  public AutoExtendDecision decide(Instant now) {
    return AutoExtendPolicy.decide(facts, rule, now);
  }

  /// Decides as if the object were full, to check that it could grow.
  public AutoExtendDecision decideWhenFull(Instant now) {
    var full = new SpaceUsage(facts.usage().sizeBytes(), facts.usage().sizeBytes());
    return AutoExtendPolicy.decide(with(full, facts.backingSpace(), null), rule, now);
  }

  /// The free bytes that the next step needs in the volume group, including the reserve; 0 if it
  /// needs none or the rule has spare devices.
  public long spaceForNextStep() {
    return facts.backingSpace().sizeBytes() == NO_LIMIT_BYTES || !settings.spareDevices().isEmpty()
        ? 0
        : AutoExtendPolicy.bytesForNextStep(facts, rule);
  }

  /// Returns a copy with the time of the last extension and the spare devices.
  AutoExtendCandidate withHistoryAndSpares(
      @Nullable Instant lastGrownAt, List<AutoExtendInputs.SpareDevice> spares) {
    var headroom = facts.backingSpace();
    var wider =
        new AutoExtendInputs.BackingSpace(
            headroom.sizeBytes(),
            headroom.freeBytes(),
            headroom.unitBytes(),
            headroom.copies(),
            headroom.spareMetadataBytes(),
            spares);
    return new AutoExtendCandidate(
        settings,
        rule,
        uuid,
        group,
        with(facts.usage(), wider, isUrgent() ? null : lastGrownAt),
        yielding);
  }

  /// Whether half of the space above the threshold of a file system or store is used. A burst can
  /// fill them before its rate is known, so this ends the cool-down.
  private boolean isUrgent() {
    return (growsFileSystem() || facts.target() == AutoExtendTargetKind.SNAPSHOT_STORE)
        && facts.usage().ratio() >= (100 + rule.thresholdPercent()) / 200.0;
  }

  private AutoExtendInputs with(
      SpaceUsage usage, AutoExtendInputs.BackingSpace headroom, @Nullable Instant lastGrownAt) {
    return facts.with().usage(usage).backingSpace(headroom).lastGrownAt(lastGrownAt).build();
  }

  /// Whether a decision leaves the object above its threshold only for lack of free space. A
  /// forecast alone never counts, so it displaces no snapshot.
  boolean lacksSpace(AutoExtendDecision decision) {
    if (decision instanceof AutoExtendDecision.Grow grow) {
      var ample =
          new AutoExtendInputs.BackingSpace(
              0, NO_LIMIT_BYTES, facts.backingSpace().unitBytes(), 1, 0, List.of());
      return reachesThresholdOf(grow.toBytes())
          && AutoExtendPolicy.decide(with(facts.usage(), ample, null), rule, Instant.EPOCH)
              instanceof AutoExtendDecision.Grow wanted
          && wanted.toBytes() > grow.toBytes();
    }
    return decision instanceof AutoExtendDecision.Blocked blocked
        && blocked.missingBytes() > 0
        && reachesThresholdOf(facts.usage().sizeBytes());
  }

  private boolean reachesThresholdOf(long sizeBytes) {
    return facts.usage().usedBytes() * 100.0 >= (double) sizeBytes * rule.thresholdPercent();
  }

  /// Whether it would be extended if its volume group had `moreBytes` more free space.
  boolean canGrowWith(long moreBytes) {
    var space = facts.backingSpace();
    var wider =
        new AutoExtendInputs.BackingSpace(
            space.sizeBytes(),
            space.freeBytes() + moreBytes,
            space.unitBytes(),
            space.copies(),
            space.spareMetadataBytes(),
            List.of());
    return AutoExtendPolicy.decide(with(facts.usage(), wider, null), rule, Instant.EPOCH)
        instanceof AutoExtendDecision.Grow;
  }

  /// The change that makes it `toBytes` large.
  Change change(long toBytes) {
    return switch (facts.target()) {
      case POOL_DATA -> new Change.ExtendPoolData(uuid, toBytes);
      case POOL_METADATA -> new Change.ExtendPoolMetadata(uuid, toBytes);
      case SNAPSHOT_STORE -> new Change.ExtendSnapshotStore(uuid, toBytes);
      case FILE_SYSTEM ->
          new Change.ExtendVolume(
              uuid,
              toBytes,
              growsFileSystem() ? Change.FileSystemResize.GROW : Change.FileSystemResize.LEAVE);
    };
  }

  boolean growsFileSystem() {
    return settings.target() instanceof GrowthSettings.VolumeTarget volumes
        && volumes.fileSystem() == GrowthSettings.FileSystemAction.GROW;
  }

  /// The audit verb: `grow.pool-metadata`.
  String verb() {
    return "grow." + facts.target().name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /// Matches the objects of an inventory with rules, and gathers their facts.
  private record Finder(
      String host,
      Inventory inventory,
      List<GrowthSettings> rules,
      List<PolicySettings> policies,
      Function<Volume, List<Volume>> yieldingTo,
      ForecastSource forecasts) {

    Stream<AutoExtendCandidate> ofPool(Pool pool) {
      var settings =
          first(inventory.nameOf(pool), target -> target instanceof GrowthSettings.PoolTarget);
      if (settings == null) {
        return Stream.of();
      }
      var data = item(settings, pool, AutoExtendTargetKind.POOL_DATA, pool.data());
      var metadata = pool.metadata();
      return metadata == null
          ? Stream.of(data)
          : Stream.of(data, item(settings, pool, AutoExtendTargetKind.POOL_METADATA, metadata));
    }

    private AutoExtendCandidate item(
        GrowthSettings settings, Pool pool, AutoExtendTargetKind target, SpaceUsage usage) {
      var group = inventory.rootPool(pool);
      var isData = target == AutoExtendTargetKind.POOL_DATA;
      var file = isData ? pool.dataFile() : pool.metadataFile();
      // A pool in files extends itself as it is written, and a rule sets an absolute size, so the
      // two cannot repeat each other's step.
      var ownRule =
          file != null && settings.mode() == GrowthRule.Mode.MANAGED ? null : pool.autoExtend();
      var formatLimit = isData ? null : pool.traits().metadataLimitBytes();
      // The spare for repairs is as large as the metadata.
      var inGroup =
          isData
              ? headroom(group, pool.layout(), 0, 0)
              : headroom(group, RaidLayout.LINEAR, usage.sizeBytes(), 0);
      return new AutoExtendCandidate(
          settings,
          isData
              ? AutoExtendCandidate.rule(
                  settings, group.data().sizeBytes(), settings.maximumBytes())
              : metadataRule(settings),
          pool.uuid(),
          group.uuid(),
          new AutoExtendInputs(
              target,
              inventory.nameOf(pool) + (isData ? " data" : " metadata"),
              usage.sizeBytes(),
              usage,
              file == null
                  ? formatLimit
                  : Long.valueOf(
                      Math.min(
                          file.diskLimitBytes(usage),
                          formatLimit == null ? Long.MAX_VALUE : formatLimit)),
              group.uuid().equals(pool.uuid()) ? unlimited(pool) : inGroup,
              null,
              fillRate(pool.uuid(), target),
              forecasts.timeToFull(host, pool.uuid(), target).orElse(null),
              ownRule,
              pool.health(),
              file != null && file.diskLimitBytes(usage) - usage.sizeBytes() < pool.unitBytes()
                  ? "the disk that holds %s has no space for it; free or add space there"
                      .formatted(file.path())
                  : null),
          List.of());
    }

    /// A classic snapshot's store grows, and any other volume with its file system.
    Stream<AutoExtendCandidate> ofVolume(Volume volume) {
      var name = inventory.nameOf(volume);
      var isStore = volume.kind() == Volume.Kind.CLASSIC_SNAPSHOT;
      var settings =
          first(
              name,
              target ->
                  isStore
                      ? target instanceof GrowthSettings.SnapshotStoreTarget
                      : isFor(target, volume));
      if (settings == null && isStore && volume.tags().contains(VolumeTags.MANAGED)) {
        settings = GrowthSettings.DEFAULT_STORE_RULE;
      }
      var fileSystem = volume.fileSystem();
      var usage =
          isStore
              ? volume.data()
              : fileSystem == null || fileSystem.state() != FileSystemInfo.MountState.READ_WRITE
                  ? null
                  : fileSystem.usage();
      var pool = inventory.pool(volume.pool()).orElse(null);
      if (settings == null || usage == null || pool == null) {
        return Stream.of();
      }
      var target = isStore ? AutoExtendTargetKind.SNAPSHOT_STORE : AutoExtendTargetKind.FILE_SYSTEM;
      var group = inventory.rootPool(pool);
      var obstacle = isStore ? null : SnapshotAdmissionChecker.obstacleToGrowth(inventory, volume);
      var yielding = obstacle == null ? List.<Volume>of() : yieldingTo.apply(volume);
      var freedBytes = yielding.isEmpty() ? 0 : freedBytes(settings, pool, volume, yielding);
      var headroom =
          pool.isThin() ? unlimited(group) : headroom(pool, volume.layout(), 0, freedBytes);
      Long storeLimit = SnapshotCowSize.complete(volume.sizeBytes(), pool.unitBytes());
      var facts =
          new AutoExtendInputs(
              target,
              isStore ? name + " store" : name,
              isStore ? usage.sizeBytes() : volume.sizeBytes(),
              usage,
              isStore ? storeLimit : null,
              headroom,
              null,
              fillRate(volume.uuid(), target),
              forecasts.timeToFull(host, volume.uuid(), target).orElse(null),
              null,
              volume.health(),
              obstacle == null || !yielding.isEmpty() ? null : obstacle + growthAdvice(volume));
      var maximum =
          Stream.concat(settings.maximumBytes().stream(), storeMaximum(volume).stream())
              .min(Long::compare);
      var rule = AutoExtendCandidate.rule(settings, headroom.sizeBytes(), maximum);
      return Stream.of(
          new AutoExtendCandidate(settings, rule, volume.uuid(), group.uuid(), facts, yielding));
    }

    /// The space that an origin gains when its snapshots yield; it may be negative. Their policies
    /// must still be able to rotate at the largest size that the origin can then reach.
    private long freedBytes(
        GrowthSettings settings, Pool group, Volume origin, List<Volume> yielding) {
      var owners =
          yielding.stream()
              .flatMap(it -> ClassicSnapshotRotation.policyOf(it, policies).stream())
              .distinct()
              .toList();
      var unit = group.unitBytes();
      LongUnaryOperator newStores =
          extents ->
              owners.stream()
                  .mapToLong(it ->
                      (it.retention().minimum() + 1)
                          * it.snapshot()
                              .initialStoreBytes(origin.sizeBytes() + extents * unit, unit))
                  .sum();
      var oldStores = yielding.stream().mapToLong(ClassicSnapshotRotation::storeBytes).sum();
      var groupBytes = group.data().sizeBytes();
      var available =
          group.data().freeBytes() + oldStores - reserve(settings, groupBytes).toBytes(groupBytes);
      // Binary search for the fewest additional extents that do not fit.
      var fitting = 0L;
      var tooMany = Math.max(0, available) / unit + 1;
      while (tooMany - fitting > 1) {
        var extents = (fitting + tooMany) / 2;
        if (extents * unit * origin.layout().copies() + newStores.applyAsLong(extents)
            <= available) {
          fitting = extents;
        } else {
          tooMany = extents;
        }
      }
      return oldStores - newStores.applyAsLong(tooMany);
    }

    private Optional<Long> storeMaximum(Volume snapshot) {
      return ClassicSnapshotRotation.policyOf(snapshot, policies)
          .flatMap(policy -> policy.snapshot().storeMaximum())
          .map(maximum -> Math.max(1, maximum.toBytes(snapshot.sizeBytes())));
    }

    private String growthAdvice(Volume origin) {
      return inventory.snapshotsOf(origin.uuid()).stream()
          .flatMap(snapshot -> ClassicSnapshotRotation.policyOf(snapshot, policies).stream())
          .filter(policy ->
              policy.snapshot().onOriginGrowth().orElse(null)
                  != SnapshotSettings.OriginGrowth.DELETE)
          .findFirst()
          .map(policy ->
              ", or set snapshot.onOriginGrowth of policy %s to 'delete'".formatted(policy.id()))
          .orElse("");
    }

    private @Nullable GrowthSettings first(String name, Predicate<GrowthSettings.Target> kind) {
      return rules.stream()
          .filter(rule -> rule.host().matches(host))
          .filter(rule -> kind.test(rule.target()) && rule.target().glob().matchesPath(name))
          .findFirst()
          .orElse(null);
    }

    private static boolean isFor(GrowthSettings.Target target, Volume volume) {
      return target instanceof GrowthSettings.VolumeTarget volumes
          && (volumes.mountPoint().isEmpty()
              || (volume.fileSystem() != null
                  && volume
                      .fileSystem()
                      .mountPoints()
                      .contains(volumes.mountPoint().get().toString())));
    }

    private @Nullable Long fillRate(String uuid, AutoExtendTargetKind target) {
      return forecasts.fillBytesPerHour(host, uuid, target).stream().boxed().findAny().orElse(null);
    }

    /// Striped volumes grow by whole stripes, or the system rounds up, perhaps past the maximum.
    private static AutoExtendInputs.BackingSpace headroom(
        Pool group, RaidLayout layout, long spareMetadataBytes, long freedBytes) {
      return new AutoExtendInputs.BackingSpace(
          group.data().sizeBytes(),
          Math.max(0, group.data().freeBytes() + freedBytes),
          group.unitBytes() * layout.stripes(),
          layout.copies(),
          spareMetadataBytes,
          List.of());
    }

    private static AutoExtendInputs.BackingSpace unlimited(Pool pool) {
      return new AutoExtendInputs.BackingSpace(
          NO_LIMIT_BYTES, NO_LIMIT_BYTES, pool.unitBytes(), 1, 0, List.of());
    }
  }
}
