package io.lumeo.copies.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.CommandFailed;
import io.lumeo.block.StorageException.Damaged;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.SectorSizes;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.SnapshotCopyResult;
import io.lumeo.copies.TargetSpaceChecker;
import io.lumeo.copies.restic.ResticId;
import io.lumeo.copies.restic.TaskPipeline;
import io.lumeo.problem.Message;
import io.lumeo.problem.Remedy;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.DataChecksums;
import io.lumeo.storage.content.VolumeDamage;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Restores a backup into a pool of any storage system, as a read-only snapshot. Not thread-safe.
///
/// It starts from the closest snapshot of the same volume in the pool, or from an interrupted
/// attempt, and downloads only the slots whose checksums differ. The result is an incomplete copy
/// until it has been read back and verified.
public final class SnapshotDownloader {
  /// Bounds the data that is being downloaded.
  private static final int IN_FLIGHT_BYTES = 32 << 20;

  private final BackupImage image;
  private final VolumeBackup backup;
  private final ImageLayout layout;
  private final StorageSystem target;
  private final Pool pool;
  private final TargetSpaceChecker targetSpace;
  private final ProgressMonitor progress;

  /// The pool's snapshots and incomplete copies of the backup's volume.
  private final List<Volume> relatives;

  /// The slots that a salvage has left as zeroes.
  private final BitSet lostSlots = new BitSet();

  private boolean isSalvaging;

  /// The volume that the snapshot will belong to: the backup's, or the one recovered from it.
  private final String origin;

  private boolean isRecovering;
  private Optional<Volume> sharedBase = Optional.empty();

  /// A restored snapshot, and what it lacks.
  ///
  /// @param lost the ranges that could not be restored, or were lost before the backup. They have
  ///   zeroes or wrong data
  /// @param isExact false if anything is lost, even if the ranges are unknown
  public record RestoredSnapshot(
      SnapshotCopyResult snapshot, List<VolumeRange> lost, boolean isExact) {}

  /// Their known damage, by UUID. It may be unreadable, or look intact in the page cache.
  private final Map<String, List<VolumeRange>> damaged = new HashMap<>();

  /// @param inventory the target's inventory
  /// @param pool the target pool
  public SnapshotDownloader(
      BackupImage image,
      StorageSystem target,
      Inventory inventory,
      Pool pool,
      ProgressMonitor progress) {
    this.image = image;
    this.backup = image.backup();
    this.layout = image.layout();
    this.target = target;
    this.pool = pool;
    this.progress = progress;
    targetSpace = new TargetSpaceChecker(target, pool);
    origin =
        inventory
            .volume(backup.volumeUuid())
            .or(() ->
                inventory.volumes().stream()
                    .filter(one ->
                        one.tags().contains(VolumeTags.backupHistory(backup.history()))
                            && !VolumeTags.isInTrash(one.tags()))
                    .findFirst())
            .map(Volume::uuid)
            .orElse(backup.volumeUuid());
    relatives =
        inventory.volumes().stream()
            .filter(one -> one.pool().equals(pool.uuid()) && !VolumeTags.isInTrash(one.tags()))
            .filter(
                one -> (one.isSnapshot() || one.isIncompleteCopy()) && origin.equals(one.origin()))
            .toList();
  }

  /// Makes the snapshot a [temporary one][VolumeTags#RECOVERY_BASE] of a recovery.
  ///
  /// @param base another volume's snapshot, with which it shares all blocks that are equal
  public void forRecovery(Optional<Volume> base) {
    isRecovering = true;
    sharedBase = base.filter(one -> one.sizeBytes() <= layout.sizeBytes());
  }

  /// Restores the snapshot, unless the pool has it.
  ///
  /// @param name its name, unless a resumed download already has another
  /// @throws StorageException.OutOfSpace if it does not fit; thrown before the pool is full
  public SnapshotCopyResult download(String name, SnapshotCopier.ChangeApplier applier)
      throws StorageException {
    if (!isSalvaging) {
      backup.checkExact();
    }
    var damage = backup.hasWrongData() ? List.<String>of() : scrubInstances(applier);
    var result = restore(name, applier);
    return new SnapshotCopyResult(
        result.volume(),
        result.name(),
        result.transferredBytes(),
        result.base(),
        result.unchanged(),
        Stream.concat(damage.stream(), result.warnings().stream()).toList());
  }

  /// Compares the pool's own instances of the snapshot with the backup, and describes their damage.
  private List<String> scrubInstances(SnapshotCopier.ChangeApplier applier)
      throws StorageException {
    var warnings = new LinkedHashSet<String>();
    for (var present : relatives) {
      if (pool.supports(StorageCapability.SCRUB)
          && SnapshotScrubber.isComparable(present, backup)) {
        var slots = layout.slotsOf(target.data().delta(present.uuid(), null).written());
        var found = SnapshotScrubber.check(target, present, image, slots, applier, progress);
        found.damaged().forEach(one -> damaged.put(one.uuid(), one.damaged()));
        warnings.addAll(found.warnings());
      }
    }
    relatives.forEach(one -> damaged.putIfAbsent(one.uuid(), VolumeDamage.rangesOf(one)));
    return List.copyOf(warnings);
  }

  private SnapshotCopyResult restore(String name, SnapshotCopier.ChangeApplier applier)
      throws StorageException {
    for (var present : relatives) {
      if (isComplete(present)
          && isInstance(present)
          && present.sizeBytes() >= layout.sizeBytes()
          && differingSlots(present.uuid(), present.sizeBytes()).isEmpty()) {
        return new SnapshotCopyResult(
            present.uuid(), present.name(), 0, Optional.empty(), true, List.of());
      }
    }
    for (var partial : relatives) {
      if (partial.isIncompleteCopy()
          && VolumeTags.contentIn(partial.tags()).equals(Optional.of(identity(backup.tree())))) {
        long fetched =
            partial.readOnly() ? 0 : fill(partial.uuid(), applier, () -> resume(partial, applier));
        if (sealAndVerify(partial.uuid(), applier)) {
          return complete(partial.uuid(), partial.name(), fetched, Optional.empty(), applier);
        }
      }
    }
    var base = closestSnapshot().or(() -> sharedBase);
    var slots =
        base.isPresent()
            ? differingSlots(base.get().uuid(), base.get().sizeBytes())
            : image.table().dataSlots();
    if (sharedBase.isEmpty()) {
      checkSpace(
          slots,
          base.isPresent()
              ? Optional.of(contentOf(base.get().uuid(), base.get().sizeBytes()))
              : Optional.empty());
    }
    var tags =
        sectorSizes()
            .addTo(
                List.of(
                    VolumeTags.copiedFrom("backup", backup.volume()),
                    VolumeTags.content(identity(backup.tree()))));
    Optional.ofNullable(image.metadata().luksHeaderBytes())
        .ifPresent(bytes -> tags.add(VolumeTags.encrypted(bytes)));
    Optional.ofNullable(backup.sequence())
        .ifPresent(sequence -> tags.add(VolumeTags.sourceSequence(sequence)));
    if (backup.crashConsistent()) {
      tags.add(VolumeTags.CRASH_CONSISTENT);
    }
    if (isSalvaging) {
      tags.add(VolumeTags.SALVAGED);
    }
    if (isRecovering) {
      tags.add(VolumeTags.RECOVERY_BASE);
    }
    var copy =
        begin(
            new Change.BeginCopy(
                pool.uuid(),
                name,
                layout.sizeBytes(),
                base.map(Volume::uuid).orElse(null),
                identity(backup.snapshotUuid()),
                origin,
                backup.takenAt(),
                tags),
            applier);
    long fetched =
        fill(
            copy,
            applier,
            () -> {
              if (base.isPresent()) {
                extend(copy, base.get().sizeBytes(), applier);
                zero(
                    copy,
                    layout.rangesOf(
                        layout.slotsOf(damaged.getOrDefault(base.get().uuid(), List.of()))));
              }
              return fetch(copy, slots, base.isPresent());
            });
    requireMatch(sealAndVerify(copy, applier));
    return complete(copy, name, fetched, base.map(Volume::name), applier);
  }

  /// Like [#download], but leaves out the data that is damaged in the repository.
  public RestoredSnapshot salvage(String name, SnapshotCopier.ChangeApplier applier)
      throws StorageException {
    isSalvaging = true;
    try {
      var restored = download(name, applier);
      var damage = backup.damage();
      var lost =
          VolumeRange.union(
              VolumeRange.union(
                  layout.rangesOf(lostSlots), damage == null ? List.of() : damage.ranges()),
              Objects.requireNonNullElse(image.metadata().lost(), List.of()));
      boolean isExact = lost.isEmpty() && backup.defect().isEmpty();
      if (isExact && !restored.unchanged()) {
        applier.applyOrThrow(
            target,
            new Change.SetTags(
                restored.volume(), new TreeSet<>(), new TreeSet<>(List.of(VolumeTags.SALVAGED))));
      }
      return new RestoredSnapshot(restored, lost, isExact);
    } finally {
      isSalvaging = false;
    }
  }

  /// Rehearses a restore on a new machine: downloads everything into a temporary volume, verifies
  /// that, and deletes it.
  ///
  /// @param name of the temporary volume
  /// @param tag marks it, so that the caller can find it after a crash
  /// @return the bytes downloaded
  public long rehearse(String name, String tag, SnapshotCopier.ChangeApplier applier)
      throws StorageException {
    backup.checkExact();
    var slots = image.table().dataSlots();
    checkSpace(slots, Optional.empty());
    // Without the source's UUIDs, no copy or policy takes it for one of the volume's snapshots.
    var unrelated = UUID.nameUUIDFromBytes((tag + backup.id()).getBytes(UTF_8)).toString();
    var copy =
        begin(
            new Change.BeginCopy(
                pool.uuid(),
                name,
                layout.sizeBytes(),
                null,
                unrelated,
                unrelated,
                backup.takenAt(),
                new TreeSet<>(List.of(tag))),
            applier);
    try (var _ = (Cleanup) () -> applier.applyOrThrow(target, new Change.Purge(copy))) {
      long fetched = fetch(copy, slots, false);
      applier.applyOrThrow(target, new Change.SealCopy(copy));
      requireMatch(differingSlots(copy, layout.sizeBytes()).isEmpty());
      return fetched;
    }
  }

  /// The sector sizes of the backup and of the target pool.
  public SectorSizes sectorSizes() throws StorageException {
    return new SectorSizes(image.sectorBytes(), target.data().sectorBytes(pool.uuid()));
  }

  private void checkSpace(BitSet slots, Optional<RestoreSpaceChecker.Base> base)
      throws StorageException {
    new RestoreSpaceChecker(image, this::downloadSlot, targetSpace, progress)
        .check(withData(slots), base);
  }

  private interface Cleanup extends AutoCloseable {
    @Override
    void close() throws StorageException;
  }

  private interface Transfer {
    long run() throws StorageException;
  }

  private long fill(String copy, SnapshotCopier.ChangeApplier applier, Transfer transfer)
      throws StorageException {
    try {
      return transfer.run();
    } catch (StorageException failure) {
      targetSpace.cleanUp(copy, failure, !(failure instanceof Damaged), applier);
      throw failure;
    }
  }

  /// A salvaged snapshot gets other IDs, so that nothing takes it for an exact copy.
  private String identity(String id) {
    return isSalvaging ? UUID.nameUUIDFromBytes(("salvaged " + id).getBytes(UTF_8)).toString() : id;
  }

  private static boolean isComplete(Volume snapshot) {
    return snapshot.kind() == Volume.Kind.THIN_SNAPSHOT
        && snapshot.readOnly()
        && !snapshot.isIncompleteCopy();
  }

  /// Whether it is the snapshot that was backed up, or a copy of it.
  private boolean isInstance(Volume snapshot) {
    return VolumeTags.copySourceIn(snapshot.tags())
            .orElse(snapshot.uuid())
            .equals(backup.snapshotUuid())
        || snapshot.uuid().equals(backup.snapshotUuid());
  }

  private Optional<Volume> closestSnapshot() {
    return relatives.stream()
        .filter(one -> isComplete(one) && one.sizeBytes() <= layout.sizeBytes())
        .min(
            Comparator.comparing(
                one -> Duration.between(SnapshotCopier.takenAt(one), backup.takenAt()).abs()));
  }

  private String begin(Change.BeginCopy change, SnapshotCopier.ChangeApplier applier)
      throws StorageException {
    return applier.applyOrThrow(target, change).volumes().stream()
        .filter(created -> !created.equals(change.base()))
        .findFirst()
        .orElseThrow();
  }

  private void extend(String copy, long currentBytes, SnapshotCopier.ChangeApplier applier)
      throws StorageException {
    if (currentBytes < layout.sizeBytes()) {
      applier.applyOrThrow(
          target, new Change.ExtendVolume(copy, layout.sizeBytes(), Change.FileSystemResize.LEAVE));
    }
  }

  /// Not every system lists the mapped ranges of a writable volume, so all data slots are read.
  private long resume(Volume partial, SnapshotCopier.ChangeApplier applier)
      throws StorageException {
    extend(partial.uuid(), partial.sizeBytes(), applier);
    var dataSlots = image.table().dataSlots();
    SlotReader.RangeOpener content = ranges -> target.data().open(partial.uuid(), ranges, true);
    var slots = differingSlots(content, layout.rangesOf(dataSlots));
    if (VolumeTags.copyBaseIn(partial.tags()).isPresent()) {
      dataSlots.flip(0, layout.slots());
      slots.or(dataSlots);
    }
    checkSpace(
        slots,
        Optional.of(new RestoreSpaceChecker.Base(content, layout.rangesOf(withData(slots)))));
    return fetch(partial.uuid(), slots, true);
  }

  /// Deletes the copy if it differs from the backup.
  private boolean sealAndVerify(String copy, SnapshotCopier.ChangeApplier applier)
      throws StorageException {
    applier.applyOrThrow(target, new Change.SealCopy(copy));
    boolean equal = differingSlots(copy, layout.sizeBytes()).equals(lostSlots);
    if (!equal) {
      applier.applyOrThrow(target, new Change.Purge(copy));
    }
    return equal;
  }

  private void requireMatch(boolean equal) throws CommandFailed {
    if (!equal) {
      throw new CommandFailed(
          "the data written to %s differs from backup %s; check the target's disks, then retry"
              .formatted(target.name(), backup.name()));
    }
  }

  private SnapshotCopyResult complete(
      String copy,
      String name,
      long fetchedBytes,
      Optional<String> base,
      SnapshotCopier.ChangeApplier applier)
      throws StorageException {
    applier.applyOrThrow(target, new Change.CompleteCopy(copy));
    return new SnapshotCopyResult(
        copy, name, fetchedBytes, base, false, Message.texts(sectorSizes().warnings()));
  }

  /// Compares a read-only snapshot with the backup.
  private BitSet differingSlots(String snapshot, long sizeBytes) throws StorageException {
    var content = contentOf(snapshot, sizeBytes);
    var slots = damagedSlots(snapshot);
    slots.or(differingSlots(content.volume(), content.mapped()));
    return slots;
  }

  /// @param mapped the ranges of the volume that may not be zeroes
  private BitSet differingSlots(SlotReader.RangeOpener volume, List<VolumeRange> mapped)
      throws StorageException {
    var differing = image.table().dataSlots();
    long totalBytes = VolumeRange.totalBytes(mapped);
    try (var hashes = new TaskPipeline(4, progress)) {
      SlotReader.read(
          volume,
          mapped,
          layout,
          done -> progress.report("verify", done, totalBytes),
          (slot, content) ->
              hashes.submit(() -> {
                boolean differs = !ResticId.of(content).equals(image.table().get(slot));
                return () -> differing.set(slot, differs);
              }));
      hashes.awaitAll();
    }
    return differing;
  }

  /// The content of a read-only snapshot, without the slots that have damage.
  private RestoreSpaceChecker.Base contentOf(String snapshot, long sizeBytes)
      throws StorageException {
    var mapped =
        target
            .data()
            .delta(snapshot, null)
            .alignedToSectors(Math.min(sizeBytes, layout.sizeBytes()))
            .written();
    return new RestoreSpaceChecker.Base(
        ranges -> target.data().open(snapshot, ranges, false),
        VolumeRange.subtract(mapped, layout.rangesOf(damagedSlots(snapshot))));
  }

  private BitSet damagedSlots(String snapshot) {
    return layout.slotsOf(damaged.getOrDefault(snapshot, List.of()));
  }

  private BitSet withData(BitSet slots) {
    var result = image.table().dataSlots();
    result.and(slots);
    return result;
  }

  private void zero(String copy, List<VolumeRange> ranges) throws StorageException {
    for (var batch : VolumeRange.batches(ranges)) {
      try (var channel = target.data().open(copy, batch, true)) {
        channel.zero();
      }
    }
  }

  /// Makes slots of the copy equal to the backup, and returns the bytes downloaded. A batch
  /// consists of whole slots, because its size is a multiple of every blob size.
  ///
  /// @param hasContent false if the slots are known to be zeroes
  private long fetch(String copy, BitSet slots, boolean hasContent) throws StorageException {
    lostSlots.clear();
    var ranges = layout.rangesOf(withData(slots));
    if (hasContent) {
      zero(copy, VolumeRange.subtract(layout.rangesOf(slots), ranges));
    }
    long totalBytes = VolumeRange.totalBytes(ranges);
    var done = new AtomicLong();
    for (var batch : VolumeRange.batches(ranges)) {
      fetchBatch(
          copy,
          batch,
          hasContent,
          bytes -> progress.report("restore", done.addAndGet(bytes), totalBytes));
    }
    if (hasContent) {
      zero(copy, layout.rangesOf(lostSlots));
    }
    return done.get();
  }

  private void fetchBatch(
      String copy, List<VolumeRange> batch, boolean hasContent, IntConsumer onSlot)
      throws StorageException {
    var slots = layout.slotsOf(batch).stream().toArray();
    try {
      targetSpace.checkNow(batch);
    } catch (StorageException.OutOfSpace full) {
      if (slots.length == 1) {
        throw full;
      }
      // Most blocks of these slots may be zeroes, or stay shared.
      var first = List.of(new VolumeRange(0, layout.offset(slots[slots.length / 2])));
      fetchBatch(copy, VolumeRange.intersect(batch, first), hasContent, onSlot);
      fetchBatch(copy, VolumeRange.subtract(batch, first), hasContent, onSlot);
      return;
    }

    var emptied = new ArrayList<VolumeRange>();
    try (var channel = target.data().open(copy, batch, true);
        var downloads =
            TaskPipeline.forTransfer(
                Math.min(IN_FLIGHT_BYTES / layout.blobBytes(), 32), progress)) {
      long position = 0;
      for (int slot : slots) {
        long at = position;
        downloads.submit(() -> {
          var content = downloadSlot(slot).orElse(null);
          return content == null
              ? () -> lostSlots.set(slot)
              : () -> {
                var present = hasContent ? read(channel, at, content.length) : null;
                writeChanges(channel, at, present, content)
                    .forEach(range ->
                        emptied.add(
                            new VolumeRange(
                                layout.offset(slot) + range.offset(), range.lengthBytes())));
                onSlot.accept(content.length);
              };
        });
        position += layout.lengthBytes(slot);
      }
      downloads.awaitAll();
    }
    zero(copy, VolumeRange.normalize(emptied, layout.sizeBytes()));
  }

  /// Empty if a salvage has to leave the slot out.
  private Optional<byte[]> downloadSlot(int slot) throws StorageException {
    try {
      return Optional.of(image.read(slot));
    } catch (Damaged e) {
      if (!isSalvaging) {
        throw withSalvageHint(e);
      }
      return Optional.empty();
    }
  }

  private static Damaged withSalvageHint(Damaged damage) {
    return new Damaged(
        damage.problem().detail() + "; --salvage restores the rest",
        damage,
        damage.problem().remedies().toArray(Remedy[]::new));
  }

  private static byte[] read(VolumeRangeChannel channel, long position, int length)
      throws StorageException {
    var bytes = ByteBuffer.allocate(length);
    while (bytes.hasRemaining()) {
      bytes.put(
          channel.read(
              position + bytes.position(),
              Math.min(bytes.remaining(), VolumeRangeChannel.MAX_IO_BYTES)));
    }
    return bytes.array();
  }

  /// Writes only the blocks that differ, so that the others stay shared or unallocated.
  ///
  /// @param present null for zeroes
  /// @return the ranges of the slot that must become holes
  private static List<VolumeRange> writeChanges(
      VolumeRangeChannel channel, long position, byte @Nullable [] present, byte[] content)
      throws StorageException {
    var changes = RestoreSpaceChecker.SlotChanges.between(present, content);
    for (var run :
        DataChecksums.units(
            VolumeRange.normalize(changes.written(), content.length),
            VolumeRangeChannel.MAX_IO_BYTES)) {
      channel.write(
          position + run.offset(),
          ByteBuffer.wrap(content).slice((int) run.offset(), (int) run.lengthBytes()));
    }
    return changes.emptied();
  }
}
