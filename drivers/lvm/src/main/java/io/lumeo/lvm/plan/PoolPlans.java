package io.lumeo.lvm.plan;

import io.lumeo.common.text.Words;
import io.lumeo.lvm.LvmCommand;
import io.lumeo.lvm.inventory.UsageMapping;
import io.lumeo.lvm.plan.Condition.Kind;
import io.lumeo.lvm.report.VolumeRow;
import io.lumeo.storage.Pool.SelfExtension;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.Refused;
import io.lumeo.storage.naming.OwnTags;
import io.lumeo.storage.plan.Change.CreateThinPool;
import io.lumeo.storage.plan.Change.ExtendPoolData;
import io.lumeo.storage.plan.Change.ExtendPoolMetadata;
import io.lumeo.storage.plan.Change.RepairPoolMetadata;
import io.lumeo.storage.plan.Change.SetDiscards;
import io.lumeo.storage.plan.Change.SetErrorIfNoSpace;
import io.lumeo.storage.plan.Change.SetSelfExtension;
import io.lumeo.storage.plan.Draft;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Plans for thin pools: data, metadata and its repair spare, options and autoextend.
record PoolPlans(PlanContext context, LvmPlanBuilder builder) {
  /// LVM's estimate of metadata per chunk.
  private static final long METADATA_BYTES_PER_CHUNK = 64;

  /// Beyond this LVM chooses larger chunks instead of more metadata.
  private static final long USUAL_METADATA_LIMIT_BYTES = 128L << 20;

  private static final long SMALLEST_CHUNK_BYTES = 64L << 10;
  private static final long LARGEST_CHUNK_BYTES = 1L << 30;
  private static final Set<String> DISCARDS = Set.of("ignore", "nopassdown", "passdown");

  /// A profile under which LVM never extends, whatever the host's settings say.
  private static final String NEVER = "lumeo-never";

  /// LVM's suffix for a pool's metadata from before a repair.
  static final String OLD_METADATA = "_meta0";

  /// As text, metadata take several times their size.
  private static final long LARGEST_DUMPED_BYTES = 256L << 20;

  Draft<Step> create(CreateThinPool change) throws StorageFailure {
    builder.reserveName(change.name());

    if (change.dataBytes() <= 0) {
      throw new Refused("a pool is larger than nothing");
    }
    long chunk = chunkBytes(change);
    Guards.chunkSize(chunk);
    long data = context.extents(change.dataBytes());
    long metadata = metadataExtents(change, chunk);
    long spare = Math.max(0, metadata - context.spareExtents());
    context.checkRoom(data, change.dataDevices());
    context.checkRoom(metadata, change.metadataDevices());
    context.checkRoom(data + metadata + spare, List.of());
    if (change.profile() != null) {
      Names.checkFile(change.profile());
    }
    builder.backUp();
    if (change.metadataDevices().isEmpty()) {
      whole(change, data, metadata, chunk);
    } else {
      fromParts(change, data, metadata, chunk);
    }
    return builder
        .expect(
            "a thin pool %s: %s of data, %s of metadata, chunks of %s",
            context.in(change.name()),
            context.size(data),
            context.size(metadata),
            Words.bytes(chunk))
        .expect(
            "%s: %d extents taken, %d of them for the spare of the metadata",
            context.groupName(), data + metadata + spare, spare)
        .note("the size of chunks is for life")
        .build();
  }

  /// As LVM does it: the smallest chunks whose metadata stay below its usual limit.
  private static long chunkBytes(CreateThinPool change) {
    if (change.chunkBytes() != null) {
      return change.chunkBytes();
    }
    long chunk = SMALLEST_CHUNK_BYTES;
    while (chunk < LARGEST_CHUNK_BYTES
        && change.dataBytes() / chunk * METADATA_BYTES_PER_CHUNK > USUAL_METADATA_LIMIT_BYTES) {
      chunk *= 2;
    }
    return chunk;
  }

  private long metadataExtents(CreateThinPool change, long chunk) throws Refused {
    long bytes =
        change.metadataBytes() != null
            ? change.metadataBytes()
            : usualMetadataBytes(change.dataBytes(), chunk);
    Guards.metadataSize(bytes);
    return context.extents(bytes);
  }

  private void whole(CreateThinPool change, long data, long metadata, long chunk)
      throws StorageFailure {
    var arguments =
        new ArrayList<>(List.of("-y", "--type", "thin-pool", "-l", Long.toString(data)));
    arguments.addAll(List.of("--poolmetadatasize", metadata * context.extentBytes() + "b"));
    arguments.addAll(List.of("-c", chunk + "b"));
    arguments.addAll(profileOptions(change.profile()));
    arguments.addAll(List.of("-n", change.name()));
    arguments.addAll(SnapshotPlans.tagsOf(context, builder.newTags(change.tags())));
    arguments.add(context.groupName());
    arguments.addAll(change.dataDevices());
    var title = "make the thin pool %s".formatted(context.in(change.name()));
    builder.step(VolumePlans.creation(context, title, change.name(), Kind.POOL, arguments));
  }

  private static List<String> profileOptions(@Nullable String profile) {
    return profile == null ? List.of() : List.of("--metadataprofile", profile);
  }

  /// LVM takes one list of devices for a pool. To have data and metadata on devices of their own,
  /// both are made as volumes first and then made into a pool.
  private void fromParts(CreateThinPool change, long data, long metadata, long chunk)
      throws StorageFailure {
    var metadataName = "lumeo-meta-" + context.id().brief();
    builder.reserveName(metadataName);
    builder
        .step(part(change, change.name(), data, change.dataDevices()))
        .step(part(change, metadataName, metadata, change.metadataDevices()));
    var pool = context.in(change.name());
    var arguments = new ArrayList<>(List.of("-y", "--type", "thin-pool", "-c", chunk + "b"));
    arguments.addAll(List.of("--poolmetadata", context.in(metadataName)));
    arguments.addAll(profileOptions(change.profile()));
    arguments.add(pool);
    var tags = new ArrayList<>(SnapshotPlans.tagsOf(context, builder.newTags(change.tags())));
    tags.add(pool);
    builder
        .step(
            Step.of(
                    "make them the pool %s".formatted(pool),
                    LvmCommand.of("lvconvert", arguments),
                    new Condition.IsPool(context.groupUuid(), change.name()))
                .requiring(
                    context.made(change.name(), Kind.THICK), context.made(metadataName, Kind.THICK))
                .undoneBy(LvmCommand.of("lvremove", "-y", pool)))
        .step(
            Step.of(
                "tag %s".formatted(pool),
                LvmCommand.of("lvchange", tags),
                context.made(change.name(), Kind.POOL)));
  }

  private Step part(CreateThinPool change, String name, long extents, List<String> devices)
      throws StorageFailure {
    var arguments = new ArrayList<>(List.of("-y", "-Wy", "-l", Long.toString(extents), "-n", name));
    arguments.addAll(SnapshotPlans.tagsOf(context, builder.newTags(change.tags())));
    arguments.add(context.groupName());
    arguments.addAll(devices);
    return VolumePlans.creation(context, name, Kind.THICK, arguments);
  }

  Draft<Step> extendData(ExtendPoolData change) throws StorageFailure {
    var pool = pool(change.pool());
    Guards.poolIsHealthy(context.host(), pool);
    Guards.isGrowth(
        context, "the data of " + pool.fullName(), pool.sizeBytes(), change.sizeBytes());
    builder.touching(pool);
    long now = context.extents(pool.sizeBytes());
    long wanted = context.extents(change.sizeBytes());
    if (wanted == now) {
      return builder.alreadySo("the data of %s are as large already".formatted(pool.fullName()));
    }
    var demand = SpaceDemand.of(part(pool, "data_lv", "_tdata"), wanted - now);
    demand.checkRoom(context);
    long extents = now + demand.extents();
    long followed = extendedWithIt(pool, extents);
    if (followed > 0) {
      context.checkRoomWithReserve(demand.taken() + followed);
      builder.expect(
          "%s: %d extents more for its metadata and their spare, which LVM extends with it",
          context.groupName(), followed);
    }
    var title = "extend the data of %s to %s".formatted(pool.fullName(), context.size(extents));
    return builder
        .backUp()
        .step(GrowthPlans.extension(context, title, pool, extents))
        .expect(
            "%s: data %s → %s",
            pool.fullName(), Words.bytes(pool.sizeBytes()), context.size(extents))
        .expect("%s: %d extents taken", context.groupName(), demand.taken())
        .note("a pool is never made smaller again")
        .build();
  }

  /// The extra extents that LVM takes when a pool's data outgrow its metadata estimate.
  private long extendedWithIt(VolumeRow pool, long dataExtents) throws StorageFailure {
    long chunk = UsageMapping.chunkBytes(pool);
    if (chunk == 0) {
      return 0;
    }
    long wanted = context.extents(usualMetadataBytes(dataExtents * context.extentBytes(), chunk));
    long now = context.extents(pool.metadataBytes());
    if (wanted <= now) {
      return 0;
    }
    var demand = SpaceDemand.of(part(pool, "metadata_lv", "_tmeta"), wanted - now);
    return demand.taken() + Math.max(0, now + demand.extents() - context.spareExtents());
  }

  private static long usualMetadataBytes(long dataBytes, long chunkBytes) {
    return Math.clamp(
        Math.ceilDiv(dataBytes, chunkBytes) * METADATA_BYTES_PER_CHUNK,
        Guards.SMALLEST_METADATA_BYTES,
        Guards.LARGEST_METADATA_BYTES);
  }

  private VolumeRow pool(String uuid) throws StorageFailure {
    var pool = context.volume(uuid);
    Guards.isAPool(pool);
    Guards.settled(pool);
    return pool;
  }

  /// The hidden volume that is a pool's data or metadata, behind its cache if it has one.
  private VolumeRow part(VolumeRow pool, String field, String suffix) {
    var named = pool.row().text(field).replaceAll("[\\[\\]]", "");
    var name = named.isEmpty() ? pool.name() + suffix : named;
    return context
        .group()
        .volume(name)
        .map(context.group()::behindCache)
        .orElse(new VolumeRow(pool.row(), List.of()));
  }

  Draft<Step> extendMetadata(ExtendPoolMetadata change) throws StorageFailure {
    var pool = pool(change.pool());
    Guards.poolTakesMetadata(context.host(), pool);
    Guards.isGrowth(
        context, "the metadata of " + pool.fullName(), pool.metadataBytes(), change.sizeBytes());
    Guards.metadataSize(change.sizeBytes());
    builder.touching(pool);
    long now = context.extents(pool.metadataBytes());
    long wanted = context.extents(change.sizeBytes());
    if (wanted == now) {
      return builder.alreadySo(
          "the metadata of %s are as large already".formatted(pool.fullName()));
    }
    var demand = SpaceDemand.of(part(pool, "metadata_lv", "_tmeta"), wanted - now);
    long extents = now + demand.extents();
    long spare = Math.max(0, extents - context.spareExtents());
    demand.checkRoomWithReserve(context, spare);
    var size = extents * context.extentBytes();
    return builder
        .backUp()
        .step(
            Step.on(
                pool,
                "extend the metadata of %s to %s".formatted(pool.fullName(), context.size(extents)),
                LvmCommand.of("lvextend", "--poolmetadatasize", size + "b", pool.fullName()),
                new Condition.MetadataSized(pool.uuid(), pool.fullName(), size)))
        .expect(
            "%s: metadata %s → %s",
            pool.fullName(), Words.bytes(pool.metadataBytes()), context.size(extents))
        .expect(
            "%s: up to %d extents taken, %d of them for the spare of the metadata",
            context.groupName(), demand.taken() + spare, spare)
        .note("the index of the new space takes a little of it at once")
        .build();
  }

  Draft<Step> repair(RepairPoolMetadata change) throws StorageFailure {
    var pool = pool(change.pool());
    Guards.isWhollyInactive(context, pool);
    Guards.wasNotRepaired(context, pool);
    if (context.spareExtents() < context.extents(pool.metadataBytes())) {
      throw new Refused(
          "%s has no spare as large as the metadata of %s to repair them into; keep that much free in the group and let LVM make one: lvconvert --repair %s"
              .formatted(context.groupName(), pool.fullName(), pool.fullName()));
    }
    var old = pool.name() + OLD_METADATA;
    var tags = List.of(OwnTags.REPAIRED, OwnTags.run(context.id()));
    builder.touching(pool).backUp();
    if (pool.metadataBytes() <= LARGEST_DUMPED_BYTES) {
      dumpMetadata(pool);
    } else {
      builder.note("its metadata are too large to be kept as text beside the backup of the group");
    }
    return builder
        .step(
            Step.of(
                    "repair the metadata of %s".formatted(pool.fullName()),
                    LvmCommand.of("lvconvert", "--repair", pool.fullName()),
                    new Condition.Present(context.groupUuid(), old))
                .requiring(
                    new Condition.Named(pool.uuid(), pool.name()),
                    new Condition.Active(pool.uuid(), pool.fullName(), false),
                    new Condition.NameFree(context.groupUuid(), old))
                .within(Step.LONG))
        .step(
            Step.of(
                "tag the metadata as they were before",
                LvmCommand.of("lvchange", VolumePlans.tagOptions(tags, List.of(), context.in(old))),
                context.made(old, Kind.THICK)))
        .expect("%s has metadata that were rebuilt from what could be read", pool.fullName())
        .expect("what they were before is kept in %s", context.in(old))
        .note("activate the pool and check every file system in it before anything is written")
        .note("what could not be read is lost: compare thin_dump of %s", context.in(old))
        .build();
  }

  /// Dumps a pool's readable metadata beside the group's backup, safe from faults of the group. LVM
  /// allows this only while the pool is inactive.
  private void dumpMetadata(VolumeRow pool) {
    var metadata = part(pool, "metadata_lv", "_tmeta");
    var name = metadata.fullName();
    var file =
        context.rules().backupDirectory().resolve(builder.backupName().dumpFileName()).toString();
    var deactivate = LvmCommand.of("lvchange", "-an", name);
    builder
        .step(
            Step.of(
                    "let %s be read".formatted(name),
                    LvmCommand.of("lvchange", "-y", "-ay", name),
                    new Condition.Active(metadata.uuid(), name, true))
                .undoneBy(deactivate))
        .step(
            Step.harmless(
                    "write down what %s holds, as far as it can be read".formatted(name),
                    List.of("thin_dump", "--repair", "-o", file, metadata.deviceMapperPath()))
                .acceptingExits(0, 1)
                .within(Step.LONG))
        .step(
            Step.harmless("pack that", List.of("gzip", "-f", file))
                .acceptingExits(0, 1)
                .within(Step.LONG))
        .step(
            Step.of(
                    "let go of %s".formatted(name),
                    deactivate,
                    new Condition.Active(metadata.uuid(), name, false))
                .leavingNothing())
        .expect("what could be read of the metadata is kept in %s.gz", file);
  }

  Draft<Step> setDiscards(SetDiscards change) throws StorageFailure {
    var pool = pool(change.pool());
    if (!DISCARDS.contains(change.mode())) {
      throw new Refused(
          "'%s' is no way to treat discards; choose ignore, nopassdown or passdown"
              .formatted(Words.printable(change.mode())));
    }
    builder.touching(pool);
    var now = pool.discards();
    if (now.equals(change.mode())) {
      return builder.alreadySo("%s does so already".formatted(pool.fullName()));
    }
    if (pool.active() && (now.equals("ignore") || change.mode().equals("ignore"))) {
      throw new Refused(
          "%s is active, and LVM turns discards on or off only while a pool is inactive; deactivate its volumes and it first"
              .formatted(pool.fullName()));
    }
    return builder
        .backUp()
        .step(
            Step.on(
                    pool,
                    "let %s treat discards as %s".formatted(pool.fullName(), change.mode()),
                    LvmCommand.of("lvchange", "--discards", change.mode(), pool.fullName()),
                    new Condition.Discards(pool.uuid(), pool.fullName(), change.mode()))
                .undoneBy(LvmCommand.of("lvchange", "--discards", now, pool.fullName())))
        .expect("%s: discards %s → %s", pool.fullName(), now, change.mode())
        .build();
  }

  Draft<Step> setErrorIfNoSpace(SetErrorIfNoSpace change) throws StorageFailure {
    var pool = pool(change.pool());
    var name = pool.fullName();
    builder.touching(pool);
    if (pool.errorsWhenFull() == change.enabled()) {
      return builder.alreadySo("%s does so already".formatted(name));
    }
    Guards.poolIsHealthy(context.host(), pool);
    var done = new Condition.ErrorsWhenFull(pool.uuid(), name, change.enabled());
    return builder
        .backUp()
        .step(
            Step.on(
                    pool,
                    "set what %s does when it is full".formatted(name),
                    errorWhenFull(name, change.enabled()),
                    done)
                .undoneBy(errorWhenFull(name, !change.enabled())))
        .expect("%s", done.words())
        .build();
  }

  private static List<String> errorWhenFull(String pool, boolean enabled) {
    return LvmCommand.of("lvchange", "--errorwhenfull", enabled ? "y" : "n", pool);
  }

  Draft<Step> setSelfExtension(SetSelfExtension change) throws StorageFailure {
    var pool = pool(change.pool());
    var rule = change.rule();
    checkRule(rule);
    if (rule != null && !context.host().settings().monitoring()) {
      throw new Refused(
          "LVM is told to watch nothing on this host (activation/monitoring=0), so it would never extend %s; set it to 1 in lvm.conf first"
              .formatted(pool.fullName()));
    }
    builder.touching(pool).backUp();
    var profile =
        rule == null ? NEVER : "lumeo-%d-%d".formatted(rule.thresholdPercent(), rule.stepPercent());
    var directory = context.host().settings().profileDirectory();
    builder
        .step(
            Step.harmless(
                "make the directory for profiles", List.of("mkdir", "-p", "-m", "755", directory)))
        .step(writeProfile(directory, profile, rule))
        .step(
            Step.on(
                    pool,
                    "let %s follow the profile %s".formatted(pool.fullName(), profile),
                    LvmCommand.of("lvchange", "--metadataprofile", profile, pool.fullName()),
                    new Condition.HasProfile(pool.uuid(), pool.fullName(), profile))
                .undoneBy(formerProfile(pool)));
    if (rule == null) {
      return builder.expect("LVM does not extend %s by itself", pool.fullName()).build();
    }
    builder.step(
        Step.of(
                "let dmeventd watch %s".formatted(pool.fullName()),
                LvmCommand.of("lvchange", "--monitor", "y", pool.fullName()),
                new Condition.Monitored(pool.uuid(), pool.fullName()))
            .requiring(new Condition.Active(pool.uuid(), pool.fullName(), true)));
    if (rule.maximumBytes() != null) {
      builder.note(
          "LVM knows no maximum: that %s stays below %s is watched, not enforced",
          pool.fullName(), Words.bytes(rule.maximumBytes()));
    }
    return builder
        .expect(
            "LVM extends %s by %d %% when it is %d %% full",
            pool.fullName(), rule.stepPercent(), rule.thresholdPercent())
        .note("above %d %% LVM makes no new thin volume or snapshot in it", rule.thresholdPercent())
        .build();
  }

  private static void checkRule(@Nullable SelfExtension rule) throws Refused {
    if (rule != null
        && (rule.thresholdPercent() < 50
            || rule.thresholdPercent() > 99
            || rule.stepPercent() < 1
            || rule.stepPercent() > 1000)) {
      throw new Refused(
          "LVM extends at 50 to 99 %% by 1 to 1000 %%, not at %d %% by %d %%"
              .formatted(rule.thresholdPercent(), rule.stepPercent()));
    }
  }

  private static Step writeProfile(String directory, String name, @Nullable SelfExtension rule)
      throws Refused {
    Names.checkFile(name);
    var file = directory + "/" + name + ".profile";
    var text =
        """
        # Written by Lumeo; the name says what is in it.
        activation {
        	thin_pool_autoextend_threshold=%d
        	thin_pool_autoextend_percent=%d
        }
        """
            .formatted(
                rule == null ? 100 : rule.thresholdPercent(),
                rule == null ? 20 : rule.stepPercent());
    return Step.harmless("write the profile %s".formatted(file), List.of("tee", file))
        .reading(text);
  }

  private static List<String> formerProfile(VolumeRow pool) {
    return pool.profile().isEmpty()
        ? LvmCommand.of("lvchange", "--detachprofile", pool.fullName())
        : LvmCommand.of("lvchange", "--metadataprofile", pool.profile(), pool.fullName());
  }
}
