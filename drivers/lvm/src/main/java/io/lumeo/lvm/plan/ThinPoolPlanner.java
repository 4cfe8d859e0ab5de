package io.lumeo.lvm.plan;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.lvm.LvmCommandBuilder;
import io.lumeo.lvm.inventory.VolumeUsageCalculator;
import io.lumeo.lvm.plan.PlanStepCondition.CreatedVolumeKind;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.problem.Message;
import io.lumeo.storage.Pool.AutoExtendRule;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Change.CreateThinPool;
import io.lumeo.storage.plan.Change.ExtendPoolData;
import io.lumeo.storage.plan.Change.ExtendPoolMetadata;
import io.lumeo.storage.plan.Change.RepairPoolMetadata;
import io.lumeo.storage.plan.ExecutablePlan;
import io.lumeo.storage.property.AutoExtend;
import io.lumeo.storage.property.PropertyTable;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Plans for thin pools: data, metadata and its repair spare, options and autoextend.
record ThinPoolPlanner(LvmPlanContext context, LvmPlanBuilder builder) {
  /// LVM's estimate of metadata per chunk.
  private static final long METADATA_BYTES_PER_CHUNK = 64;

  /// Beyond this LVM chooses larger chunks instead of more metadata.
  private static final long DEFAULT_METADATA_LIMIT_BYTES = 128L << 20;

  private static final long MIN_CHUNK_BYTES = 64L << 10;
  private static final long MAX_CHUNK_BYTES = 1L << 30;

  /// A profile under which LVM never extends, whatever the host's settings say.
  private static final String NEVER_EXTEND_PROFILE = "lumeo-never";

  /// LVM's suffix for a pool's metadata from before a repair.
  static final String OLD_METADATA = "_meta0";

  /// A text dump is several times larger than the metadata.
  private static final long MAX_DUMP_BYTES = 256L << 20;

  ExecutablePlan<LvmPlanStep> create(CreateThinPool change) throws StorageException {
    builder.reserveName(change.name());

    if (change.dataBytes() <= 0) {
      throw new Refused(Message.of("the pool size must be positive"));
    }
    long chunk = chunkBytes(change);
    LvmChangeValidator.checkChunkSize(chunk);
    long data = context.extents(change.dataBytes());
    long metadata = metadataExtents(change, chunk);
    long spare = Math.max(0, metadata - context.spareExtents());
    context.checkFreeSpace(data, change.dataDevices());
    context.checkFreeSpace(metadata, change.metadataDevices());
    context.checkFreeSpace(data + metadata + spare, List.of());
    if (change.profile() != null) {
      LvmNameValidator.checkFile(change.profile());
    }
    builder.backUp();
    if (change.metadataDevices().isEmpty()) {
      createDirectly(change, data, metadata, chunk);
    } else {
      createFromVolumes(change, data, metadata, chunk);
    }
    return builder
        .expect(
            "a thin pool %s: %s of data, %s of metadata, chunks of %s",
            context.qualify(change.name()),
            context.formatSize(data),
            context.formatSize(metadata),
            HumanFormat.bytes(chunk))
        .expect(
            "%s: %d extents will be allocated, %d of them for the metadata spare (a volume"
                + " reserved for pool repairs)",
            context.groupName(), data + metadata + spare, spare)
        .note("the chunk size cannot be changed later")
        .build();
  }

  /// Like LVM, chooses the smallest chunk size that keeps the metadata below the default limit.
  private static long chunkBytes(CreateThinPool change) {
    if (change.chunkBytes() != null) {
      return change.chunkBytes();
    }
    long chunk = MIN_CHUNK_BYTES;
    while (chunk < MAX_CHUNK_BYTES
        && change.dataBytes() / chunk * METADATA_BYTES_PER_CHUNK > DEFAULT_METADATA_LIMIT_BYTES) {
      chunk *= 2;
    }
    return chunk;
  }

  private long metadataExtents(CreateThinPool change, long chunk) throws Refused {
    long bytes =
        change.metadataBytes() != null
            ? change.metadataBytes()
            : defaultMetadataBytes(change.dataBytes(), chunk);
    LvmChangeValidator.checkMetadataSize(bytes);
    return context.extents(bytes);
  }

  private void createDirectly(CreateThinPool change, long data, long metadata, long chunk)
      throws StorageException {
    var arguments =
        new ArrayList<>(List.of("-y", "--type", "thin-pool", "-l", Long.toString(data)));
    arguments.addAll(List.of("--poolmetadatasize", metadata * context.extentBytes() + "b"));
    arguments.addAll(List.of("-c", chunk + "b"));
    arguments.addAll(profileOptions(change.profile()));
    arguments.addAll(List.of("-n", change.name()));
    arguments.addAll(LvmSnapshotPlanner.addTagOptions(context, builder.newTags(change.tags())));
    arguments.add(context.groupName());
    arguments.addAll(change.dataDevices());
    var title = Message.of("create thin pool %s", context.qualify(change.name()));
    builder.step(
        LvmVolumePlanner.createStep(
            context, title, change.name(), CreatedVolumeKind.POOL, arguments));
  }

  private static List<String> profileOptions(@Nullable String profile) {
    return profile == null ? List.of() : List.of("--metadataprofile", profile);
  }

  /// LVM accepts only one device list per pool. To place data and metadata on separate devices,
  /// both are created as volumes and then converted.
  private void createFromVolumes(CreateThinPool change, long data, long metadata, long chunk)
      throws StorageException {
    var metadataName = "lumeo-meta-" + context.id().shortId();
    builder.reserveName(metadataName);
    builder
        .step(part(change, change.name(), data, change.dataDevices()))
        .step(part(change, metadataName, metadata, change.metadataDevices()));
    var pool = context.qualify(change.name());
    var arguments = new ArrayList<>(List.of("-y", "--type", "thin-pool", "-c", chunk + "b"));
    arguments.addAll(List.of("--poolmetadata", context.qualify(metadataName)));
    arguments.addAll(profileOptions(change.profile()));
    arguments.add(pool);
    var tags =
        new ArrayList<>(LvmSnapshotPlanner.addTagOptions(context, builder.newTags(change.tags())));
    tags.add(pool);
    builder
        .step(
            LvmPlanStep.of(
                    Message.of("convert the volumes to thin pool %s", pool),
                    LvmCommandBuilder.of("lvconvert", arguments),
                    new PlanStepCondition.IsPool(context.groupUuid(), change.name()))
                .withPreconditions(
                    context.createdCondition(change.name(), CreatedVolumeKind.THICK),
                    context.createdCondition(metadataName, CreatedVolumeKind.THICK))
                .withUndo(LvmCommandBuilder.of("lvremove", "-y", pool)))
        .step(
            LvmPlanStep.of(
                Message.of("tag %s", pool),
                LvmCommandBuilder.of("lvchange", tags),
                context.createdCondition(change.name(), CreatedVolumeKind.POOL)));
  }

  private LvmPlanStep part(CreateThinPool change, String name, long extents, List<String> devices)
      throws StorageException {
    var arguments = new ArrayList<>(List.of("-y", "-Wy", "-l", Long.toString(extents), "-n", name));
    arguments.addAll(LvmSnapshotPlanner.addTagOptions(context, builder.newTags(change.tags())));
    arguments.add(context.groupName());
    arguments.addAll(devices);
    return LvmVolumePlanner.createStep(context, name, CreatedVolumeKind.THICK, arguments);
  }

  ExecutablePlan<LvmPlanStep> extendData(ExtendPoolData change) throws StorageException {
    var pool = pool(change.pool());
    LvmChangeValidator.requireHealthyPool(context.host(), pool);
    LvmChangeValidator.requireNoShrink(
        context,
        Message.of("the data of %s", pool.fullName()),
        pool.sizeBytes(),
        change.sizeBytes());
    builder.affects(pool);
    long now = context.extents(pool.sizeBytes());
    long wanted = context.extents(change.sizeBytes());
    if (wanted == now) {
      return builder.noChange(Message.of("the data of %s already has this size", pool.fullName()));
    }
    var demand = LvmExtentRequirement.of(part(pool, "data_lv", "_tdata"), wanted - now);
    demand.checkFreeSpace(context);
    long extents = now + demand.extents();
    long implied = impliedMetadataExtents(pool, extents);
    if (implied > 0) {
      context.checkFreeSpaceWithReserve(demand.physicalExtents() + implied);
      builder.expect(
          "%s: %d more extents for the metadata and its spare, which LVM also extends",
          context.groupName(), implied);
    }
    var title =
        Message.of("extend the data of %s to %s", pool.fullName(), context.formatSize(extents));
    return builder
        .backUp()
        .step(VolumeGrowthPlanner.extendStep(context, title, pool, extents))
        .expect(
            "%s: data %s → %s",
            pool.fullName(), HumanFormat.bytes(pool.sizeBytes()), context.formatSize(extents))
        .expect("%s: %d extents will be allocated", context.groupName(), demand.physicalExtents())
        .note("the pool cannot be shrunk afterwards")
        .build();
  }

  /// The extra extents that LVM takes when a pool's data outgrow its metadata estimate.
  private long impliedMetadataExtents(LogicalVolumeRow pool, long dataExtents)
      throws StorageException {
    long chunk = VolumeUsageCalculator.chunkBytes(pool);
    if (chunk == 0) {
      return 0;
    }
    long wanted = context.extents(defaultMetadataBytes(dataExtents * context.extentBytes(), chunk));
    long now = context.extents(pool.metadataBytes());
    if (wanted <= now) {
      return 0;
    }
    var demand = LvmExtentRequirement.of(part(pool, "metadata_lv", "_tmeta"), wanted - now);
    return demand.physicalExtents() + Math.max(0, now + demand.extents() - context.spareExtents());
  }

  private static long defaultMetadataBytes(long dataBytes, long chunkBytes) {
    return Math.clamp(
        Math.ceilDiv(dataBytes, chunkBytes) * METADATA_BYTES_PER_CHUNK,
        LvmChangeValidator.MIN_METADATA_BYTES,
        LvmChangeValidator.MAX_METADATA_BYTES);
  }

  private LogicalVolumeRow pool(String uuid) throws StorageException {
    var pool = context.volume(uuid);
    LvmChangeValidator.requireThinPool(pool);
    LvmChangeValidator.requireStable(pool);
    return pool;
  }

  /// The hidden volume that is a pool's data or metadata, behind its cache if it has one.
  private LogicalVolumeRow part(LogicalVolumeRow pool, String field, String suffix) {
    var named = pool.row().text(field).replaceAll("[\\[\\]]", "");
    var name = named.isEmpty() ? pool.name() + suffix : named;
    return context
        .group()
        .volume(name)
        .map(context.group()::uncached)
        .orElse(new LogicalVolumeRow(pool.row(), List.of()));
  }

  ExecutablePlan<LvmPlanStep> extendMetadata(ExtendPoolMetadata change) throws StorageException {
    var pool = pool(change.pool());
    LvmChangeValidator.requireExtendableMetadata(context.host(), pool);
    LvmChangeValidator.requireNoShrink(
        context,
        Message.of("the metadata of %s", pool.fullName()),
        pool.metadataBytes(),
        change.sizeBytes());
    LvmChangeValidator.checkMetadataSize(change.sizeBytes());
    builder.affects(pool);
    long now = context.extents(pool.metadataBytes());
    long wanted = context.extents(change.sizeBytes());
    if (wanted == now) {
      return builder.noChange(
          Message.of("the metadata of %s already has this size", pool.fullName()));
    }
    var demand = LvmExtentRequirement.of(part(pool, "metadata_lv", "_tmeta"), wanted - now);
    long extents = now + demand.extents();
    long spare = Math.max(0, extents - context.spareExtents());
    demand.checkFreeSpaceWithReserve(context, spare);
    var size = extents * context.extentBytes();
    return builder
        .backUp()
        .step(
            LvmPlanStep.on(
                pool,
                Message.of(
                    "extend the metadata of %s to %s",
                    pool.fullName(), context.formatSize(extents)),
                LvmCommandBuilder.of("lvextend", "--poolmetadatasize", size + "b", pool.fullName()),
                new PlanStepCondition.MetadataSizeAtLeast(pool.uuid(), pool.fullName(), size)))
        .expect(
            "%s: metadata %s → %s",
            pool.fullName(), HumanFormat.bytes(pool.metadataBytes()), context.formatSize(extents))
        .expect(
            "%s: up to %d extents will be allocated, %d of them for the metadata spare (a"
                + " volume reserved for pool repairs)",
            context.groupName(), demand.physicalExtents() + spare, spare)
        .note("a small part of the new metadata space is used immediately to track that space")
        .build();
  }

  ExecutablePlan<LvmPlanStep> repair(RepairPoolMetadata change) throws StorageException {
    var pool = pool(change.pool());
    LvmChangeValidator.requireInactivePool(context, pool);
    LvmChangeValidator.requireNoPriorRepair(context, pool);
    if (context.spareExtents() < context.extents(pool.metadataBytes())) {
      throw new Refused(
          Message.of(
              "%s has no spare metadata volume large enough to repair the metadata of %s; free"
                  + " enough space in the volume group and run: lvconvert --repair %s",
              context.groupName(), pool.fullName(), pool.fullName()));
    }
    var old = pool.name() + OLD_METADATA;
    var tags = List.of(VolumeTags.REPAIRED, VolumeTags.planTag(context.id()));
    builder.affects(pool).backUp();
    if (pool.metadataBytes() <= MAX_DUMP_BYTES) {
      dumpMetadata(pool);
    } else {
      builder.note("the pool metadata is too large to be dumped with the volume group backup");
    }
    return builder
        .step(
            LvmPlanStep.of(
                    Message.of("repair the metadata of %s", pool.fullName()),
                    LvmCommandBuilder.of("lvconvert", "--repair", pool.fullName()),
                    new PlanStepCondition.Present(context.groupUuid(), old))
                .withPreconditions(
                    new PlanStepCondition.Named(pool.uuid(), pool.name()),
                    new PlanStepCondition.Active(pool.uuid(), pool.fullName(), false),
                    new PlanStepCondition.NameFree(context.groupUuid(), old))
                .withTimeout(LvmPlanStep.LONG_TIMEOUT))
        .step(
            LvmPlanStep.of(
                Message.of("tag the old metadata"),
                LvmCommandBuilder.of(
                    "lvchange", LvmVolumePlanner.tagOptions(tags, List.of(), context.qualify(old))),
                context.createdCondition(old, CreatedVolumeKind.THICK)))
        .expect("the metadata of %s is rebuilt from its readable parts", pool.fullName())
        .expect("the old metadata is kept in %s", context.qualify(old))
        .note("activate the pool and check every file system in it before anything is written")
        .note(
            "unreadable block mappings are lost; to find them, compare the result with the"
                + " thin_dump output of %s",
            context.qualify(old))
        .build();
  }

  /// Dumps a pool's readable metadata to the backup directory, safe from faults of the volume
  /// group. LVM allows this only while the pool is inactive.
  private void dumpMetadata(LogicalVolumeRow pool) {
    var metadata = part(pool, "metadata_lv", "_tmeta");
    var name = metadata.fullName();
    var file =
        context.rules().backupDirectory().resolve(builder.backupName().dumpFileName()).toString();
    var deactivate = LvmCommandBuilder.of("lvchange", "-an", name);
    builder
        .step(
            LvmPlanStep.of(
                    Message.of("activate %s for reading", name),
                    LvmCommandBuilder.of("lvchange", "-y", "-ay", name),
                    new PlanStepCondition.Active(metadata.uuid(), name, true))
                .withUndo(deactivate))
        .step(
            LvmPlanStep.harmless(
                    Message.of("dump the readable content of %s", name),
                    List.of("thin_dump", "--repair", "-o", file, metadata.deviceMapperPath()))
                .withSuccessCodes(0, 1)
                .withTimeout(LvmPlanStep.LONG_TIMEOUT))
        .step(
            LvmPlanStep.harmless(Message.of("compress the dump"), List.of("gzip", "-f", file))
                .withSuccessCodes(0, 1)
                .withTimeout(LvmPlanStep.LONG_TIMEOUT))
        .step(
            LvmPlanStep.of(
                    Message.of("deactivate %s", name),
                    deactivate,
                    new PlanStepCondition.Active(metadata.uuid(), name, false))
                .asHarmless())
        .expect("the readable metadata is saved in %s.gz", file);
  }

  ExecutablePlan<LvmPlanStep> setProperties(Change.SetProperties change) throws StorageException {
    var pool = pool(change.target());
    var wanted = change.properties();
    builder.affects(pool);
    if (wanted.has(PropertyTable.DISCARD)) {
      setDiscards(pool, wanted.format(PropertyTable.DISCARD));
    }
    if (wanted.has(PropertyTable.ERROR_IF_NO_SPACE)) {
      setErrorIfNoSpace(pool, wanted.get(PropertyTable.ERROR_IF_NO_SPACE));
    }
    if (wanted.has(PropertyTable.AUTO_EXTEND)) {
      setAutoExtend(pool, toRule(wanted.get(PropertyTable.AUTO_EXTEND)));
    }
    return builder.setProperties(change).build();
  }

  private LvmPlanBuilder backUpOnce() {
    return builder.steps().isEmpty() ? builder.backUp() : builder;
  }

  private void setDiscards(LogicalVolumeRow pool, String mode) throws Refused {
    var now = pool.discards();
    if (now.equals(mode)) {
      return;
    }
    if (pool.active() && (now.equals("ignore") || mode.equals("ignore"))) {
      throw new Refused(
          Message.of(
              "cannot turn discards on or off while %s is active; deactivate the pool and its"
                  + " volumes first",
              pool.fullName()));
    }
    backUpOnce()
        .step(
            LvmPlanStep.on(
                    pool,
                    Message.of("set the discard mode of %s to %s", pool.fullName(), mode),
                    LvmCommandBuilder.of("lvchange", "--discards", mode, pool.fullName()),
                    new PlanStepCondition.Discards(pool.uuid(), pool.fullName(), mode))
                .withUndo(LvmCommandBuilder.of("lvchange", "--discards", now, pool.fullName())))
        .expect("%s: discards %s → %s", pool.fullName(), now, mode);
  }

  private void setErrorIfNoSpace(LogicalVolumeRow pool, boolean enabled) throws StorageException {
    if (pool.errorsWhenFull() == enabled) {
      return;
    }
    LvmChangeValidator.requireHealthyPool(context.host(), pool);
    var name = pool.fullName();
    var done = new PlanStepCondition.ErrorsWhenFull(pool.uuid(), name, enabled);
    backUpOnce()
        .step(
            LvmPlanStep.on(
                    pool,
                    Message.of("set the behavior of %s when full", name),
                    errorWhenFull(name, enabled),
                    done)
                .withUndo(errorWhenFull(name, !enabled)))
        .expect(
            enabled
                ? "when %s is full, writes fail immediately"
                : "when %s is full, writes wait for space",
            name);
  }

  private static List<String> errorWhenFull(String pool, boolean enabled) {
    return LvmCommandBuilder.of("lvchange", "--errorwhenfull", enabled ? "y" : "n", pool);
  }

  private static @Nullable AutoExtendRule toRule(AutoExtend wanted) throws StorageException {
    return switch (wanted) {
      case AutoExtend.Off _ -> null;
      case AutoExtend.ByPercent(var threshold, var step, _) when threshold < 50 ->
          throw new Refused(
              Message.of(
                  "the auto-extend threshold must be 50 to 99 %% and the step 1 to 1000 %%, not %d %% and %d %%",
                  threshold, step));
      case AutoExtend.ByPercent by -> by.toRule();
      case AutoExtend.BySize _, AutoExtend.UpTo _ ->
          throw new StorageException.Unsupported(
              Message.of("by itself, LVM extends a pool only by a percentage, without a maximum"));
    };
  }

  private void setAutoExtend(LogicalVolumeRow pool, @Nullable AutoExtendRule rule)
      throws StorageException {
    if (rule != null && !context.host().settings().monitoring()) {
      throw new Refused(
          Message.of(
              "LVM monitoring is disabled on this host, so %s would never be extended; set"
                  + " activation/monitoring to 1 in lvm.conf first",
              pool.fullName()));
    }
    var profile =
        rule == null
            ? NEVER_EXTEND_PROFILE
            : "lumeo-%d-%d".formatted(rule.thresholdPercent(), rule.stepPercent());
    var directory = context.host().settings().profileDirectory();
    backUpOnce()
        .step(
            LvmPlanStep.harmless(
                Message.of("create the profile directory"),
                List.of("mkdir", "-p", "-m", "755", directory)))
        .step(writeProfile(directory, profile, rule))
        .step(
            LvmPlanStep.on(
                    pool,
                    Message.of("set the profile of %s to %s", pool.fullName(), profile),
                    LvmCommandBuilder.of("lvchange", "--metadataprofile", profile, pool.fullName()),
                    new PlanStepCondition.HasProfile(pool.uuid(), pool.fullName(), profile))
                .withUndo(restoreProfileCommand(pool)));
    if (rule == null) {
      builder.expect("LVM does not auto-extend %s", pool.fullName());
      return;
    }
    builder.step(
        LvmPlanStep.of(
                Message.of("enable dmeventd monitoring of %s", pool.fullName()),
                LvmCommandBuilder.of("lvchange", "--monitor", "y", pool.fullName()),
                new PlanStepCondition.Monitored(pool.uuid(), pool.fullName()))
            .withPreconditions(new PlanStepCondition.Active(pool.uuid(), pool.fullName(), true)));
    if (rule.maximumBytes() != null) {
      builder.note(
          "LVM cannot enforce a maximum size for %s; the limit of %s is only monitored",
          pool.fullName(), HumanFormat.bytes(rule.maximumBytes()));
    }
    builder
        .expect(
            "LVM extends %s by %d %% when it is %d %% full",
            pool.fullName(), rule.stepPercent(), rule.thresholdPercent())
        .note(
            "above %d %% usage, LVM rejects new thin volumes and snapshots",
            rule.thresholdPercent());
  }

  private static LvmPlanStep writeProfile(
      String directory, String name, @Nullable AutoExtendRule rule) throws Refused {
    LvmNameValidator.checkFile(name);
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
    return LvmPlanStep.harmless(Message.of("write the profile %s", file), List.of("tee", file))
        .withInput(text);
  }

  private static List<String> restoreProfileCommand(LogicalVolumeRow pool) {
    return pool.profile().isEmpty()
        ? LvmCommandBuilder.of("lvchange", "--detachprofile", pool.fullName())
        : LvmCommandBuilder.of("lvchange", "--metadataprofile", pool.profile(), pool.fullName());
  }
}
