package io.lumeo.agent.runs;

import io.lumeo.agent.ForecastSource;
import io.lumeo.configuration.GrowthSettings;
import io.lumeo.policies.Amount;
import io.lumeo.policies.GrowthDecision;
import io.lumeo.policies.GrowthFacts;
import io.lumeo.policies.GrowthPolicy;
import io.lumeo.policies.GrowthRule;
import io.lumeo.policies.GrowthTarget;
import io.lumeo.policies.SnapshotAdmission;
import io.lumeo.storage.Change;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Layout;
import io.lumeo.storage.OwnTags;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Usage;
import io.lumeo.storage.Volume;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// A pool, volume or snapshot store with its growth rule and current facts. Pure.
///
/// @param settings the rule that holds for it
/// @param uuid of the pool or volume
/// @param group the uuid of the pool whose free space it grows into
public record GrowthItem(
    GrowthSettings settings, GrowthRule rule, String uuid, String group, GrowthFacts facts) {

  /// The default threshold for pool metadata.
  private static final int METADATA_THRESHOLD_PERCENT = 70;

  /// The metadata step when the pool's step is in bytes, which would be too large.
  private static final Amount METADATA_STEP = new Amount.Percent(20);

  /// The space that the LVM driver keeps free in a group for pool metadata, whatever the rule. It
  /// would refuse a step into it.
  private static final Amount LEAST_RESERVE = new Amount.Percent(5);

  /// The room of objects that take nothing from a group; their pool has its own rule.
  private static final long NO_LIMIT_BYTES = 1L << 60;

  /// All objects on a host that have a rule. The first matching rule applies.
  public static List<GrowthItem> of(
      String host, Inventory inventory, List<GrowthSettings> settings, ForecastSource forecasts) {
    var items = new ArrayList<GrowthItem>();
    for (var pool : inventory.pools()) {
      if (pool.isThin()) {
        pool(host, inventory, pool, settings, forecasts, items);
      }
    }
    for (var volume : inventory.volumes()) {
      if (!OwnTags.isInTrash(volume.tags())) {
        volume(host, inventory, volume, settings, forecasts, items);
      }
    }
    return List.copyOf(items);
  }

  private static @Nullable GrowthSettings first(
      String host,
      String name,
      List<GrowthSettings> settings,
      Predicate<GrowthSettings.Target> kind) {
    return settings.stream()
        .filter(rule ->
            rule.host().matches(host)
                && kind.test(rule.target())
                && rule.target().glob().matchesPath(name))
        .findFirst()
        .orElse(null);
  }

  // --- pools

  private static void pool(
      String host,
      Inventory inventory,
      Pool pool,
      List<GrowthSettings> settings,
      ForecastSource forecasts,
      List<GrowthItem> items) {
    var name = inventory.nameOf(pool);
    var rule = first(host, name, settings, target -> target instanceof GrowthSettings.Pools);
    if (rule == null) {
      return;
    }
    var group = inventory.outermost(pool);
    items.add(
        new GrowthItem(
            rule,
            rule(rule, group.data().sizeBytes()),
            pool.uuid(),
            group.uuid(),
            facts(
                GrowthTarget.POOL_DATA,
                host,
                pool.uuid(),
                name + " data",
                pool.data().sizeBytes(),
                pool.data(),
                null,
                room(pool, group, pool.layout(), 0),
                forecasts,
                pool)));
    var metadata = pool.metadata();
    if (metadata != null) {
      items.add(
          new GrowthItem(
              rule,
              metadataRule(rule),
              pool.uuid(),
              group.uuid(),
              facts(
                  GrowthTarget.POOL_METADATA,
                  host,
                  pool.uuid(),
                  name + " metadata",
                  metadata.sizeBytes(),
                  metadata,
                  pool.traits().metadataLimitBytes(),
                  // The spare for repairs is as large as what it is for.
                  room(pool, group, Layout.PLAIN, metadata.sizeBytes()),
                  forecasts,
                  pool)));
    }
  }

  /// What growth leaves free in a group of so many bytes.
  public static Amount reserve(GrowthSettings settings, long groupBytes) {
    return settings.reserve().of(groupBytes) < LEAST_RESERVE.of(groupBytes)
        ? LEAST_RESERVE
        : settings.reserve();
  }

  private static GrowthRule rule(GrowthSettings settings, long groupBytes) {
    return new GrowthRule(
        settings.mode(),
        settings.thresholdPercent(),
        settings.step(),
        settings.maximumBytes().orElse(null),
        settings.coolDown(),
        reserve(settings, groupBytes),
        settings.leadTime());
  }

  /// Only metadata may grow into the reserve, since a pool without it stops.
  private static GrowthRule metadataRule(GrowthSettings settings) {
    var own = settings.metadata();
    var step = settings.step() instanceof Amount.Percent percent ? percent : METADATA_STEP;
    return new GrowthRule(
        settings.mode(),
        own.map(GrowthSettings.Metadata::thresholdPercent).orElse(METADATA_THRESHOLD_PERCENT),
        own.map(GrowthSettings.Metadata::step).orElse(step),
        own.flatMap(GrowthSettings.Metadata::maximumBytes).orElse(null),
        settings.coolDown(),
        new Amount.Bytes(0),
        settings.leadTime());
  }

  private static GrowthFacts.Room room(
      Pool pool, Pool group, Layout layout, long spareMetadataBytes) {
    return group.uuid().equals(pool.uuid())
        ? unlimited(pool.unitBytes())
        : room(group, layout, spareMetadataBytes);
  }

  /// Striped volumes grow by whole stripes, or the system rounds up, perhaps past the maximum.
  private static GrowthFacts.Room room(Pool group, Layout layout, long spareMetadataBytes) {
    return new GrowthFacts.Room(
        group.data().sizeBytes(),
        group.data().freeBytes(),
        group.unitBytes() * layout.stripes(),
        layout.copies(),
        spareMetadataBytes,
        List.of());
  }

  private static GrowthFacts.Room unlimited(long unitBytes) {
    return new GrowthFacts.Room(NO_LIMIT_BYTES, NO_LIMIT_BYTES, unitBytes, 1, 0, List.of());
  }

  private static GrowthFacts facts(
      GrowthTarget target,
      String host,
      String uuid,
      String name,
      long sizeBytes,
      Usage usage,
      @Nullable Long limitBytes,
      GrowthFacts.Room room,
      ForecastSource forecasts,
      Pool pool) {
    var rate = forecasts.fillBytesPerHour(host, uuid, target);
    return new GrowthFacts(
        target,
        name,
        sizeBytes,
        usage,
        limitBytes,
        room,
        null,
        rate.isPresent() ? Long.valueOf(rate.getAsLong()) : null,
        forecasts.timeToFull(host, uuid, target).orElse(null),
        pool.selfExtension(),
        pool.health(),
        null);
  }

  // --- volumes

  private static void volume(
      String host,
      Inventory inventory,
      Volume volume,
      List<GrowthSettings> settings,
      ForecastSource forecasts,
      List<GrowthItem> items) {
    var name = inventory.nameOf(volume);
    var pool = inventory.pool(volume.pool());
    if (pool.isEmpty()) {
      return;
    }
    if (volume.kind() == Volume.Kind.CLASSIC_SNAPSHOT) {
      var rule = first(host, name, settings, target -> target instanceof GrowthSettings.Stores);
      var store = volume.data();
      if (rule != null && store != null) {
        // The exception table comes on top of the origin's size.
        var limit = volume.sizeBytes() + volume.sizeBytes() / 100 + pool.get().unitBytes();
        items.add(
            item(
                host,
                inventory,
                volume,
                pool.get(),
                rule,
                GrowthTarget.SNAPSHOT_STORE,
                name + " store",
                store.sizeBytes(),
                store,
                limit,
                forecasts));
      }
      return;
    }
    var rule = first(host, name, settings, target -> isFor(target, volume));
    var usage = volume.fileSystem() == null ? null : volume.fileSystem().usage();
    if (rule != null && usage != null) {
      items.add(
          item(
              host,
              inventory,
              volume,
              pool.get(),
              rule,
              GrowthTarget.FILE_SYSTEM,
              name,
              volume.sizeBytes(),
              usage,
              null,
              forecasts));
    }
  }

  private static boolean isFor(GrowthSettings.Target target, Volume volume) {
    return target instanceof GrowthSettings.Volumes volumes
        && (volumes.mountPoint().isEmpty()
            || (volume.fileSystem() != null
                && volumes.mountPoint().get().toString().equals(volume.fileSystem().mountPoint())));
  }

  private static GrowthItem item(
      String host,
      Inventory inventory,
      Volume volume,
      Pool pool,
      GrowthSettings settings,
      GrowthTarget target,
      String name,
      long sizeBytes,
      Usage usage,
      @Nullable Long limitBytes,
      ForecastSource forecasts) {
    var rate = forecasts.fillBytesPerHour(host, volume.uuid(), target);
    var isThin = pool.isThin();
    var room =
        isThin ? unlimited(inventory.outermost(pool).unitBytes()) : room(pool, volume.layout(), 0);
    return new GrowthItem(
        settings,
        rule(settings, room.sizeBytes()),
        volume.uuid(),
        inventory.outermost(pool).uuid(),
        new GrowthFacts(
            target,
            name,
            sizeBytes,
            usage,
            limitBytes,
            room,
            null,
            rate.isPresent() ? Long.valueOf(rate.getAsLong()) : null,
            forecasts.timeToFull(host, volume.uuid(), target).orElse(null),
            null,
            volume.health(),
            target == GrowthTarget.FILE_SYSTEM
                ? SnapshotAdmission.obstacleToGrowth(inventory, volume)
                : null));
  }

  // --- what is asked of it

  /// As people name it: `vg0/thin metadata`.
  public String name() {
    return facts.name();
  }

  /// What is to be done at `now`.
  public GrowthDecision decide(Instant now) {
    return GrowthPolicy.decide(facts, rule, now);
  }

  /// The same if it were full: whether it could grow when it has to.
  public GrowthDecision decideWhenFull(Instant now) {
    var full = new Usage(facts.usage().sizeBytes(), facts.usage().sizeBytes());
    return GrowthPolicy.decide(with(full, facts.room(), null), rule, now);
  }

  /// What has to be free in its group for its next step, the reserve included; 0 if it takes
  /// nothing from there, or its rule has devices to spare.
  public long roomForNextStep() {
    return facts.room().sizeBytes() == NO_LIMIT_BYTES || !settings.spareDevices().isEmpty()
        ? 0
        : GrowthPolicy.roomForNextStep(facts, rule);
  }

  /// The same, with its last growth and its group's spare devices.
  GrowthItem knowing(@Nullable Instant lastGrownAt, List<GrowthFacts.SpareDevice> spares) {
    var room = facts.room();
    var wider =
        new GrowthFacts.Room(
            room.sizeBytes(),
            room.freeBytes(),
            room.unitBytes(),
            room.copies(),
            room.spareMetadataBytes(),
            spares);
    return new GrowthItem(settings, rule, uuid, group, with(facts.usage(), wider, lastGrownAt));
  }

  private GrowthFacts with(Usage usage, GrowthFacts.Room room, @Nullable Instant lastGrownAt) {
    return new GrowthFacts(
        facts.target(),
        facts.name(),
        facts.sizeBytes(),
        usage,
        facts.limitBytes(),
        room,
        lastGrownAt,
        facts.fillBytesPerHour(),
        facts.timeToFull(),
        facts.selfExtension(),
        facts.health(),
        facts.obstacle());
  }

  /// The change that makes it `toBytes` large.
  Change change(long toBytes) {
    return switch (facts.target()) {
      case POOL_DATA -> new Change.ExtendPoolData(uuid, toBytes);
      case POOL_METADATA -> new Change.ExtendPoolMetadata(uuid, toBytes);
      case SNAPSHOT_STORE -> new Change.ExtendSnapshotStore(uuid, toBytes);
      case FILE_SYSTEM -> new Change.ExtendVolume(uuid, toBytes, withFileSystem());
    };
  }

  Change.WithFileSystem withFileSystem() {
    return settings.target() instanceof GrowthSettings.Volumes volumes
            && volumes.fileSystem() == GrowthSettings.FileSystem.GROW
        ? Change.WithFileSystem.GROW
        : Change.WithFileSystem.LEAVE;
  }

  /// The audit verb: `grow.pool-metadata`.
  String verb() {
    return "grow." + facts.target().name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
