package io.lumeo.thin.volume;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.DataFileDevice;
import io.lumeo.block.ExtentVisitor;
import io.lumeo.block.FileDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.stats.IoCounters;
import io.lumeo.thin.PoolClock;
import io.lumeo.thin.PoolEvent;
import io.lumeo.thin.PoolMode;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.PoolProgressMonitor;
import io.lumeo.thin.PoolStatus;
import io.lumeo.thin.ThinDevice;
import io.lumeo.thin.ThinDeviceDetails;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.ThinDeviceUsage;
import io.lumeo.thin.ThinPool;
import io.lumeo.thin.checksum.PoolChecksums;
import io.lumeo.thin.checksum.VerifiedDisk;
import io.lumeo.thin.disk.DiskErrorLog;
import io.lumeo.thin.disk.PoolDisk;
import io.lumeo.thin.metadata.PoolMetadata;
import io.lumeo.thin.repair.OfflineMetadataTools;
import io.lumeo.thin.repair.PoolMetadataCheckReport;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Manages the volumes, snapshots and clones of a thin pool by name.
///
/// This class opens and closes the pool's files, and delegates each volume operation to a dedicated
/// class. They share the `VolumeRegistry`, which keeps names and thin devices consistent.
///
/// Thread-safe. Changes to the set of volumes are serialized; I/O is not.
public final class ThinVolumeManager implements Closeable {
  private static final System.Logger LOG = System.getLogger(ThinVolumeManager.class.getName());
  // A PoolMove works on these.
  final PoolDisk metadataFile;
  final PoolDisk dataFile;
  final ThinPool pool;
  final VolumeCatalog catalog;
  final VolumeRegistry registry;
  final @Nullable ChecksumManager checksums;
  final MappingLogManager log = new MappingLogManager(this);
  volatile PoolFiles files;

  private final VolumeDamageManager damage;
  private final VolumeHolderTable holders;
  private final VolumeCreator creator;
  private final VolumeDeleter deleter;
  private final VolumeRollback rollback;
  private final VolumeResizer resizer;
  private final SnapshotComparer comparer;

  /// Serializes changes of the options. Taken before the registry's lock, which a preallocation
  /// must not hold.
  private final ReentrantLock optionsLock = new ReentrantLock();

  /// The parameters of a new pool.
  ///
  /// @param dataBlockBytes 64 KiB to 1 GiB in steps of 64 KiB
  /// @param dataBytes the size of the data file, or 0 to use all of the existing one
  /// @param metadataBytes the size of the metadata file, or 0 to derive it from the data size
  public record FormatOptions(
      long dataBlockBytes, long dataBytes, long metadataBytes, PoolOptions options) {}

  /// One snapshot of a batch. The origin is an id, so a concurrent rename does not affect it.
  public record SnapshotRequest(String name, ThinDeviceId origin, Set<String> tags) {}

  private ThinVolumeManager(
      PoolFiles files,
      PoolDisk metadataFile,
      PoolDisk dataFile,
      BlockDevice data,
      @Nullable ChecksumStore store,
      DiskErrorLog errors,
      ThinPool pool,
      VolumeCatalog catalog,
      PoolClock clock) {
    this.files = files;
    this.metadataFile = metadataFile;
    this.dataFile = dataFile;
    this.pool = pool;
    this.catalog = catalog;
    registry = new VolumeRegistry(pool, catalog);
    pool.deferEventsWhile(() -> registry.isLockHeld() || optionsLock.isHeldByCurrentThread());
    creator = new VolumeCreator(pool, catalog, clock, registry);
    deleter = new VolumeDeleter(pool, catalog, registry);
    rollback = new VolumeRollback(pool, catalog, clock, registry, deleter);
    resizer = new VolumeResizer(pool, registry);
    comparer = new SnapshotComparer(registry);
    damage = new VolumeDamageManager(pool, registry, errors, data);
    checksums =
        store != null && data instanceof VerifiedDisk verified
            ? new ChecksumManager(pool, registry, damage, store, verified, clock)
            : null;
    holders = new VolumeHolderTable(pool, registry, catalog);
    pool.beforeFirstCommit(catalog::removeShutdownRecord);
  }

  // Lifecycle

  /// Creates and opens a pool. Missing files are created: the data sparse, and the metadata fully
  /// allocated so that a full host disk cannot fail a commit. Existing metadata must start with
  /// zeroes, to avoid overwriting another pool. On failure, newly created files are deleted.
  ///
  /// @throws StorageException.AlreadyExists if the metadata is not empty
  /// @throws StorageException.InvalidArgument if a size is invalid
  public static ThinVolumeManager create(PoolFiles files, FormatOptions format) throws IOException {
    return create(files, format, PoolClock.system());
  }

  static ThinVolumeManager create(PoolFiles files, FormatOptions format, PoolClock clock)
      throws IOException {
    PoolCreator.create(files, format, clock.now());
    return open(files, null, clock);
  }

  /// Returns the size of new metadata: as specified in `format`, or derived from the data size.
  ///
  /// @param dataDeviceBytes the size of the existing data device, or 0
  public static long metadataBytes(FormatOptions format, long dataDeviceBytes) {
    return PoolCreator.metadataBytes(format, dataDeviceBytes);
  }

  /// Returns the maximum metadata size that the format can address. Any excess is unused.
  public static long maxMetadataBytes() {
    return PoolMetadata.maxBytes();
  }

  /// Opens a pool under an exclusive lock on its files.
  ///
  /// @param options the pool options, or null for those stored in the catalog
  /// @throws StorageException.Busy if it is already open; the message names the lock holder
  /// @throws StorageException.NotFound if a file is missing
  /// @throws StorageException.Damaged if the metadata is invalid or damaged
  public static ThinVolumeManager open(PoolFiles files, @Nullable PoolOptions options)
      throws IOException {
    return open(files, options, PoolClock.system());
  }

  /// Like [#open], but returns quickly by leaving the space of deleted volumes to [#reclaim], and
  /// by recovering the checksums in the background.
  ///
  /// @throws IOException if the pool is in use, missing or damaged
  public static ThinVolumeManager openWithoutReclaim(PoolFiles files) throws IOException {
    return open(files, null, PoolClock.system(), true);
  }

  /// Like [#open], but read-only regardless of the stored options.
  ///
  /// @throws IOException if the pool is in use, missing or damaged
  public static ThinVolumeManager openReadOnly(PoolFiles files) throws IOException {
    try (var catalog = VolumeCatalog.open(files.catalog())) {
      return open(files, catalog.options().withReadOnly(true));
    }
  }

  /// Replays the mapping log of a killed server, if there is one. [#openReadOnly] cannot.
  ///
  /// @throws IOException if the pool cannot be opened for writing
  public static void replayLog(PoolFiles files) throws IOException {
    if (MappingLogFile.isPending(files)) {
      openWithoutReclaim(files).close();
    }
  }

  static ThinVolumeManager open(PoolFiles files, @Nullable PoolOptions options, PoolClock clock)
      throws IOException {
    return open(files, options, clock, false);
  }

  private static ThinVolumeManager open(
      PoolFiles files, @Nullable PoolOptions options, PoolClock clock, boolean isQuick)
      throws IOException {
    boolean readOnly = options != null && options.readOnly();
    var access = readOnly ? FileDevice.AccessMode.READ_ONLY : FileDevice.AccessMode.READ_WRITE;
    var opened = new ArrayList<Closeable>();
    try {
      var metadata = register(opened, files.open(files.metadata(), access));
      var data = register(opened, files.open(files.data(), access));
      metadata.lockExclusively();
      data.lockExclusively();
      var dataDevice = DataFileDevice.of(data, clock::nanoTime);
      var checksums = ChecksumStore.in(files, PoolChecksums.REGION_BYTES);
      return open(files, metadata, dataDevice, checksums, options, clock, isQuick);
    } catch (IOException | RuntimeException e) {
      for (var closeable : opened.reversed()) {
        closeable.close();
      }
      throw e;
    }
  }

  /// Opens a pool on devices that the caller has exclusive access to. The pool takes ownership of
  /// them; on failure the caller closes them.
  ///
  /// @throws StorageException.Damaged if the metadata or catalog is damaged
  public static ThinVolumeManager open(
      PoolFiles files,
      BlockDevice metadata,
      BlockDevice data,
      @Nullable PoolOptions options,
      PoolClock clock)
      throws IOException {
    var checksums = ChecksumStore.in(files, PoolChecksums.REGION_BYTES);
    return open(files, metadata, data, checksums, options, clock, false);
  }

  static ThinVolumeManager open(
      PoolFiles files,
      BlockDevice metadataDevice,
      BlockDevice dataDevice,
      ChecksumStore.Opener checksums,
      @Nullable PoolOptions options,
      PoolClock clock,
      boolean isQuick)
      throws IOException {
    var opened = new ArrayList<Closeable>();
    try {
      var superblock =
          PoolMetadata.readSuperblock(metadataDevice, options == null || !options.readOnly());
      var errors =
          DiskErrorLog.open(
              files.errorLog(), (long) superblock.dataBlockSectors() * BlockDevice.SECTOR_BYTES);
      var metadata = new PoolDisk(metadataDevice, errors, false);
      var data = new PoolDisk(dataDevice, errors, true);
      var catalog = register(opened, VolumeCatalog.open(files.catalog()));
      var effective = options == null ? catalog.options() : options;
      MappingLogManager.recover(files, metadata, data, catalog, effective);
      if (!effective.readOnly() && catalog.shutdownRecord() == null) {
        // A killed process may have written its last superblock, but not flushed it.
        metadata.flush();
      }
      if (!effective.readOnly()) {
        catalog.excludeOlderReleases();
      }
      var store = checksums.open(superblock, errors, effective.readOnly()).orElse(null);
      BlockDevice verified = data;
      if (store != null) {
        opened.add(store);
        verified = new VerifiedDisk(data, errors, new PoolChecksums(store.file(), data::sizeBytes));
      }
      var pool = register(opened, ThinPool.open(metadata, verified, effective, clock));
      if (!pool.options().readOnly()) {
        tryAllocate(metadata);
        if (effective.reserveSpace()) {
          tryReserve(pool, data);
        }
      }
      var volumes =
          new ThinVolumeManager(
              files, metadata, data, verified, store, errors, pool, catalog, clock);
      volumes.registry.reconcile();
      if (volumes.checksums != null) {
        volumes.checksums.start(isQuick);
      }
      if (pool.mode() == PoolMode.WRITE) {
        volumes.reclaim((_, _) -> !isQuick);
      }
      return volumes;
    } catch (IOException | RuntimeException e) {
      for (var closeable : opened.reversed()) {
        closeable.close();
      }
      throw e;
    }
  }

  private static <T extends Closeable> T register(List<Closeable> opened, T closeable) {
    opened.add(closeable);
    return closeable;
  }

  /// Waits for in-flight I/O, commits and releases the locks. Devices that are still open fail
  /// afterwards.
  @Override
  public void close() throws IOException {
    failWaitingWrites(); // a change may be waiting under the lock
    if (checksums != null) {
      checksums.stop();
    }
    try (var _ = registry.lock();
        metadataFile;
        dataFile;
        var _ = checksums == null ? null : checksums.store;
        log;
        var _ = damage.errors();
        catalog;
        registry) {
      if (checksums == null) {
        pool.close();
      } else {
        checksums.closePool();
      }
      writeShutdownRecord();
    }
  }

  /// Writes the record only if the pool has changed, and not after a failure, when the last commit
  /// is uncertain.
  private void writeShutdownRecord() {
    if (!catalog.isShutdownRecordDue() || mode() == PoolMode.READ_ONLY || mode() == PoolMode.FAIL) {
      return;
    }
    try {
      catalog.writeShutdownRecord(pool.shutdownRecord());
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "cannot write the shutdown record to {0}: {1}; if the superblock is lost, a"
              + " repair will have to guess the last commit",
          files.catalog(),
          e.getMessage());
    }
  }

  // Pool-wide operations

  /// Returns the pool's file paths.
  public PoolFiles files() {
    return files;
  }

  /// Returns the pool's disk errors and damage.
  public VolumeDamageManager damage() {
    return damage;
  }

  /// Returns the checksums; empty if their file could neither be used nor created.
  public Optional<ChecksumManager> checksums() {
    return Optional.ofNullable(checksums);
  }

  /// See [ThinPool#devicesWithHungOrigin].
  public Set<ThinDeviceId> volumesWithHungOrigin() {
    return pool.devicesWithHungOrigin();
  }

  /// Returns whether the path of a volume's external origin has other content. A file is checked in
  /// the background, so a change shows in a later call; a block device only by its use.
  public boolean hasOriginChanged(ThinVolume volume) throws IOException {
    return registry.hasOriginChanged(volume);
  }

  /// Fails if a volume's external origin is missing, or is a file with other content. Waits while a
  /// file with a new change stamp is read.
  public void verifyOrigin(ThinVolume volume) throws IOException {
    registry.verifyOrigin(volume);
  }

  /// Returns the holders of the volumes.
  public VolumeHolderTable holders() {
    return holders;
  }

  /// Opens a volume for a client that [reconnects][ThinDevice#surviveRestarts] after a crash.
  ///
  /// @throws StorageException.NotFound if it does not exist
  public ThinDevice openReconnecting(ThinDeviceId id) throws IOException {
    if (!get(id).isSnapshot()) {
      log.start();
    }
    var device = open(id);
    device.surviveRestarts();
    return device;
  }

  /// Returns the pool's uuid, which survives renaming and moving its files.
  public UUID uuid() {
    return catalog.uuid();
  }

  /// Returns a volume's uuid, which survives renames. A volume that reuses a deleted volume's id
  /// gets a different uuid, except for devices created by other programs, of which only the id is
  /// known.
  public String uuid(ThinVolume volume) {
    return catalog.uuid(volume);
  }

  /// Returns the number of changes to names, sizes, tags, lineage or options over the pool's
  /// lifetime. Data writes do not count. Planners use it to detect stale plans.
  public long changeCount() {
    try (var _ = registry.lockForQuery()) {
      return catalog.changeCount();
    }
  }

  /// Returns the current options.
  public PoolOptions options() {
    return pool.options();
  }

  /// Returns the options stored in the catalog, which the next open uses by default.
  public PoolOptions storedOptions() {
    try (var _ = registry.lockForQuery()) {
      return catalog.options();
    }
  }

  /// Applies the options that can change at runtime, and stores all of them. The read-only flag
  /// takes effect at the next open.
  ///
  /// @throws StorageException.ReadOnly if the pool was opened read-only and another option changes
  public void setOptions(PoolOptions options) throws IOException {
    optionsLock.lock();
    try {
      changeOptions(options);
    } finally {
      optionsLock.unlock();
      pool.deliverEvents();
    }
  }

  private void changeOptions(PoolOptions options) throws IOException {
    var stored = storedOptions();
    if (!options.equals(stored.withReadOnly(options.readOnly()))) {
      registry.requireWritable();
    }
    var before = pool.options();
    boolean reserves = options.reserveSpace() && !stored.reserveSpace();
    long allocatedBytes = reserves ? allocatedBytes(dataFile) : Long.MAX_VALUE;
    try {
      if (reserves) {
        pool.setOptions(before.withReserveSpace(true)); // first, so that no new holes appear
        pool.awaitDataDevice();
        dataFile.reserveAll();
      }
      if (!options.equals(stored)) {
        try (var _ = registry.lock()) {
          registry.requireOpen();
          catalog.setOptions(options);
        }
      }
    } catch (IOException e) {
      pool.setOptions(before);
      undoReservation(pool, allocatedBytes);
      throw e;
    }
    pool.setOptions(options);
  }

  /// Returns [Long#MAX_VALUE] for a block device.
  private static long allocatedBytes(PoolDisk data) throws IOException {
    return data.hostSpace().map(BlockDevice.HostSpace::allocatedBytes).orElse(Long.MAX_VALUE);
  }

  /// A reservation that runs into a quota would leave no space for the pool's other files.
  private static void undoReservation(ThinPool pool, long allocatedBytes) {
    try {
      pool.punchFreeBlocks(allocatedBytes);
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "cannot return the space of a failed reservation: {0}",
          e.getMessage());
    }
  }

  /// Returns the current status without committing.
  public PoolStatus status() {
    return pool.status();
  }

  /// Measures the file system under the data file; empty for a block device.
  public Optional<BlockDevice.HostSpace> dataHostSpace() throws IOException {
    return dataFile.hostSpace();
  }

  /// Returns the I/O counters of the devices `data` and `metadata`.
  public Map<String, IoCounters> diskCounters() {
    return Map.of("data", dataFile.ioCounters(), "metadata", metadataFile.ioCounters());
  }

  /// Measures the file system under the metadata file; empty for a block device.
  public Optional<BlockDevice.HostSpace> metadataHostSpace() throws IOException {
    return metadataFile.hostSpace();
  }

  /// Returns the used bytes in each of at most `parts` equal regions of the data device.
  public List<Long> usedBytes(int parts) throws IOException {
    return pool.usedBytes(parts);
  }

  /// Returns the current mode without blocking.
  public PoolMode mode() {
    return pool.mode();
  }

  /// Returns whether the disk under the pool refuses writes for lack of space, without blocking.
  public boolean isDiskFull() {
    return pool.isDiskFull();
  }

  /// Returns the needs-check flag without blocking.
  public boolean needsCheck() {
    return pool.needsCheck();
  }

  /// Commits and returns the kernel's status line.
  public String statusLine() throws IOException {
    return pool.statusLine();
  }

  /// Adds an event listener. It is called on a thread that raised events, with no locks held.
  public void addListener(Consumer<PoolEvent> listener) {
    pool.addListener(listener);
  }

  /// Fails writes that wait for space, now and later. Used at shutdown.
  ///
  /// Also ends the waits for external origins that are being opened.
  public void failWaitingWrites() {
    registry.externalOrigins().stopWaiting();
    pool.failWaitingWrites();
  }

  /// Executes a dm-thin pool message. Devices created this way appear as `thin-<id>`; a snapshot
  /// becomes a clone with its origin's size.
  ///
  /// @throws StorageException.InvalidArgument if the message is invalid
  public void message(String message) throws IOException {
    creator.message(message);
  }

  /// Extends the data device to `newBytes`. Durable on return.
  ///
  /// @throws StorageException.InvalidArgument if the data would shrink
  /// @throws IOException if the pool is not writable, is out of metadata space, or an I/O error
  ///   occurs
  public void extendData(long newBytes) throws IOException {
    pool.extendData(newBytes);
  }

  /// Extends the metadata device to `newBytes`. Durable on return.
  ///
  /// @throws StorageException.InvalidArgument if the metadata would shrink
  /// @throws StorageException.OutOfSpace if the host's disk is full
  public void extendMetadata(long newBytes) throws IOException {
    try (var _ = registry.lock()) {
      registry.requireWritable();

      pool.extendMetadata(newBytes);
    }
  }

  /// Preallocates sparse metadata created by another program, so that a full host disk cannot fail
  /// a commit. A pool on a full disk must still open, so that volumes can be deleted.
  private static void tryAllocate(BlockDevice metadata) throws IOException {
    try {
      metadata.allocate(0, Math.min(metadata.sizeBytes(), PoolMetadata.maxBytes()));
    } catch (StorageException.OutOfSpace e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "cannot preallocate the metadata, so commits may have to wait for space: {0}",
          e.getMessage());
    }
  }

  /// Reserves the space again, because a copy of the file may be sparse.
  private static void tryReserve(ThinPool pool, PoolDisk data) {
    long allocatedBytes = Long.MAX_VALUE;
    try {
      allocatedBytes = allocatedBytes(data);
      if (allocatedBytes < data.sizeBytes()) {
        data.reserveAll();
      }
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.WARNING, "writes may have to wait for space: {0}", e.getMessage());
      undoReservation(pool, allocatedBytes);
    }
  }

  /// Makes everything written so far durable.
  public void flush() throws IOException {
    pool.commit();
  }

  // Volumes

  /// Validates a name: 1 to 127 letters, digits and `+_.-`, not starting with `-`.
  ///
  /// @throws StorageException.InvalidArgument if it is invalid
  public static void checkName(String name) throws StorageException {
    VolumeValidator.checkName(name);
  }

  /// Like [#checkName], and also rejects names reserved for devices created outside Lumeo.
  ///
  /// @throws StorageException.InvalidArgument if it is invalid or reserved
  public static void checkNewName(String name) throws StorageException {
    VolumeValidator.checkNewName(name);
  }

  /// Validates a volume size: a positive multiple of 512 bytes, up to 8 EiB minus 1 GiB.
  ///
  /// @throws StorageException.InvalidArgument if it is invalid
  public static void checkSize(long sizeBytes) throws StorageException {
    VolumeValidator.checkSize(sizeBytes);
  }

  /// All volumes, snapshots and clones, in order of their ids.
  public List<ThinVolume> list() {
    return registry.list();
  }

  /// Returns what has changed in [#list] since the result of an earlier call, in time proportional
  /// to the changes.
  ///
  /// @param revision of that result, or [VolumeChanges#NO_REVISION]
  public VolumeChanges changesSince(long revision) {
    return registry.changesSince(revision);
  }

  /// Returns the volume with this name.
  ///
  /// @throws StorageException.NotFound if the volume does not exist
  public ThinVolume get(String name) throws StorageException {
    return registry.get(name);
  }

  /// Reports every volume of the catalog now, and again whenever it is created or changed. It is
  /// for the I/O path, which must not wait for the lock of [#get(ThinDeviceId)].
  ///
  /// @param watcher called under that lock; must not block
  public void watchVolumes(Consumer<ThinVolume> watcher) {
    try (var _ = registry.lock()) {
      catalog.watch(watcher);
    }
  }

  /// Returns the volume with this id.
  ///
  /// @throws StorageException.NotFound if the volume does not exist
  public ThinVolume get(ThinDeviceId id) throws StorageException {
    return registry.get(id);
  }

  /// Creates an empty volume without allocating data blocks. Durable on return.
  ///
  /// @param sizeBytes a positive multiple of 512, up to 8 EiB minus 1 GiB
  /// @param quotaBytes the limit on its mapped bytes, or null for no limit
  /// @param externalOrigin a file or device that backs unwritten ranges, or null
  /// @throws StorageException.AlreadyExists if the name is taken
  /// @throws StorageException.InvalidArgument if the name, the size or a tag is invalid
  /// @throws StorageException.NotFound if the external origin does not exist
  public ThinVolume createVolume(
      String name,
      long sizeBytes,
      Set<String> tags,
      @Nullable Long quotaBytes,
      @Nullable String externalOrigin)
      throws IOException {
    return creator.createVolume(name, sizeBytes, tags, quotaBytes, externalOrigin);
  }

  /// Like [#checkNewName], and also checks that the name is unused.
  ///
  /// @throws StorageException.AlreadyExists if the name is taken
  public void checkNameAvailable(String name) throws StorageException {
    registry.checkNameAvailable(name);
  }

  /// Creates a copy-on-write snapshot of a volume, clone or snapshot.
  ///
  /// @throws StorageException.NotFound if the origin does not exist
  /// @throws StorageException.AlreadyExists if the name is taken
  public ThinVolume createSnapshot(String name, String origin, Set<String> tags)
      throws IOException {
    return createSnapshots(List.of(new SnapshotRequest(name, get(origin).id(), tags))).getFirst();
  }

  /// Creates several snapshots atomically, in one transaction and one tick of the snapshot clock.
  ///
  /// @throws StorageException.NotFound if an origin does not exist
  /// @throws StorageException.AlreadyExists if a name is taken or repeated
  public List<ThinVolume> createSnapshots(List<SnapshotRequest> requests) throws IOException {
    awaitRecovery();
    return creator.createFromOrigins(requests, ThinVolume.Kind.SNAPSHOT, null, null);
  }

  /// Creates a writable volume with the current content of `origin`, usually a snapshot.
  ///
  /// @throws StorageException.NotFound if the origin does not exist
  /// @throws StorageException.AlreadyExists if the name is taken
  public ThinVolume createClone(String name, String origin, Set<String> tags) throws IOException {
    return createClone(name, get(origin).id(), tags, null, null);
  }

  /// Clones the volume with this id.
  ///
  /// @param quotaBytes the limit on the clone's mapped bytes, or null for no limit
  /// @param uuid the UUID of a lost volume that the clone replaces, or null
  /// @throws StorageException.NotFound if the origin does not exist
  /// @throws StorageException.AlreadyExists if the name is taken
  public ThinVolume createClone(
      String name,
      ThinDeviceId origin,
      Set<String> tags,
      @Nullable Long quotaBytes,
      @Nullable String uuid)
      throws IOException {
    awaitRecovery();
    return creator.createClone(name, origin, tags, quotaBytes, uuid);
  }

  /// Permanently converts a volume into a read-only snapshot. It can still be cloned. Durable on
  /// return, including all earlier writes.
  ///
  /// @throws StorageException.Busy if the volume is open
  public ThinVolume freeze(ThinDeviceId id) throws IOException {
    awaitRecovery();
    try (var _ = registry.lock()) {
      registry.requireWritable();
      var volume = registry.requireVolume(id);
      if (volume.isSnapshot()) {
        return volume;
      }
      deleter.requireDeletable(volume);
      pool.commit();
      pool.checksums().settle();
      return registry.freeze(volume);
    }
  }

  /// Blocks cannot become shared before the checksums are recovered. The wait is outside the
  /// registry's lock, which every new connection needs.
  private void awaitRecovery() {
    pool.checksums().awaitAttempt();
  }

  /// Deletes a volume, snapshot or clone. Its snapshots are not affected.
  ///
  /// A large volume's space is reclaimed incrementally, concurrently with other operations; see
  /// [#reclaim].
  ///
  /// @throws StorageException.Busy if the volume is open
  public void delete(String name, PoolProgressMonitor progress) throws IOException {
    delete(get(name).id(), progress);
  }

  /// Like [#delete(String, PoolProgressMonitor)], by id.
  ///
  /// @throws StorageException.NotFound if the volume does not exist
  /// @throws StorageException.Busy if it is open
  public void delete(ThinDeviceId id, PoolProgressMonitor progress) throws IOException {
    deleter.delete(id, progress);
  }

  /// Reclaims the space of deleted volumes and of content replaced by rollbacks, concurrently with
  /// other operations. After a failure or cancellation, the next call or the next open continues.
  public void reclaim(PoolProgressMonitor progress) {
    deleter.reclaim(progress);
  }

  /// Resets a volume's content and size to those of a snapshot, which is kept, and reclaims the old
  /// content. The volume may be open: each read or write sees either the old or the new content.
  ///
  /// @throws StorageException.NotFound if either does not exist
  /// @throws StorageException.InvalidArgument if the target is a snapshot or is the source
  public ThinVolume rollback(String volumeName, String snapshotName) throws IOException {
    var after = rollback(get(volumeName).id(), get(snapshotName).id());
    reclaim(PoolProgressMonitor.NONE);
    return after;
  }

  /// Like [#rollback(String, String)], by id, but leaves large old content to [#reclaim].
  ///
  /// @throws StorageException.NotFound if either does not exist
  /// @throws StorageException.InvalidArgument if the target is a snapshot or is the source
  public ThinVolume rollback(ThinDeviceId volumeId, ThinDeviceId snapshotId) throws IOException {
    awaitRecovery();
    return rollback.rollback(volumeId, snapshotId);
  }

  /// Resizes a volume. Growing allocates nothing. Shrinking frees the blocks past the new end, and
  /// needs a data block if the new end is inside a shared one.
  ///
  /// @throws StorageException.Busy on a concurrent resize or rollback; a shrink may already have
  ///   freed part of the earlier content
  public ThinVolume resize(String name, long sizeBytes) throws IOException {
    VolumeValidator.checkSize(sizeBytes);
    return resize(get(name).id(), sizeBytes);
  }

  /// Like [#resize(String, long)], by id.
  ///
  /// @throws StorageException.NotFound if the volume does not exist
  /// @throws StorageException.InvalidArgument if the size is invalid or the volume is a snapshot
  /// @throws StorageException.Busy on a concurrent resize or rollback
  public ThinVolume resize(ThinDeviceId id, long sizeBytes) throws IOException {
    return resizer.resize(id, sizeBytes);
  }

  /// Resizes a volume only if its size is still `fromBytes`, so that an intended extension cannot
  /// shrink it after a concurrent one.
  ///
  /// @throws StorageException.Busy if the size differs
  public ThinVolume resize(ThinDeviceId id, long fromBytes, long sizeBytes) throws IOException {
    return resizer.resize(id, fromBytes, sizeBytes);
  }

  /// Renames a volume. Open handles stay valid.
  ///
  /// @throws StorageException.NotFound if the volume does not exist
  /// @throws StorageException.AlreadyExists if the new name is taken
  public ThinVolume rename(String name, String newName) throws IOException {
    return registry.rename(name, newName);
  }

  /// Renames a volume and replaces its tags atomically. A device created outside Lumeo may be
  /// renamed back to `thin-<id>`.
  ///
  /// @throws StorageException.NotFound if the volume does not exist
  /// @throws StorageException.AlreadyExists if the new name is taken
  public ThinVolume relabel(ThinDeviceId id, String newName, Set<String> tags) throws IOException {
    return registry.relabel(id, newName, tags);
  }

  /// Replaces the tags.
  ///
  /// @throws StorageException.NotFound if the volume does not exist
  /// @throws StorageException.InvalidArgument if a tag is invalid
  public ThinVolume setTags(String name, Set<String> tags) throws IOException {
    return registry.setTags(name, tags);
  }

  /// Limits the volume's mapped bytes; null removes the limit. Existing mappings are kept.
  ///
  /// @throws StorageException.NotFound if the volume does not exist
  /// @throws StorageException.InvalidArgument if the quota is negative
  public ThinVolume setQuota(String name, @Nullable Long quotaBytes) throws IOException {
    return setQuota(get(name).id(), quotaBytes);
  }

  /// Like [#setQuota(String, Long)], by id.
  ///
  /// @throws StorageException.NotFound if the volume does not exist
  /// @throws StorageException.InvalidArgument if the quota is negative
  public ThinVolume setQuota(ThinDeviceId id, @Nullable Long quotaBytes) throws IOException {
    return registry.setQuota(id, quotaBytes);
  }

  /// Returns the device details of all volumes, by name. Inexpensive.
  public Map<String, ThinDeviceDetails> details() throws IOException {
    var devices = pool.devices();
    try (var _ = registry.lockForQuery()) {
      var byName = HashMap.<String, ThinDeviceDetails>newHashMap(devices.size());
      for (var device : devices) {
        var name = registry.names().name(device.id());
        // Skips a volume that was created or deleted between the two reads.
        if (name != null) {
          byName.put(name, device);
        }
      }
      return byName;
    }
  }

  /// Like [#details()], by id.
  public Map<ThinDeviceId, ThinDeviceDetails> detailsById() throws IOException {
    var devices = pool.devices();
    var byId = HashMap.<ThinDeviceId, ThinDeviceDetails>newHashMap(devices.size());
    devices.forEach(device -> byId.put(device.id(), device));
    return byId;
  }

  /// See [ThinPool#mayShareBlocks].
  public boolean mayShareBlocks() throws IOException {
    return pool.mayShareBlocks();
  }

  /// Returns the device details of one volume; empty if it has been deleted. Inexpensive regardless
  /// of the volume count.
  public Optional<ThinDeviceDetails> details(ThinVolume volume) throws IOException {
    try {
      return Optional.of(pool.details(volume.id()));
    } catch (StorageException.NotFound _) {
      return Optional.empty();
    }
  }

  /// Computes a volume's space usage by scanning its exclusive blocks, which deleting it would
  /// free.
  ///
  /// @throws StorageException.NotFound if the volume does not exist
  /// @throws IOException if the scan fails or is canceled
  public ThinDeviceUsage usage(String name, PoolProgressMonitor progress) throws IOException {
    return pool.usage(get(name).id(), progress);
  }

  /// Returns whether a volume has no mapped blocks, without scanning it.
  ///
  /// @throws StorageException.NotFound if the volume does not exist
  public boolean isUnmapped(String name) throws IOException {
    return pool.details(get(name).id()).mappedBlocks() == 0;
  }

  /// Computes the data space that deleting all of these volumes would free.
  ///
  /// @throws StorageException.NotFound if a volume does not exist
  /// @throws IOException if the scan fails or is canceled
  public long freedBytes(Set<ThinDeviceId> ids, PoolProgressMonitor progress) throws IOException {
    return pool.freedBytes(ids, progress);
  }

  /// Visits the extents in which a snapshot may differ from a base snapshot. `DATA` extents must be
  /// read, `HOLE` extents had data in the base and now read as zeroes, and unreported ranges are
  /// identical. Resizing a copy of the base and applying these extents therefore reproduces the
  /// snapshot.
  ///
  /// The comparison uses mappings, at data block granularity, so it also reports blocks rewritten
  /// with the same content. Its cost is proportional to the difference and not to the volume size.
  /// Other operations continue, but neither snapshot can be deleted. The two need not belong to the
  /// same volume, and the base need not be older.
  ///
  /// Ranges backed by an external origin are part of a snapshot and are reported as data.
  ///
  /// @param since the name of the base snapshot, or null to compare with an empty volume
  /// @param begin the byte offset to start at; to resume, pass the end of the last extent
  /// @throws StorageException.InvalidArgument if either is not a snapshot, or their external
  ///   origins differ
  public void changes(String snapshot, @Nullable String since, long begin, ExtentVisitor visitor)
      throws IOException {
    comparer.changes(snapshot, since, begin, visitor);
  }

  /// Visits, in ascending order, the ranges that a snapshot still maps as it did when it was taken
  /// or [frozen][#freeze]. Lumeo never changes a snapshot, but the kernel can write to one, which
  /// renews the mapping's time, and a repair can drop mappings.
  ///
  /// @throws StorageException.InvalidArgument if it is not a snapshot
  public void unmodified(String snapshot, ExtentVisitor visitor) throws IOException {
    comparer.unmodified(snapshot, visitor);
  }

  /// Unmaps data blocks that contain only zeroes. Returns the bytes unmapped.
  ///
  /// @throws StorageException.NotFound if the volume does not exist
  /// @throws StorageException.ReadOnly if it is a snapshot or the pool is read-only
  public long trimZeroes(String name, PoolProgressMonitor progress) throws IOException {
    return trimZeroes(get(name).id(), progress);
  }

  /// Like [#trimZeroes(String, PoolProgressMonitor)], by id.
  ///
  /// @throws StorageException.NotFound if the volume does not exist
  /// @throws StorageException.ReadOnly if it is a snapshot or the pool is read-only
  public long trimZeroes(ThinDeviceId id, PoolProgressMonitor progress) throws IOException {
    try (var device = open(id)) {
      return device.trimZeroes(progress);
    }
  }

  /// Opens a volume for I/O; a snapshot is opened read-only. An open volume cannot be deleted.
  ///
  /// A device created by another program gets a catalog entry, so its size no longer depends on its
  /// mappings.
  ///
  /// @throws StorageException.NotFound if the volume or its external origin does not exist
  public ThinDevice open(String name) throws IOException {
    return open(get(name).id());
  }

  /// Like [#open(String)], by id.
  ///
  /// @throws StorageException.NotFound if the volume or its external origin does not exist
  public ThinDevice open(ThinDeviceId id) throws IOException {
    return registry.open(id);
  }

  /// Like [#open(ThinDeviceId)], but writes fail if there is no space. A command can be repeated,
  /// and may hold the locks that are needed to add space.
  ///
  /// @throws StorageException.NotFound if the volume or its external origin does not exist
  public ThinDevice openForCommand(ThinDeviceId id) throws IOException {
    return registry.openForCommand(id);
  }

  // Tools

  /// Checks the structure and the metadata and data reference counts of a closed pool.
  ///
  /// @throws StorageException.Busy if the pool is open
  public static PoolMetadataCheckReport check(PoolFiles files, PoolProgressMonitor progress)
      throws IOException {
    return OfflineMetadataTools.check(files, progress);
  }
}
