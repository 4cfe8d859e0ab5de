package io.lumeo.thin.volume;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentVisitor;
import io.lumeo.block.FileDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.ZeroMode;
import io.lumeo.thin.DeviceDetails;
import io.lumeo.thin.DeviceUsage;
import io.lumeo.thin.Pool;
import io.lumeo.thin.PoolClock;
import io.lumeo.thin.PoolEvent;
import io.lumeo.thin.PoolMode;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.PoolStatus;
import io.lumeo.thin.Progress;
import io.lumeo.thin.ThinDevice;
import io.lumeo.thin.ThinId;
import io.lumeo.thin.metadata.PoolMetadata;
import io.lumeo.thin.repair.CheckReport;
import io.lumeo.thin.repair.MetadataTools;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A pool as people use it: volumes, snapshots and clones by name.
///
/// This class opens and closes the pool's files, and delegates each operation on volumes to a class
/// of its own. They share the `VolumeRegistry`, which keeps names and thin devices consistent.
///
/// All methods may be called by many threads; changes of the set of volumes are made one after the
/// other, I/O is not.
public final class Volumes implements Closeable {
  private static final System.Logger LOG = System.getLogger(Volumes.class.getName());
  private final PoolFiles files;
  private final BlockDevice metadataFile;
  private final BlockDevice dataFile;
  private final Pool pool;
  private final Catalog catalog;
  private final VolumeRegistry registry;
  private final VolumeCreator creator;
  private final VolumeDeleter deleter;
  private final VolumeRollback rollback;
  private final VolumeResizer resizer;
  private final SnapshotComparer comparer;

  /// How a pool is made.
  ///
  /// @param dataBlockBytes 64 KiB to 1 GiB in steps of 64 KiB
  /// @param dataBytes the size of the data file, or 0 to take what is there whole
  /// @param metadataBytes the size of the metadata file, or 0 to choose by the data's size
  public record Format(
      long dataBlockBytes, long dataBytes, long metadataBytes, PoolOptions options) {}

  /// The pool as a whole; sizes in bytes.
  ///
  /// @param virtualBytes the sizes of all volumes, snapshots and clones together; as much as a
  ///   number of 64 bits holds when it is more
  /// @param virtualBytesWithoutSnapshots the same, snapshots not counted
  public record Capacity(
      PoolStatus status,
      int volumeCount,
      int snapshotCount,
      long virtualBytes,
      long virtualBytesWithoutSnapshots) {

    /// How many times the data device is promised, snapshots counted.
    public double overProvisioning() {
      return (double) virtualBytes / status.dataTotalBytes();
    }

    /// How many times the data device is promised to volumes and clones.
    public double overProvisioningWithoutSnapshots() {
      return (double) virtualBytesWithoutSnapshots / status.dataTotalBytes();
    }
  }

  /// One snapshot of a batch. Its origin is an id, which a concurrent rename cannot move.
  public record SnapshotRequest(String name, ThinId origin, Set<String> tags) {}

  private Volumes(
      PoolFiles files,
      BlockDevice metadataFile,
      BlockDevice dataFile,
      Pool pool,
      Catalog catalog,
      PoolClock clock) {
    this.files = files;
    this.metadataFile = metadataFile;
    this.dataFile = dataFile;
    this.pool = pool;
    this.catalog = catalog;
    registry = new VolumeRegistry(pool, catalog);
    creator = new VolumeCreator(pool, catalog, clock, registry);
    deleter = new VolumeDeleter(pool, catalog, registry);
    rollback = new VolumeRollback(pool, catalog, clock, registry, deleter);
    resizer = new VolumeResizer(pool, registry);
    comparer = new SnapshotComparer(registry);
    pool.beforeFirstCommit(catalog::withdrawNote);
  }

  // Making, opening, closing

  /// Makes a pool and opens it. Files that are not there are made: the data sparse, the metadata
  /// whole, so that no commit can fail because the host's disk is full. A metadata file or device
  /// that is there must be all zeroes at its start, so that no other pool is overwritten. When it
  /// fails, files it made are gone again.
  ///
  /// @throws StorageException.AlreadyExists if there is something in the metadata already
  /// @throws StorageException.InvalidArgument if a size is not possible
  public static Volumes create(PoolFiles files, Format format) throws IOException {
    return create(files, format, PoolClock.system());
  }

  static Volumes create(PoolFiles files, Format format, PoolClock clock) throws IOException {
    PoolMaker.make(files, format, clock.now());
    return open(files, null, clock);
  }

  /// The size of new metadata: what the format says, or chosen by the size of the data.
  ///
  /// @param dataDeviceBytes the size of the data device that is there, or 0
  public static long metadataBytes(Format format, long dataDeviceBytes) {
    return PoolMaker.metadataBytes(format, dataDeviceBytes);
  }

  /// The most metadata that the format can address; what a file has beyond is never used.
  public static long maxMetadataBytes() {
    return PoolMetadata.maxBytes();
  }

  /// Opens a pool under an exclusive lock on its files.
  ///
  /// @param options how it is to behave, or null for what was kept in its catalog
  /// @throws StorageException.Busy if another has it open; the message names the holder
  /// @throws StorageException.NotFound if a file is missing
  /// @throws StorageException.Damaged if what is there is not a pool's metadata, or not whole
  public static Volumes open(PoolFiles files, @Nullable PoolOptions options) throws IOException {
    return open(files, options, PoolClock.system());
  }

  /// Opens a pool as [#open], for whoever has others waiting: what deleted volumes still hold is
  /// left to [#giveBack].
  public static Volumes openAtOnce(PoolFiles files) throws IOException {
    return open(files, null, PoolClock.system(), (_, _) -> false);
  }

  /// Opens a pool as [#open], never to be written, whatever its catalog says.
  public static Volumes openReadOnly(PoolFiles files) throws IOException {
    try (var catalog = Catalog.open(files.catalog())) {
      return open(files, catalog.options().withReadOnly(true));
    }
  }

  static Volumes open(PoolFiles files, @Nullable PoolOptions options, PoolClock clock)
      throws IOException {
    return open(files, options, clock, Progress.NONE);
  }

  private static Volumes open(
      PoolFiles files, @Nullable PoolOptions options, PoolClock clock, Progress leftovers)
      throws IOException {
    boolean readOnly = options != null && options.readOnly();
    var access = readOnly ? FileDevice.Access.READ_ONLY : FileDevice.Access.READ_WRITE;
    var opened = new ArrayList<Closeable>();
    try {
      var metadata = keep(opened, files.open(files.metadata(), access));
      var data = keep(opened, files.open(files.data(), access));
      metadata.lockExclusively();
      data.lockExclusively();
      return open(files, metadata, data, options, clock, leftovers);
    } catch (IOException | RuntimeException e) {
      for (var closeable : opened.reversed()) {
        closeable.close();
      }
      throw e;
    }
  }

  /// Opens a pool on devices that nobody else has open. They are closed with it; by the caller if
  /// this fails.
  public static Volumes open(
      PoolFiles files,
      BlockDevice metadata,
      BlockDevice data,
      @Nullable PoolOptions options,
      PoolClock clock)
      throws IOException {
    return open(files, metadata, data, options, clock, Progress.NONE);
  }

  private static Volumes open(
      PoolFiles files,
      BlockDevice metadata,
      BlockDevice data,
      @Nullable PoolOptions options,
      PoolClock clock,
      Progress leftovers)
      throws IOException {
    var opened = new ArrayList<Closeable>();
    try {
      PoolMetadata.readSuperblock(metadata, options == null || !options.readOnly());
      var catalog = keep(opened, Catalog.open(files.catalog()));
      var pool =
          keep(
              opened,
              Pool.open(metadata, data, options == null ? catalog.options() : options, clock));
      if (!pool.options().readOnly()) {
        allocateIfThereIsRoom(metadata);
      }
      var volumes = new Volumes(files, metadata, data, pool, catalog, clock);
      volumes.registry.reconcile();
      if (pool.mode() == PoolMode.WRITE) {
        volumes.giveBack(leftovers);
      }
      return volumes;
    } catch (IOException | RuntimeException e) {
      for (var closeable : opened.reversed()) {
        closeable.close();
      }
      throw e;
    }
  }

  private static <T extends Closeable> T keep(List<Closeable> opened, T closeable) {
    opened.add(closeable);
    return closeable;
  }

  /// Finishes I/O, commits, and releases the locks. Devices that are still open fail from then on.
  @Override
  public void close() throws IOException {
    try (var _ = registry.lock();
        metadataFile;
        dataFile;
        catalog;
        registry) {
      pool.close();
      noteLastCommit();
    }
  }

  /// Only who has changed the pool writes a note. After a failure the last commit is in doubt.
  private void noteLastCommit() {
    if (!catalog.isNoteDue() || mode() == PoolMode.READ_ONLY || mode() == PoolMode.FAIL) {
      return;
    }
    try {
      catalog.writeNote(pool.closingNote());
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "the last commit could not be noted in {0}, so a repair without the superblock would have to guess it: {1}",
          files.catalog(),
          e.getMessage());
    }
  }

  // The pool

  /// Where the pool lives.
  public PoolFiles files() {
    return files;
  }

  /// Who the pool is, whatever its files are called and wherever they are moved.
  public UUID uuid() {
    return catalog.uuid();
  }

  /// Who a volume is, whatever it is called. A volume that takes the number of a deleted one is
  /// another; of a device that others made, nothing but the number is known.
  public String uuid(Volume volume) {
    return catalog.uuid(volume);
  }

  /// How often names, sizes, tags, lineage or options were changed, over all of the pool's life;
  /// not what is written to volumes. Who made a plan sees by it whether the plan still holds.
  public long changeCount() {
    try (var _ = registry.lock()) {
      return catalog.changeCount();
    }
  }

  /// How the pool behaves now.
  public PoolOptions options() {
    return pool.options();
  }

  /// How the pool will behave when it is opened next, unless its opener says otherwise.
  public PoolOptions keptOptions() {
    try (var _ = registry.lock()) {
      return catalog.options();
    }
  }

  /// Changes what can be changed on an open pool, and keeps it for the next opening. Whether the
  /// pool is read-only is only kept: it is decided when it is opened.
  public void setOptions(PoolOptions options) throws IOException {
    try (var _ = registry.lock()) {
      var kept = catalog.options();
      if (!options.equals(kept.withReadOnly(options.readOnly()))) {
        registry.requireWritable();
      }
      if (!options.equals(kept)) {
        catalog.setOptions(options);
      }
      pool.setOptions(options);
    }
  }

  /// The state now, without a commit.
  public PoolStatus status() {
    return pool.status();
  }

  /// How many bytes of each part of the data device are used, in at most `parts` parts of equal
  /// length.
  public List<Long> usedBytes(int parts) throws IOException {
    return pool.usedBytes(parts);
  }

  /// As in [#status], without waiting for what is being done.
  public PoolMode mode() {
    return pool.mode();
  }

  /// As in [#status], without waiting for what is being done.
  public boolean needsCheck() {
    return pool.needsCheck();
  }

  /// The kernel's status line of the pool, after a commit.
  public String statusLine() throws IOException {
    return pool.statusLine();
  }

  /// What the pool has and what it promises.
  public Capacity capacity() {
    int snapshots = 0;
    long all = 0;
    long withoutSnapshots = 0;
    var volumes = list();
    for (var volume : volumes) {
      all = promise(all, volume);
      if (volume.isSnapshot()) {
        snapshots++;
      } else {
        withoutSnapshots = promise(withoutSnapshots, volume);
      }
    }
    return new Capacity(status(), volumes.size() - snapshots, snapshots, all, withoutSnapshots);
  }

  private static long promise(long bytesBefore, Volume volume) {
    return bytesBefore + Math.min(volume.sizeBytes(), Long.MAX_VALUE - bytesBefore);
  }

  /// Adds someone who hears of events, on whatever thread raised them and without any lock held.
  public void listen(Consumer<PoolEvent> listener) {
    pool.listen(listener);
  }

  /// Fails writes that wait for space, now and until there is some. For stopping.
  public void refuseWaiting() {
    pool.refuseWaiting();
  }

  /// Carries out one of the kernel's message strings. Devices made so appear as `thin-<id>`; a
  /// snapshot made so is a clone, as large as its origin.
  public void message(String message) throws IOException {
    creator.message(message);
  }

  /// Grows the data device to `newBytes`. Durable on return.
  public void extendData(long newBytes) throws IOException {
    pool.extendData(newBytes);
  }

  /// Grows the metadata device to `newBytes`. Durable on return.
  public void extendMetadata(long newBytes) throws IOException {
    try (var _ = registry.lock()) {
      registry.requireWritable();
      long before = metadataFile.sizeBytes();
      long wanted = Math.min(newBytes, PoolMetadata.maxBytes());
      if (wanted > before) {
        metadataFile.extend(wanted);
        metadataFile.writeZeroes(before, wanted - before, ZeroMode.KEEP_ALLOCATED);
      }
      // All of it: an earlier try may have made the file larger and found no space for it.
      allocate(metadataFile);
      pool.extendMetadata(newBytes);
    }
  }

  /// Makes sure that no commit can fail because the host's disk is full.
  private static void allocate(BlockDevice metadata) throws IOException {
    metadata.allocate(0, Math.min(metadata.sizeBytes(), PoolMetadata.maxBytes()));
  }

  /// As [#allocate], of metadata that somebody else made with holes in it. A pool on a full disk is
  /// opened all the same: how else could anything in it be deleted?
  private static void allocateIfThereIsRoom(BlockDevice metadata) throws IOException {
    try {
      allocate(metadata);
    } catch (StorageException.OutOfSpace e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "the metadata has no space of its own for all it may hold, and the pool will stop when it"
              + " needs that: {0}",
          e.getMessage());
    }
  }

  /// Makes everything written so far durable.
  public void flush() throws IOException {
    pool.commit();
  }

  // Volumes

  /// Checks a name: letters, digits and `+_.-`, not starting with `-`, 1 to 127 of them.
  ///
  /// @throws StorageException.InvalidArgument with the rule
  public static void checkName(String name) throws StorageException {
    VolumeRules.checkName(name);
  }

  /// Checks a name that something is to be given: as [#checkName], and none of those that are kept
  /// for devices made outside Lumeo.
  ///
  /// @throws StorageException.InvalidArgument with the rule
  public static void checkNewName(String name) throws StorageException {
    VolumeRules.checkNewName(name);
  }

  /// Checks the size of a volume: a positive multiple of 512 bytes, up to 8 EiB less 1 GiB.
  ///
  /// @throws StorageException.InvalidArgument with the rule
  public static void checkSize(long sizeBytes) throws StorageException {
    VolumeRules.checkSize(sizeBytes);
  }

  /// All volumes, snapshots and clones, in order of their ids.
  public List<Volume> list() {
    return registry.list();
  }

  /// The volume of that name.
  ///
  /// @throws StorageException.NotFound if there is none
  public Volume get(String name) throws StorageException {
    return registry.get(name);
  }

  /// The volume with this id, whatever it is called by now.
  ///
  /// @throws StorageException.NotFound if it was deleted
  public Volume get(ThinId id) throws StorageException {
    return registry.get(id);
  }

  /// Makes an empty volume. Nothing is allocated for it. Durable on return.
  ///
  /// @param sizeBytes a positive multiple of 512, up to 8 EiB less 1 GiB
  /// @param quotaBytes the most it may map, or null for no limit
  /// @param externalOrigin a file or device that is read where the volume has not been written, or
  ///   null
  /// @throws StorageException.AlreadyExists if the name is taken
  /// @throws StorageException.InvalidArgument if the name, the size or a tag is not possible
  /// @throws StorageException.NotFound if the external origin is not there
  public Volume createVolume(
      String name,
      long sizeBytes,
      Set<String> tags,
      @Nullable Long quotaBytes,
      @Nullable String externalOrigin)
      throws IOException {
    return creator.createVolume(name, sizeBytes, tags, quotaBytes, externalOrigin);
  }

  /// Checks a name that something here is to be given: as [#checkNewName], and nothing has it.
  ///
  /// @throws StorageException.AlreadyExists if the name is taken
  public void checkFree(String name) throws StorageException {
    registry.checkFree(name);
  }

  /// Makes a point-in-time copy of a volume, clone or snapshot. Shares everything until one of them
  /// changes.
  public Volume createSnapshot(String name, String origin, Set<String> tags) throws IOException {
    return createSnapshots(List.of(new SnapshotRequest(name, get(origin).id(), tags))).getFirst();
  }

  /// Makes many snapshots at one moment, on one tick of the snapshot clock, in one transaction: all
  /// or none.
  public List<Volume> createSnapshots(List<SnapshotRequest> requests) throws IOException {
    return creator.share(requests, Volume.Kind.SNAPSHOT, null);
  }

  /// Makes a writable volume that starts as `origin` is now; usually of a snapshot.
  public Volume createClone(String name, String origin, Set<String> tags) throws IOException {
    return createClone(name, get(origin).id(), tags, null);
  }

  /// The same of the volume with this id, and with a quota of its own.
  ///
  /// @param quotaBytes the most it may map, or null for what its origin may
  public Volume createClone(String name, ThinId origin, Set<String> tags, @Nullable Long quotaBytes)
      throws IOException {
    return creator.createClone(name, origin, tags, quotaBytes);
  }

  /// Makes a snapshot of a volume itself: it stays what it is now, and nobody writes to it any
  /// more. There is no way back; a clone of it can be written to. Durable on return, with all that
  /// was written.
  ///
  /// @throws StorageException.Busy if somebody has it open
  public Volume freeze(ThinId id) throws IOException {
    try (var _ = registry.lock()) {
      registry.requireWritable();
      var volume = registry.known(id);
      if (volume.isSnapshot()) {
        return volume;
      }
      deleter.requireDeletable(volume);
      pool.commit();
      return registry.update(volume, Volume::frozen);
    }
  }

  /// Deletes a volume, snapshot or clone. Snapshots of it live on.
  ///
  /// What it holds is given back in steps if that is much, while others go on: see [#giveBack].
  ///
  /// @throws StorageException.Busy if somebody has it open
  public void delete(String name, Progress progress) throws IOException {
    delete(get(name).id(), progress);
  }

  /// Deletes the volume with this id, as [#delete(String, Progress)].
  public void delete(ThinId id, Progress progress) throws IOException {
    deleter.delete(id, progress);
  }

  /// Gives back what deleted volumes still hold, and what volumes held before they were rolled
  /// back. Others are served meanwhile. What cannot be given back now, or when it is stopped, is
  /// given back by the next call or when the pool is opened next.
  public void giveBack(Progress progress) {
    deleter.giveBack(progress);
  }

  /// Makes the volume's content and size that of the snapshot, which stays. Works while the volume
  /// is open: reads and writes see the one or the other. What it held before is given back.
  public Volume rollback(String volumeName, String snapshotName) throws IOException {
    var after = rollback(get(volumeName).id(), get(snapshotName).id());
    giveBack(Progress.NONE);
    return after;
  }

  /// Rolls back the volume with this id to the snapshot with that, as [#rollback(String, String)].
  /// If it held much before, that is left to [#giveBack].
  public Volume rollback(ThinId volumeId, ThinId snapshotId) throws IOException {
    return rollback.rollback(volumeId, snapshotId);
  }

  /// Changes the size. Growing costs nothing; shrinking gives back what lies beyond the new end,
  /// and needs a data block if the new end lies inside a shared one.
  ///
  /// @throws StorageException.Busy if another changed the size or rolled back meanwhile; of what
  ///   the volume held before that, what a shrink was to give back may be gone all the same
  public Volume resize(String name, long sizeBytes) throws IOException {
    VolumeRules.checkSize(sizeBytes);
    return resize(get(name).id(), sizeBytes);
  }

  /// Changes the size of the volume with this id, as [#resize(String, long)].
  public Volume resize(ThinId id, long sizeBytes) throws IOException {
    return resizer.resize(id, sizeBytes);
  }

  /// The same for whoever has decided by the size that it had: what was to make it larger must not
  /// make it smaller when another was faster.
  ///
  /// @throws StorageException.Busy if it has not `fromBytes` any more
  public Volume resize(ThinId id, long fromBytes, long sizeBytes) throws IOException {
    return resizer.resize(id, fromBytes, sizeBytes);
  }

  /// Gives a volume another name. What has it open keeps it open.
  public Volume rename(String name, String newName) throws IOException {
    return registry.rename(name, newName);
  }

  /// Renames a volume and replaces its tags in one write: a power cut leaves both or neither. A
  /// device made outside Lumeo may get its name `thin-<id>` back.
  public Volume relabel(ThinId id, String newName, Set<String> tags) throws IOException {
    return registry.relabel(id, newName, tags);
  }

  /// Replaces the tags.
  public Volume setTags(String name, Set<String> tags) throws IOException {
    return registry.setTags(name, tags);
  }

  /// Limits how much the volume may map, from now on; null is no limit. What is mapped beyond
  /// stays.
  public Volume setQuota(String name, @Nullable Long quotaBytes) throws IOException {
    return setQuota(get(name).id(), quotaBytes);
  }

  /// Limits the volume with this id, as [#setQuota(String, Long)].
  public Volume setQuota(ThinId id, @Nullable Long quotaBytes) throws IOException {
    return registry.setQuota(id, quotaBytes);
  }

  /// What the pool's metadata says of each volume, by name. Cheap.
  public Map<String, DeviceDetails> details() throws IOException {
    var devices = pool.devices();
    try (var _ = registry.lock()) {
      var byName = HashMap.<String, DeviceDetails>newHashMap(devices.size());
      for (var device : devices) {
        var name = registry.names().name(device.id());
        // One that was made or deleted between the two looks is not there.
        if (name != null) {
          byName.put(name, device);
        }
      }
      return byName;
    }
  }

  /// What the pool's metadata says of one volume; empty if it was deleted meanwhile. Cheap, however
  /// many others there are.
  public Optional<DeviceDetails> details(Volume volume) throws IOException {
    try {
      return Optional.of(pool.details(volume.id()));
    } catch (StorageException.NotFound _) {
      return Optional.empty();
    }
  }

  /// What the volume holds of the pool. Deleting it frees the exclusive bytes. Walks what is
  /// exclusive.
  public DeviceUsage usage(String name, Progress progress) throws IOException {
    return usage(get(name).id(), progress);
  }

  /// The same of the volume with this id.
  public DeviceUsage usage(ThinId id, Progress progress) throws IOException {
    return pool.usage(id, progress);
  }

  /// Tells where a snapshot may hold something else than another one: `DATA` has to be read, `HOLE`
  /// held something there and reads as zeroes here; what is not told is the same in both. So
  /// whoever has a copy of the other one, and gives it the size of the snapshot, makes a copy of
  /// the snapshot of it by what is told alone.
  ///
  /// It is told by where blocks lie, in whole data blocks; one that was written again with what it
  /// held is among them. It takes as long as the difference is large, however large the volume is.
  /// Others go on meanwhile, but neither snapshot can be deleted. The two need not be of the same
  /// volume, nor need the other one be older.
  ///
  /// What an external origin shows through holes belongs to a snapshot, and is told as data.
  ///
  /// @param since the name of the other one, or null to compare with a volume that never held
  ///   anything
  /// @param begin the byte from which on to tell: who stopped goes on at the end of the last extent
  /// @throws StorageException.InvalidArgument if one of them is no snapshot, and so may change
  ///   meanwhile, or they have different external origins
  public void changes(String snapshot, @Nullable String since, long begin, ExtentVisitor visitor)
      throws IOException {
    comparer.changes(snapshot, since, begin, visitor);
  }

  /// Visits, in ascending order, the ranges that a snapshot still maps as it did when its thin
  /// device was created. Lumeo never changes a snapshot, but the kernel can write to one, which
  /// renews the mapping's time, and a repair can drop mappings.
  ///
  /// @throws StorageException.InvalidArgument if it is not a snapshot
  public void inherited(String snapshot, ExtentVisitor visitor) throws IOException {
    comparer.inherited(snapshot, visitor);
  }

  /// Gives back whole data blocks that hold only zeroes. Returns the bytes unmapped.
  public long trimZeroes(String name, Progress progress) throws IOException {
    return trimZeroes(get(name).id(), progress);
  }

  /// The same of the volume with this id.
  public long trimZeroes(ThinId id, Progress progress) throws IOException {
    try (var device = open(id)) {
      return device.trimZeroes(progress);
    }
  }

  /// Opens a volume for I/O; a snapshot read-only. While it is open it is not deleted.
  ///
  /// A device that others made gets an entry with this: from now on its size does not depend on
  /// what it maps.
  public ThinDevice open(String name) throws IOException {
    return open(get(name).id());
  }

  /// Opens the volume with this id, as [#open(String)].
  public ThinDevice open(ThinId id) throws IOException {
    return registry.open(id);
  }

  // Tools

  /// Checks a pool that nobody has open: its structure, and the reference counts of metadata and of
  /// data.
  ///
  /// @throws StorageException.Busy if somebody has it open
  public static CheckReport check(PoolFiles files, Progress progress) throws IOException {
    return MetadataTools.check(files, progress);
  }
}
