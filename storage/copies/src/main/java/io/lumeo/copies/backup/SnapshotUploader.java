package io.lumeo.copies.backup;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Damaged;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.copies.SalvagedSnapshotView;
import io.lumeo.copies.SectorSizes;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.objects.ObjectLockRequest;
import io.lumeo.copies.restic.ResticId;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.copies.restic.SnapshotWriter;
import io.lumeo.problem.Message;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.DamageMark;
import io.lumeo.storage.content.VolumeDamage;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.Timeline;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.naming.VolumeTags;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Backs up one snapshot of any storage system. Not thread-safe.
///
/// If the system still has a snapshot of the volume that is in the repository, only the slots that
/// differ from it are read, and those whose blobs the repository has lost. The source's data is not
/// modified.
public final class SnapshotUploader {
  /// The name of the storage system on this machine, if none is configured.
  private static final String LOCAL = "local";

  private final StorageSystem source;
  private final Inventory inventory;
  private final Volume snapshot;
  private final ResticRepository repository;
  private final ImageLayout firstLayout;

  /// How to record a backup.
  ///
  /// @param name the snapshot name to record
  /// @param policy see [VolumeBackup#policy]
  /// @param retention the Object Lock to set on everything that the backup needs; or null
  /// @param provenance null for a backup of the data alone, which no installation owns
  /// @param group see [VolumeBackup#group]
  /// @param lost the ranges that a salvage has lost; called when the snapshot has been read
  public record UploadOptions(
      String name,
      @Nullable String policy,
      @Nullable ObjectLockRequest retention,
      @Nullable Provenance provenance,
      @Nullable BackupGroup group,
      Supplier<List<VolumeRange>> lost) {
    /// The options without a provenance.
    public UploadOptions(
        String name, @Nullable String policy, @Nullable ObjectLockRequest retention) {
      this(name, policy, retention, null, null, List::of);
    }

    /// Returns a copy with another provenance.
    public UploadOptions withProvenance(@Nullable Provenance provenance) {
      return new UploadOptions(name, policy, retention, provenance, group, lost);
    }

    /// Returns a copy for a salvage.
    public UploadOptions withLost(Supplier<List<VolumeRange>> lost) {
      return new UploadOptions(name, policy, retention, provenance, group, lost);
    }
  }

  /// The installation behind a backup.
  ///
  /// @param isKnown whether a backup can be the base. A clone of the pool may have backed up other
  ///   data under the same UUIDs
  public record Provenance(
      BackupVersion version, RecoveryManifest manifest, Predicate<BackupVersion> isKnown) {}

  /// The result of an upload.
  ///
  /// @param readBytes read from the snapshot
  /// @param sentBytes sent to the repository, after compression
  /// @param base the name of the backup whose blobs were reused; null for a full backup
  /// @param warnings the damage that was found in other snapshots
  public record UploadResult(
      VolumeBackup backup,
      long readBytes,
      long sentBytes,
      @Nullable String base,
      List<String> warnings) {}

  /// @param table complete, except for the slots of `toRead`
  private record UploadPlan(
      SlotTable table,
      List<VolumeRange> toRead,
      @Nullable Long unmodifiedBytes,
      @Nullable BackupImage base) {}

  /// @param inventory the source's inventory, which contains the snapshot
  /// @throws Refused if it is not a complete, read-only snapshot of at most 64 TiB
  public SnapshotUploader(
      StorageSystem source, Inventory inventory, Volume snapshot, ResticRepository repository)
      throws Refused {
    this(source, inventory, snapshot, repository, ImageLayout.of(snapshot.sizeBytes()));
  }

  SnapshotUploader(
      StorageSystem source,
      Inventory inventory,
      Volume snapshot,
      ResticRepository repository,
      ImageLayout firstLayout)
      throws Refused {
    SnapshotCopier.checkImmutable(inventory, snapshot);
    if (snapshot.sizeBytes() > ImageLayout.MAX_SIZE_BYTES) {
      throw new Refused(
          "%s is larger than %s, the limit for a backup; copy it to a pool instead"
              .formatted(
                  inventory.nameOf(snapshot), HumanFormat.bytes(ImageLayout.MAX_SIZE_BYTES)));
    }
    this.source = source;
    this.inventory = inventory;
    this.snapshot = snapshot;
    this.repository = repository;
    this.firstLayout = firstLayout;
  }

  /// The [host][VolumeBackup#host] of a system's backups.
  public static String hostOf(StorageSystem system) {
    return system.name().equals(LOCAL) ? ResticRepository.localHost() : system.name();
  }

  /// Computes the bytes that would be read, an upper bound for the bytes sent.
  public long dryRun() throws StorageException {
    checkIntact(snapshot);
    try (var writer = SnapshotWriter.open(repository, ProgressMonitor.none())) {
      return VolumeRange.totalBytes(plan(writer, _ -> true).toRead());
    }
  }

  /// Creates the backup. If it exists, this only replaces its lost blobs and extends its retention.
  ///
  /// @param applier records the damage that is found in the source
  /// @throws Damaged if the snapshot's data is damaged
  /// @throws StorageException.Busy if the repository is locked exclusively
  public UploadResult upload(
      UploadOptions options, SnapshotCopier.ChangeApplier applier, ProgressMonitor progress)
      throws StorageException {
    if (!VolumeDamage.rangesOf(snapshot).isEmpty()) {
      // A rollback or a write may have replaced the damaged data since the last scrub. If a mark
      // cannot be removed, it refuses the backup.
      new DamageTracker(source, snapshot.pool(), applier, _ -> {}).recheck();
      checkIntact(source.basicInventory().volume(snapshot.uuid()).orElse(snapshot));
    }
    try (var writer = SnapshotWriter.open(repository, progress)) {
      var provenance = options.provenance();
      var plan = plan(writer, version -> provenance == null || provenance.isKnown().test(version));
      var warnings = checkBase(plan, applier, progress);
      var table = plan.table();
      long readBytes = VolumeRange.totalBytes(plan.toRead());
      SlotReader.read(
          ranges -> source.data().open(snapshot.uuid(), ranges, false),
          plan.toRead(),
          table.layout(),
          done -> progress.report("back up", done, readBytes),
          (slot, content) -> writer.save(content, id -> table.set(slot, id)));
      writer.awaitIds();
      var volume = VolumeBackup.sanitizeName(SnapshotCopier.volumeName(inventory, snapshot));
      var saved =
          writer.commit(
              saveTree(writer, plan, volume, provenance, options.lost().get()),
              SnapshotCopier.takenAt(snapshot),
              hostOf(source),
              "/" + volume + BackupImage.SUFFIX,
              tags(options, volume, table));
      if (options.retention() != null) {
        writer.retain(saved, options.retention());
      }
      var backup = BackupListing.backupsIn(repository, List.of(saved)).getFirst();
      BackupDamage.recordObjects(repository, backup, true);
      var damage = backup.damage();
      if (damage != null && backup.hasWrongData()) {
        throw damage.refusal(backup);
      }
      return new UploadResult(
          backup.withDamage(null),
          readBytes,
          writer.sentBytes(),
          plan.base() == null ? null : plan.base().backup().name(),
          warnings);
    }
  }

  private void checkIntact(Volume current) throws Damaged {
    VolumeDamage.checkIntact(
        Message.of("back up"), new VolumeNameResolver(inventory).address(snapshot).path(), current);
  }

  private UploadPlan plan(SnapshotWriter writer, Predicate<BackupVersion> isKnown)
      throws StorageException {

    firstLayout.requireHeap();
    var mapped =
        source.data().delta(snapshot.uuid(), null).alignedToSectors(snapshot.sizeBytes()).written();
    var unmodified = source.data().unmodifiedExtents(snapshot.uuid());
    var unmodifiedBytes =
        VolumeRange.subtract(mapped, unmodified).isEmpty()
            ? Long.valueOf(VolumeRange.totalBytes(unmodified))
            : null;
    var base = base(writer, isKnown).orElse(null);
    if (base == null) {
      return new UploadPlan(new SlotTable(firstLayout), mapped, unmodifiedBytes, null);
    }
    var layout = base.layout().resize(snapshot.sizeBytes());
    var table = new SlotTable(layout);
    var changed = changedSlots(base, layout);
    var toRead = layout.slotsOf(mapped);
    for (int slot = toRead.nextSetBit(0); slot >= 0; slot = toRead.nextSetBit(slot + 1)) {
      if (!changed.get(slot)
          && (base.table().isHole(slot) || writer.reuse(base.table().get(slot)))) {
        table.set(slot, base.table().get(slot));
        toRead.clear(slot);
      }
    }
    return new UploadPlan(
        table, VolumeRange.intersect(mapped, layout.rangesOf(toRead)), unmodifiedBytes, base);
  }

  /// A slot that is read again still contains data of the base snapshot. If that has rotted, the
  /// new blob would give the damage a valid checksum.
  private List<String> checkBase(
      UploadPlan plan, SnapshotCopier.ChangeApplier applier, ProgressMonitor progress)
      throws StorageException {
    var base = plan.base();
    if (base == null
        || inventory
            .pool(snapshot.pool())
            .filter(pool -> pool.supports(StorageCapability.SCRUB))
            .isEmpty()) {
      return List.of();
    }
    var older = inventory.volume(base.backup().snapshotUuid()).orElseThrow();
    var slots =
        base.layout()
            .slotsOf(
                VolumeRange.intersect(
                    plan.toRead(), source.data().delta(older.uuid(), null).written()));
    var found = SnapshotScrubber.check(source, older, base, slots, applier, progress);
    for (var volume : found.damaged()) {
      if (volume.uuid().equals(snapshot.uuid())) {
        throw DamageMark.refusal(Message.of("back up"), volume.name(), volume.damaged());
      }
    }
    return found.warnings();
  }

  /// The backup closest in time whose snapshot still exists and whose list of blobs is intact.
  private Optional<BackupImage> base(SnapshotWriter writer, Predicate<BackupVersion> isKnown)
      throws StorageException {
    var takenAt = SnapshotCopier.takenAt(snapshot);
    var candidates =
        BackupListing.backupsIn(repository, writer.snapshots()).stream()
            .filter(backup -> isKnown.test(backup.version()) && canBeBase(backup))
            .sorted(
                Comparator.comparing(backup -> Duration.between(backup.takenAt(), takenAt).abs()))
            .toList();
    for (var backup : candidates) {
      try {
        var image = BackupImage.open(writer.reader(), backup);
        return Optional.of(image)
            .filter(_ ->
                image.layout().resize(snapshot.sizeBytes()).blobBytes()
                    == image.layout().blobBytes());
      } catch (Damaged _) {
        // Another base or a full backup is just as correct, and a verification reports the damage.
      }
    }
    return Optional.empty();
  }

  private boolean canBeBase(VolumeBackup backup) {
    return inventory
        .volume(backup.snapshotUuid())
        .filter(_ -> !backup.hasWrongData())
        .filter(base -> base.isSnapshot() && base.readOnly() && base.pool().equals(snapshot.pool()))
        .filter(SnapshotUploader::equalsItsBackups)
        .filter(base -> SnapshotCopier.originOf(base).equals(SnapshotCopier.originOf(snapshot)))
        .filter(base ->
            base.sizeBytes() == backup.sizeBytes() && base.sizeBytes() <= snapshot.sizeBytes())
        .isPresent();
  }

  /// A backup that was made before a repair may contain the damage, and one of a snapshot with
  /// accepted damage lacks it.
  private static boolean equalsItsBackups(Volume snapshot) {
    return !snapshot.tags().contains(DamageMark.ACCEPTED)
        && !SalvagedSnapshotView.isAdded(snapshot)
        && DamageMark.healedIn(snapshot.tags()).size() < DamageTracker.MAX_MARKS;
  }

  /// The slots that may differ from the base's backup. Its snapshot may have been made writable and
  /// modified since, which no delta shows.
  private BitSet changedSlots(BackupImage base, ImageLayout layout) throws StorageException {
    var uuid = base.backup().snapshotUuid();
    var changed = new BitSet();
    if (!uuid.equals(snapshot.uuid())) {
      var delta = source.data().delta(snapshot.uuid(), uuid);
      changed.or(layout.slotsOf(delta.written()));
      changed.or(layout.slotsOf(delta.emptied()));
    }
    changed.or(layout.slotsOf(SnapshotScrubber.possiblyWritten(source, uuid, base)));
    changed.or(
        layout.slotsOf(
            DamageMark.ranges(DamageMark.healedIn(inventory.volume(uuid).orElseThrow().tags()))));
    if (base.layout().sizeBytes() < layout.sizeBytes()) {
      changed.set(layout.slotAt(base.layout().sizeBytes()), layout.slots());
    }
    return changed;
  }

  private ResticId saveTree(
      SnapshotWriter writer,
      UploadPlan plan,
      String volume,
      @Nullable Provenance provenance,
      List<VolumeRange> lost)
      throws StorageException {
    var layout = plan.table().layout();
    var metadata =
        new ImageMetadata(
            ImageMetadata.FORMAT,
            layout.sizeBytes(),
            layout.blobBytes(),
            SectorSizes.ofContent(source, snapshot),
            plan.unmodifiedBytes(),
            VolumeTags.luksHeaderBytesIn(VolumeTags.ofContent(snapshot.tags())).orElse(null),
            lost.isEmpty() || lost.size() > ImageMetadata.MAX_LOST_RANGES ? null : lost);
    var files = new ArrayList<>(BackupImage.saveFiles(writer, volume, plan.table(), metadata));
    if (provenance != null) {
      files.add(provenance.manifest().save(writer));
    }
    return writer.saveTree(files, SnapshotCopier.takenAt(snapshot));
  }

  private List<String> tags(UploadOptions options, String volume, SlotTable table) {
    var values = new LinkedHashMap<String, Object>();
    values.put(VolumeBackup.VOLUME, volume);
    values.put(VolumeBackup.SNAPSHOT, VolumeBackup.sanitizeName(options.name()));
    values.put(VolumeBackup.VOLUME_UUID, SnapshotCopier.originOf(snapshot));
    values.put(VolumeBackup.SNAPSHOT_UUID, snapshot.uuid());
    values.put(VolumeBackup.SIZE, snapshot.sizeBytes());
    values.put(
        VolumeBackup.DATA, VolumeRange.totalBytes(table.layout().rangesOf(table.dataSlots())));
    values.put(VolumeBackup.HISTORY, VolumeBackup.historyOf(inventory, snapshot));
    Timeline.sequenceOf(snapshot)
        .ifPresent(sequence -> values.put(VolumeBackup.SEQUENCE, sequence));
    if (options.policy() != null) {
      values.put(VolumeBackup.POLICY, options.policy());
    }
    Stream.of(VolumeTags.SALVAGED, VolumeTags.CRASH_CONSISTENT)
        .filter(tag -> snapshot.tags().contains(tag))
        .forEach(tag -> values.put(tag, true));
    var tags = new ArrayList<>(List.of("lumeo"));
    values.forEach((name, value) -> tags.add(name + "=" + value));
    if (options.group() != null) {
      tags.addAll(options.group().tags());
    }
    if (options.provenance() != null) {
      tags.addAll(options.provenance().version().tags());
    }
    return tags;
  }
}
