package io.lumeo.pools;

import static java.util.Objects.requireNonNull;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.common.text.UnitFormat;
import io.lumeo.storage.BackingFile;
import io.lumeo.storage.Pool;
import io.lumeo.storage.content.ChecksumStatus;
import io.lumeo.storage.content.VolumeDamage;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.iostat.IoSample;
import io.lumeo.storage.iostat.IoSource;
import io.lumeo.storage.naming.NbdExportNameResolver;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.thin.AutoExtendConfig;
import io.lumeo.thin.PoolProgressMonitor;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolume;
import io.lumeo.thin.volume.ThinVolumeManager;
import io.lumeo.thin.volume.VolumeHolderTable;
import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.math.BigInteger;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/// A handle to a pool that is open in this process: the engine's [ThinVolumeManager] and their NBD
/// server.
///
/// Its mutators are neither planned nor audited, so only plan steps may call them. They identify
/// volumes by thin ID, since names can be reused at any time. Not final, so that tests can inject
/// failures. Thread-safe.
public class PoolHandle implements Closeable {
  /// Precedes the name of an incomplete copy in the NBD export name under which the copying process
  /// reaches it. The plain name is refused. No volume name contains a slash.
  public static final String INCOMPLETE_EXPORT_PREFIX = "incomplete/";

  /// Begins the NBD export names that commands use. Their writes do not wait for space.
  public static final String COMMAND_EXPORT_PREFIX = "command/";

  /// More than any screen shows; each costs a metadata block read.
  private static final int MAX_PARTS = 4096;

  /// Elastic file systems report 8 EiB, which would overflow in sums and in JSON numbers.
  private static final long MAX_DISK_BYTES = 1L << 52;

  private final ThinVolumeManager volumes;
  private final NbdExportController exportController;

  /// Shared with the views of this handle.
  private final AtomicReference<VolumeIndex> index;

  /// Takes ownership of the pool and closes it with this handle.
  public PoolHandle(ThinVolumeManager volumes, NbdExportController exportController) {
    this(volumes, exportController, new AtomicReference<>(VolumeIndex.EMPTY));
  }

  private PoolHandle(
      ThinVolumeManager volumes,
      NbdExportController exportController,
      AtomicReference<VolumeIndex> index) {
    this.volumes = volumes;
    this.exportController = exportController;
    this.index = index;
  }

  /// Opens an unserved pool, read-only if its file system is read-only.
  ///
  /// @throws IOException if the pool is missing, in use or damaged
  public static PoolHandle open(PoolFiles files) throws IOException {
    try {
      return new PoolHandle(ThinVolumeManager.open(files, null), NbdExportController.NONE);
    } catch (StorageException.ReadOnly _) {
      return new PoolHandle(ThinVolumeManager.openReadOnly(files), NbdExportController.NONE);
    }
  }

  /// A view of this pool whose close leaves it open.
  public PoolHandle nonClosingView() {
    return new PoolHandle(volumes, exportController, index) {
      @Override
      public void close() {}
    };
  }

  public ThinVolumeManager volumes() {
    return volumes;
  }

  /// Whether a server has the pool open.
  boolean isServed() {
    return !exportController.equals(NbdExportController.NONE);
  }

  /// Volumes, clones and snapshots, by name.
  public List<ThinVolume> list() {
    return index().all().stream().map(IndexedVolume::volume).toList();
  }

  /// The current volumes. Concurrent callers may leave an older index, which the next one updates.
  VolumeIndex index() {
    var current = index.get().updated(volumes);
    index.set(current);
    return current;
  }

  /// Supplies the present NBD export names of a pool, and builds them again only after a change.
  /// Thread-safe.
  public static Supplier<NbdExportNameResolver> exportNames(ThinVolumeManager volumes) {
    var index = new AtomicReference<>(VolumeIndex.EMPTY);
    return () -> index.updateAndGet(known -> known.updated(volumes)).exportNames();
  }

  List<NbdExportView> exports(List<ThinVolume> among) throws IOException {
    return exportController.exports(among);
  }

  /// Returns the NBD exports; empty if no server is running.
  public List<NbdExportView> exports() throws IOException {
    return exportController.exports();
  }

  /// Returns the I/O counters of the volumes that have had clients, and of the disks.
  public IoSample ioCounters() {
    var served = exportController.ioCounters();
    if (served.isEmpty()) {
      return IoSample.missing("no server is running for this pool, so its I/O is not counted");
    }
    var sources = new ArrayList<IoSource>();
    served.get().forEach((uuid, counters) -> sources.add(IoSource.ofVolume(uuid, counters)));
    volumes
        .diskCounters()
        .forEach((disk, counters) ->
            sources.add(
                new IoSource(IoSource.Kind.DISK, volumes.uuid().toString(), disk, "", counters)));
    return IoSample.of(sources);
  }

  /// Finds an export by any name that an NBD client can use, such as `VOLUME@SNAPSHOT`.
  ///
  /// @throws IOException if the name is ambiguous or the pool cannot be read
  public Optional<NbdExportView> export(String name) throws IOException {
    var found = index().exportNames().find(name);
    return found.isEmpty() ? Optional.empty() : export(volumes().get(found.get().storedName()));
  }

  Optional<NbdExportView> export(ThinVolume volume) throws IOException {
    return exportController.export(volume);
  }

  /// The pool's details.
  public ThinPoolView pool() throws IOException {
    var summary = summary();
    var totals = index().totals();
    var status = summary.status();
    var options = summary.options();
    var extension = options.autoExtension();
    var percentages =
        extension != null && extension.step() instanceof AutoExtendConfig.Proportional step
            ? step
            : null;
    return new ThinPoolView(
        summary.name(),
        absolute(volumes.files().metadata()),
        absolute(volumes.files().data()),
        status.mode(),
        status.needsCheck(),
        new BigInteger(Long.toUnsignedString(status.transactionId())),
        status.dataBlockBytes(),
        status.dataTotalBytes(),
        status.dataUsedBytes(),
        Math.min(status.dataFreeBytes(), summary.dataCapacity().freeBytes()),
        status.metadataTotalBytes(),
        status.metadataUsedBytes(),
        summary.lowWaterBytes(),
        options.discard(),
        options.zeroNewBlocks(),
        options.readOnly(),
        options.errorIfNoSpace(),
        options.noSpaceTimeout().toSeconds(),
        options.commitPeriod().toSeconds(),
        options.reserveSpace(),
        extension == null ? null : extension.step().bytesAt(status.dataTotalBytes()),
        extension == null ? null : extension.limitBytes(),
        percentages == null ? null : percentages.thresholdPercent(),
        percentages == null ? null : percentages.stepPercent(),
        totals.all() - totals.snapshots(),
        totals.snapshots(),
        saturated(totals.virtualBytes()),
        (double) saturated(totals.virtualBytes()) / status.dataTotalBytes(),
        (double) saturated(totals.provisionedBytes()) / status.dataTotalBytes(),
        status.snapshotTime(),
        status.snapshotTicksLeft(),
        status.heldRoot(),
        summary.sequence(),
        summary.uuid());
  }

  private static long saturated(BigInteger bytes) {
    return bytes.min(BigInteger.valueOf(Long.MAX_VALUE)).longValueExact();
  }

  PoolSummary summary() throws IOException {
    var file = volumes.files().metadata().getFileName().toString();
    var extension = volumes.options().autoExtension();
    long maxDataBytes = extension == null ? 0 : extension.maximumBytes();
    long maxMetadataBytes = extension == null ? 0 : ThinVolumeManager.maxMetadataBytes();
    var errors = volumes.damage().errors().counts();
    var data = volumes.dataHostSpace();
    var metadata = volumes.metadataHostSpace();
    if (volumes.isDiskFull()) {
      if (freeBytes(data) <= freeBytes(metadata)
          || data.map(BlockDevice.HostSpace::device)
              .equals(metadata.map(BlockDevice.HostSpace::device))) {
        data = data.map(disk -> exhausted(disk, volumes.status().dataUsedBytes()));
      } else {
        metadata = metadata.map(disk -> exhausted(disk, volumes.status().metadataUsedBytes()));
      }
    }
    return new PoolSummary(
        file.endsWith(".meta") ? file.substring(0, file.lastIndexOf('.')) : file,
        volumes.uuid().toString(),
        volumes.changeCount(),
        volumes.status(),
        volumes.options(),
        data.map(disk -> backingFile(volumes.files().data(), disk, maxDataBytes)).orElse(null),
        metadata
            .map(disk -> backingFile(volumes.files().metadata(), disk, maxMetadataBytes))
            .orElse(null),
        new Pool.IoErrors(errors.reads(), errors.writes(), errors.flushes(), errors.last()),
        volumes.damage().hasUnreadableData(),
        checksumStatus(),
        volumes.volumesWithHungOrigin());
  }

  private ChecksumStatus checksumStatus() {
    var checksums = volumes.checksums().orElse(null);
    if (checksums == null) {
      return ChecksumStatus.UNAVAILABLE;
    }
    var coverage = checksums.coverage();
    var state =
        switch (coverage.state()) {
          case BUILDING -> ChecksumStatus.State.BUILDING;
          case UNCONFIRMED -> ChecksumStatus.State.UNCONFIRMED;
          case COMPLETE -> ChecksumStatus.State.COMPLETE;
        };
    return new ChecksumStatus(state, checksums.builtPercent(), coverage.builtBytes());
  }

  List<VolumeDamage> damage(ThinVolume volume) {
    var damage = new ArrayList<VolumeDamage>();
    volume
        .lostRanges()
        .forEach(lost ->
            damage.add(
                new VolumeDamage(
                    new VolumeRange(lost.begin(), lost.end() - lost.begin()),
                    Long.toHexString(lost.source()))));
    var unreadable = volumes.damage().unreadable(volume);
    if (!unreadable.isEmpty()) {
      VolumeRange.normalize(
              unreadable.stream()
                  .map(bad -> new VolumeRange(bad.offset(), bad.end() - bad.offset()))
                  .toList(),
              volume.sizeBytes())
          .forEach(range -> damage.add(new VolumeDamage(range, null)));
    }
    return damage;
  }

  private static long freeBytes(Optional<BlockDevice.HostSpace> disk) {
    return disk.map(BlockDevice.HostSpace::freeBytes).orElse(Long.MAX_VALUE);
  }

  /// A disk that refuses writes offers no more space, whatever it reports: a quota is not in its
  /// free space, and copy-on-write defeats preallocation.
  private static BlockDevice.HostSpace exhausted(BlockDevice.HostSpace disk, long usedBytes) {
    return new BlockDevice.HostSpace(
        disk.device(),
        disk.sizeBytes(),
        0,
        Math.min(disk.allocatedBytes(), usedBytes),
        disk.copyOnWrite());
  }

  private static BackingFile backingFile(Path path, BlockDevice.HostSpace disk, long maximumBytes) {
    return new BackingFile(
        path.toAbsolutePath().normalize().toString(),
        Long.toHexString(disk.device()),
        Math.min(disk.sizeBytes(), MAX_DISK_BYTES),
        Math.min(disk.freeBytes(), MAX_DISK_BYTES),
        disk.allocatedBytes(),
        Math.min(maximumBytes, MAX_DISK_BYTES),
        disk.copyOnWrite());
  }

  /// The caller may have another working directory. The last component is not resolved, so a device
  /// link keeps its name.
  private static String absolute(Path file) throws IOException {
    var directory = requireNonNull(file.toAbsolutePath().getParent());
    return directory.toRealPath().resolve(file.getFileName()).toString();
  }

  /// Commits and returns the dm-thin status line, as the kernel does.
  public PoolStatusLineView status() throws IOException {
    long sectors = volumes.status().dataTotalBytes() / UnitFormat.SECTOR_BYTES;
    return new PoolStatusLineView("0 %d thin-pool %s".formatted(sectors, volumes.statusLine()));
  }

  /// Returns the allocation map of the data device in at most `parts` regions.
  ///
  /// @throws StorageException.InvalidArgument unless `parts` is 1 to 4096
  public PoolAllocationView allocation(int parts) throws IOException {
    if (parts < 1 || parts > MAX_PARTS) {
      throw new StorageException.InvalidArgument(
          "invalid number of parts %d: must be between 1 and %d".formatted(parts, MAX_PARTS));
    }
    var status = volumes.status();
    return new PoolAllocationView(
        Math.ceilDiv(status.dataTotalBlocks(), parts) * status.dataBlockBytes(),
        volumes.usedBytes(parts).stream().map(AllocationMapRegion::new).toList());
  }

  /// Runs one action, resolving its UUIDs in `state`.
  ///
  /// @return the bytes reclaimed by a trim, otherwise 0
  long run(PoolAction action, PoolState state, PoolProgressMonitor progress) throws IOException {
    switch (action) {
      case PoolAction.CreateVolume a ->
          volumes.createVolume(
              a.name(), a.sizeBytes(), a.tags(), a.quotaBytes(), a.externalOrigin());
      case PoolAction.Snapshots a ->
          volumes.createSnapshots(
              a.snapshots().stream()
                  .map(one ->
                      new ThinVolumeManager.SnapshotRequest(
                          one.name(), state.get(one.originUuid()).id(), one.tags()))
                  .toList());
      case PoolAction.Clone a ->
          volumes.createClone(
              a.name(), state.get(a.originUuid()).id(), a.tags(), a.quotaBytes(), a.uuid());
      case PoolAction.UndoCreate a ->
          delete(state.findCreatedBy(a.name(), a.plan()).orElseThrow(), progress);
      case PoolAction.Delete a -> delete(state.get(a.uuid()), progress);
      case PoolAction.Resize a -> resize(state.get(a.uuid()), a.sizeBytes());
      case PoolAction.Quota a -> volumes.setQuota(state.get(a.uuid()).id(), a.bytes());
      case PoolAction.Freeze a -> {
        var volume = state.get(a.uuid());
        exportController.runExclusively(volume, () -> volumes.freeze(volume.id()));
      }
      case PoolAction.Relabel a -> relabel(state.get(a.uuid()), a.newName(), a.newTags());
      case PoolAction.RollBack a ->
          rollBack(state.get(a.uuid()), state.get(a.snapshotUuid()), progress);
      case PoolAction.Trim a -> {
        return trim(state.get(a.uuid()), progress);
      }
      case PoolAction.ExtendData a -> volumes.extendData(a.sizeBytes());
      case PoolAction.ExtendMetadata a -> volumes.extendMetadata(a.sizeBytes());
      case PoolAction.Configure a ->
          volumes.setOptions(
              PoolProperties.apply(
                  a.properties(), volumes.storedOptions(), volumes.status().dataBlockBytes()));
      case PoolAction.SetHolders a -> setHolders(state.get(a.uuid()), a);
      case PoolAction.ClearErrors _ -> volumes.damage().errors().clear();
      case PoolAction.ResolveDamage a -> {
        for (var range : a.ranges()) {
          volumes
              .damage()
              .resolve(
                  state.get(a.uuid()).id(), range.offset(), range.end(), a.includesUnreadable());
        }
      }
      case PoolAction.Message a -> volumes.message(a.text());
    }
    return 0;
  }

  private void setHolders(ThinVolume volume, PoolAction.SetHolders action) throws IOException {
    if (!volumes.holders().replace(volume.id(), action.expected(), action.next(), true)) {
      throw new StorageException.Busy(
          "the holders of '%s' have just changed; check them and try again"
              .formatted(volume.name()));
    }
  }

  /// Resizes a volume.
  ///
  /// @throws StorageException.Busy if it would shrink while it has clients, or if its size has
  ///   changed since `volume` was read, so that an extension never shrinks it
  public void resize(ThinVolume volume, long sizeBytes) throws IOException {
    if (sizeBytes < volume.sizeBytes()) {
      replaceContent(volume, () -> volumes.resize(volume.id(), volume.sizeBytes(), sizeBytes));
    } else {
      volumes.resize(volume.id(), volume.sizeBytes(), sizeBytes);
    }
  }

  /// Sets the name and all tags atomically.
  ///
  /// @throws StorageException.Busy if this moves a volume with clients to the trash
  public void relabel(ThinVolume volume, String name, Set<String> tags) throws IOException {

    if (VolumeTags.isInTrash(tags) && !VolumeTags.isInTrash(volume.tags())) {
      exportController.runExclusively(volume, () -> volumes.relabel(volume.id(), name, tags));
    } else {
      volumes.relabel(volume.id(), name, tags);
      exportController.onTagsChanged();
    }
  }

  /// Replaces a volume's content with the snapshot's.
  ///
  /// @throws StorageException.Busy if the volume has clients
  /// @throws InterruptedIOException if canceled before it starts
  public void rollBack(ThinVolume volume, ThinVolume snapshot, PoolProgressMonitor progress)
      throws IOException {
    if (!progress.update(0, 1)) {
      throw new InterruptedIOException("the rollback was stopped before any change was made");
    }
    replaceContent(volume, () -> volumes.rollback(volume.id(), snapshot.id()));
    volumes.reclaim(progress);
    progress.update(1, 1);
  }

  private void replaceContent(
      ThinVolume volume, NbdExportController.ExclusiveOperation<ThinVolume> change)
      throws IOException {
    exportController.runExclusively(
        volume,
        () -> {
          VolumeHolderTable.living(volumes.holders().get(volume.id())).requireUnused(volume.name());
          return change.run();
        });
  }

  /// Unmaps whole blocks of zeroes. Returns the bytes unmapped.
  public long trim(ThinVolume volume, PoolProgressMonitor progress) throws IOException {
    return volumes.trimZeroes(volume.id(), progress);
  }

  /// Deletes a volume. Holds are checked here too, because undo steps are not validated.
  ///
  /// @throws StorageException.Busy if it is held or has clients
  public void delete(ThinVolume volume, PoolProgressMonitor progress) throws IOException {
    var tags = volumes.get(volume.id()).tags();
    try {
      VolumeTags.checkNotHeld(volume.name(), tags);
    } catch (StorageException.Refused e) {
      throw new StorageException.Busy(String.valueOf(e.getMessage()));
    }
    exportController.runExclusively(
        volume,
        () -> {
          volumes.delete(volume.id(), progress);
          return volume;
        });
  }

  @Override
  public void close() throws IOException {
    volumes.close();
  }
}
