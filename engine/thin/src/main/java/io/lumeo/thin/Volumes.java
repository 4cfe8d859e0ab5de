package io.lumeo.thin;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentVisitor;
import io.lumeo.block.FileDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.ZeroMode;
import io.lumeo.problem.RemedyAction;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// A pool as people use it: volumes, snapshots and clones by name.
///
/// Names live in the [Catalogue], devices in the [Pool]. An entry is written before its device is
/// created and removed after it was deleted, so that after a crash there can be an entry without a
/// device, which is dropped at the next opening, but no nameless device of ours. Devices that
/// others made, such as the kernel, appear as `thin-<id>`.
///
/// All methods may be called by many threads; changes of the set of volumes are made one after the
/// other, I/O is not.
public final class Volumes implements Closeable {
  private static final System.Logger LOG = System.getLogger(Volumes.class.getName());
  private final PoolFiles files;
  private final BlockDevice metadataFile;
  private final BlockDevice dataFile;
  private final Pool pool;
  private final PoolClock clock;
  private final Catalogue catalogue;

  private final ReentrantLock lock = new ReentrantLock();

  private final VolumeNames names = new VolumeNames();

  /// The sizes of devices that others made, once asked for. Nobody can map more than that here.
  private final Map<ThinId, Long> foreignSizes = new HashMap<>();

  private final ExternalOrigins externalOrigins = new ExternalOrigins();

  /// Deleted devices that still hold something, and that nobody is giving back.
  private final Queue<ThinId> remains = new ArrayDeque<>();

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
      Catalogue catalogue,
      PoolClock clock) {
    this.files = files;
    this.metadataFile = metadataFile;
    this.dataFile = dataFile;
    this.pool = pool;
    this.catalogue = catalogue;
    this.clock = clock;
    pool.holdEventsWhile(lock::isHeldByCurrentThread);
    pool.beforeFirstCommit(catalogue::withdrawNote);
  }

  /// Lets go of the lock; listeners hear what has happened under it.
  private void unlock() {
    lock.unlock();
    pool.deliverEvents();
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
  /// @param options how it is to behave, or null for what was kept in its catalogue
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

  /// Opens a pool as [#open], never to be written, whatever its catalogue says.
  public static Volumes openReadOnly(PoolFiles files) throws IOException {
    try (var catalogue = Catalogue.open(files.catalogue())) {
      return open(files, catalogue.options().withReadOnly(true));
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
  static Volumes open(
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
      var catalogue = keep(opened, Catalogue.open(files.catalogue()));
      var pool =
          keep(
              opened,
              Pool.open(metadata, data, options == null ? catalogue.options() : options, clock));
      if (!pool.options().readOnly()) {
        allocateIfThereIsRoom(metadata);
      }
      var volumes = new Volumes(files, metadata, data, pool, catalogue, clock);
      volumes.reconcile();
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

  /// Drops entries whose device is gone or is another one now: their creation was never committed,
  /// or somebody else deleted them. A pool that cannot be written keeps them: after a repair the
  /// device may be there again.
  private void reconcile() throws IOException {
    var present = new HashMap<ThinId, DeviceDetails>();
    for (var details : pool.devices()) {
      present.put(details.id(), details);
      names.used(details.id());
    }
    var settled = settle(present);
    var gone = new ArrayList<ThinId>();
    var grown = new ArrayList<Catalogue.Entry>();
    for (var entry : catalogue.entries()) {
      var volume = entry.volume();
      if (!isSame(entry, present.get(volume.id()))) {
        gone.add(volume.id());
      } else if (catalogue.isBeingDeleted(volume.id())) {
        names.unname(volume.id());
        remains.add(volume.id());
      } else if (!names.contains(volume.name())) {
        names.bind(volume.name(), volume.id());
        if (VolumeRules.isUnnamed(volume.name()) && mappedSize(volume.id()) > volume.sizeBytes()) {
          grown.add(entry(volume.withSize(mappedSize(volume.id()))));
        }
      }
    }
    if (pool.status().mode() == PoolMode.WRITE) {
      catalogue.put(settled);
      catalogue.drop(gone);
      catalogue.put(grown);
    }
    for (var details : present.values()) {
      if (!names.contains(details.id()) && !remains.contains(details.id())) {
        names.bind(VolumeRules.unnamed(details.id()), details.id());
        if (details.mappedBlocks() == 0) {
          foreignSizes.put(details.id(), 0L);
        }
      }
    }
  }

  /// Writes down how rollbacks ended of which that could not be written when they did. Whether one
  /// was done is seen by the tick on which its device last took part in a snapshot, which is told
  /// no more after the next.
  private void settleRollbacks() throws IOException {
    if (catalogue.rollbacks().isEmpty()) {
      return;
    }
    var present = new HashMap<ThinId, DeviceDetails>();
    for (var rollback : catalogue.rollbacks()) {
      var id = rollback.entry().volume().id();
      present.put(id, pool.details(id));
    }
    catalogue.put(settle(present));
  }

  /// What holds of devices whose rollback was begun and is not known to have ended.
  private List<Catalogue.Entry> settle(Map<ThinId, DeviceDetails> present) {
    var settled = new ArrayList<Catalogue.Entry>();
    for (var rollback : catalogue.rollbacks()) {
      var id = rollback.entry().volume().id();
      var details = present.get(id);
      var before = catalogue.entry(id);
      if (before != null && details != null && isSame(before, details)) {
        boolean done = details.snapshotTime() == rollback.snapshotTime();
        var entry = done ? rollback.entry() : before;
        catalogue.assume(entry);
        settled.add(entry);
      }
    }
    return settled;
  }

  private void unbind(ThinId id) {
    names.unbind(id);
    foreignSizes.remove(id);
  }

  static boolean isSame(Catalogue.Entry entry, @Nullable DeviceDetails details) {
    return details != null
        && details.creationTime() == entry.creationTime()
        && details.transactionId() == entry.transactionId();
  }

  /// Finishes I/O, commits, and releases the locks. Devices that are still open fail from then on.
  @Override
  public void close() throws IOException {
    lock.lock();
    try (metadataFile;
        dataFile;
        catalogue;
        externalOrigins) {
      pool.close();
      noteLastCommit();
    } finally {
      unlock();
    }
  }

  /// Only who has changed the pool writes a note. After a failure the last commit is in doubt.
  private void noteLastCommit() {
    if (!catalogue.isNoteDue() || mode() == PoolMode.READ_ONLY || mode() == PoolMode.FAIL) {
      return;
    }
    try {
      catalogue.writeNote(pool.closingNote());
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "the last commit could not be noted in {0}, so a repair without the superblock would have to guess it: {1}",
          files.catalogue(),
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
    return catalogue.uuid();
  }

  /// Who a volume is, whatever it is called. A volume that takes the number of a deleted one is
  /// another; of a device that others made, nothing but the number is known.
  public String uuid(Volume volume) {
    return catalogue.uuid(volume);
  }

  /// How often names, sizes, tags, lineage or options were changed, over all of the pool's life;
  /// not what is written to volumes. Who made a plan sees by it whether the plan still holds.
  public long changeCount() {
    lock.lock();
    try {
      return catalogue.changeCount();
    } finally {
      unlock();
    }
  }

  /// How the pool behaves now.
  public PoolOptions options() {
    return pool.options();
  }

  /// How the pool will behave when it is opened next, unless its opener says otherwise.
  public PoolOptions keptOptions() {
    lock.lock();
    try {
      return catalogue.options();
    } finally {
      unlock();
    }
  }

  /// Changes what can be changed on an open pool, and keeps it for the next opening. Whether the
  /// pool is read-only is only kept: it is decided when it is opened.
  public void setOptions(PoolOptions options) throws IOException {
    lock.lock();
    try {
      var kept = catalogue.options();
      if (!options.equals(kept.withReadOnly(options.readOnly()))) {
        requireWritable();
      }
      if (!options.equals(kept)) {
        catalogue.setOptions(options);
      }
      pool.setOptions(options);
    } finally {
      unlock();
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
    lock.lock();
    try {
      switch (PoolMessage.parse(message)) {
        case PoolMessage.CreateThin(var id) -> {
          pool.message(message);
          forget(id); // also without an entry: this says that the volumes are others now
          names.bind(VolumeRules.unnamed(id), id);
          names.used(id);
        }
        case PoolMessage.CreateSnapshot(var id, var origin) -> {
          requireWritable();
          settleRollbacks();
          pool.message(message);
          forgetDeleted(id);
          names.bind(VolumeRules.unnamed(id), id);
          names.used(id);
          var from = volume(origin);
          var made =
              new Volume(
                  VolumeRules.unnamed(id),
                  id,
                  from.sizeBytes(),
                  Volume.Kind.CLONE,
                  from.name(),
                  clock.now(),
                  Collections.emptySortedSet(),
                  null,
                  from.externalOrigin());
          catalogue.put(List.of(entry(made, origin)));
        }
        case PoolMessage.Delete(var id) -> {
          pool.message(message);
          forget(id);
        }
        case PoolMessage.SetTransactionId _,
            PoolMessage.ReserveMetadataSnapshot _,
            PoolMessage.ReleaseMetadataSnapshot _ ->
            pool.message(message);
      }
    } finally {
      unlock();
    }
  }

  /// Grows the data device to `newBytes`. Durable on return.
  public void extendData(long newBytes) throws IOException {
    pool.extendData(newBytes);
  }

  /// Grows the metadata device to `newBytes`. Durable on return.
  public void extendMetadata(long newBytes) throws IOException {
    lock.lock();
    try {
      requireWritable();
      long before = metadataFile.sizeBytes();
      long wanted = Math.min(newBytes, PoolMetadata.maxBytes());
      if (wanted > before) {
        metadataFile.extend(wanted);
        metadataFile.writeZeroes(before, wanted - before, ZeroMode.KEEP_ALLOCATED);
      }
      // All of it: an earlier try may have made the file larger and found no space for it.
      allocate(metadataFile);
      pool.extendMetadata(newBytes);
    } finally {
      unlock();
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
    lock.lock();
    try {
      return names.ids().stream().map(this::volume).toList();
    } finally {
      unlock();
    }
  }

  /// The volume of that name.
  ///
  /// @throws StorageException.NotFound if there is none
  public Volume get(String name) throws StorageException {
    lock.lock();
    try {
      return volume(names.id(name));
    } finally {
      unlock();
    }
  }

  /// The volume with this id, whatever it is called by now.
  ///
  /// @throws StorageException.NotFound if it was deleted
  public Volume get(ThinId id) throws StorageException {
    lock.lock();
    try {
      return known(id);
    } finally {
      unlock();
    }
  }

  /// As [#get(ThinId)], under the lock.
  ///
  /// @throws StorageException.NotFound if it was deleted
  private Volume known(ThinId id) throws StorageException {
    if (!names.contains(id)) {
      throw new StorageException.NotFound(
          "thin device %s was deleted meanwhile".formatted(id),
          RemedyAction.LIST_VOLUMES.of().withInstruction("'{command}' shows what there is"));
    }
    return volume(id);
  }

  private Volume volume(ThinId id) {
    var entry = catalogue.entry(id);
    return entry != null && entry.volume().name().equals(names.name(id))
        ? entry.volume()
        : foreign(id);
  }

  /// A device that others made: as large as what it mapped when it was first looked at.
  private Volume foreign(ThinId id) {
    return new Volume(
        VolumeRules.unnamed(id),
        id,
        foreignSizes.computeIfAbsent(id, this::mappedSize),
        Volume.Kind.VOLUME,
        null,
        null,
        Collections.emptySortedSet(),
        null,
        null);
  }

  private long mappedSize(ThinId id) {
    try {
      return (pool.highestMappedBlock(id) + 1) * pool.dataBlockBytes();
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.WARNING, "the size of thin device " + id + " could not be told", e);
      return 0;
    }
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
    VolumeRules.checkSize(sizeBytes);
    VolumeRules.checkQuota(quotaBytes);
    var sorted = VolumeRules.sorted(tags);
    lock.lock();
    try {
      requireWritable();
      checkFree(name);
      if (externalOrigin != null) {
        ExternalOrigins.check(externalOrigin);
      }
      var volume =
          new Volume(
              name,
              names.newIds(1).getFirst(),
              sizeBytes,
              Volume.Kind.VOLUME,
              null,
              clock.now(),
              sorted,
              quotaBytes,
              externalOrigin == null ? null : Path.of(externalOrigin).toAbsolutePath().toString());
      add(List.of(volume), pool.status().snapshotTime(), () -> pool.createThin(volume.id()));
      return volume;
    } finally {
      unlock();
    }
  }

  /// Checks a name that something here is to be given: as [#checkNewName], and nothing has it.
  ///
  /// @throws StorageException.AlreadyExists if the name is taken
  public void checkFree(String name) throws StorageException {
    checkNewName(name);
    lock.lock();
    try {
      if (names.contains(name)) {
        throw new StorageException.AlreadyExists(
            "there is a volume or snapshot '%s' already; choose another name".formatted(name));
      }
    } finally {
      unlock();
    }
  }

  private interface DeviceChange {
    void run() throws IOException;
  }

  private void requireWritable() throws StorageException {
    if (pool.options().readOnly()) {
      throw new StorageException.ReadOnly("the pool was opened read-only; open it for writing");
    }
  }

  /// Writes the entries, makes the devices, commits; takes the entries back when that fails.
  private void add(List<Volume> volumes, long creationTime, DeviceChange change)
      throws IOException {
    long transactionId = pool.status().transactionId();
    var entries = new ArrayList<Catalogue.Entry>(volumes.size());
    for (var volume : volumes) {
      var originId = volume.origin() == null ? null : names.id(volume.origin());
      entries.add(new Catalogue.Entry(volume, transactionId, (int) creationTime, originId));
    }
    catalogue.put(entries);
    try {
      change.run();
      pool.commit();
    } catch (IOException | RuntimeException e) {
      takeBack(volumes, e);
      throw e;
    }
    for (var volume : volumes) {
      names.bind(volume.name(), volume.id());
    }
  }

  /// Drops the entries again. When a commit failed the pool may know more than was answered: then
  /// the next opening decides.
  private void takeBack(List<Volume> volumes, Exception cause) {
    try {
      if (isIntact()) {
        catalogue.drop(volumes.stream().map(Volume::id).toList());
      }
    } catch (IOException e) {
      cause.addSuppressed(e);
    }
  }

  /// Whether no commit and no change has failed.
  private boolean isIntact() {
    var mode = pool.status().mode();
    return mode != PoolMode.READ_ONLY && mode != PoolMode.FAIL;
  }

  /// Makes a point-in-time copy of a volume, clone or snapshot. Shares everything until one of them
  /// changes.
  public Volume createSnapshot(String name, String origin, Set<String> tags) throws IOException {
    return createSnapshots(List.of(new SnapshotRequest(name, get(origin).id(), tags))).getFirst();
  }

  /// Makes many snapshots at one moment, on one tick of the snapshot clock, in one transaction: all
  /// or none.
  public List<Volume> createSnapshots(List<SnapshotRequest> requests) throws IOException {
    return share(requests, Volume.Kind.SNAPSHOT, null);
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
    VolumeRules.checkQuota(quotaBytes);
    var request = new SnapshotRequest(name, origin, tags);
    return share(List.of(request), Volume.Kind.CLONE, quotaBytes).getFirst();
  }

  private List<Volume> share(
      List<SnapshotRequest> requests, Volume.Kind kind, @Nullable Long quotaBytes)
      throws IOException {
    lock.lock();
    try {
      requireWritable();
      var asked = new HashSet<String>();
      for (var request : requests) {
        checkFree(request.name());
        known(request.origin());
        VolumeRules.sorted(request.tags());
        if (!asked.add(request.name())) {
          throw new StorageException.AlreadyExists(
              "'%s' is asked for twice in one batch; choose another name"
                  .formatted(request.name()));
        }
      }
      if (requests.isEmpty()) {
        return List.of();
      }
      settleRollbacks();
      var made = new ArrayList<Volume>(requests.size());
      var pairs = new ArrayList<Pool.SnapshotPair>(requests.size());
      var now = clock.now();
      var free = names.newIds(requests.size()).iterator();
      for (var request : requests) {
        var origin = known(request.origin());
        var volume =
            new Volume(
                request.name(),
                free.next(),
                origin.sizeBytes(),
                kind,
                origin.name(),
                now,
                VolumeRules.sorted(request.tags()),
                kind == Volume.Kind.CLONE && quotaBytes == null ? origin.quotaBytes() : quotaBytes,
                origin.externalOrigin());
        made.add(volume);
        pairs.add(new Pool.SnapshotPair(volume.id(), origin.id()));
      }
      add(made, pool.status().snapshotTime() + 1, () -> pool.createSnapshots(pairs));
      return List.copyOf(made);
    } finally {
      unlock();
    }
  }

  /// Makes a snapshot of a volume itself: it stays what it is now, and nobody writes to it any
  /// more. There is no way back; a clone of it can be written to. Durable on return, with all that
  /// was written.
  ///
  /// @throws StorageException.Busy if somebody has it open
  public Volume freeze(ThinId id) throws IOException {
    lock.lock();
    try {
      requireWritable();
      var volume = known(id);
      if (volume.isSnapshot()) {
        return volume;
      }
      requireDeletable(volume);
      pool.commit();
      return update(volume, Volume::frozen);
    } finally {
      unlock();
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
    if (!deleteAtOnce(id, progress)) {
      giveBack(id, progress);
    }
  }

  /// Deletes what one change can. Of what is larger, only the name is gone on return, durably.
  private boolean deleteAtOnce(ThinId id, Progress progress) throws IOException {
    lock.lock();
    try {
      var volume = known(id);
      Pool.stopIfAsked(progress, 0, 1, "deleting " + volume.name());
      requireWritable();
      requireDeletable(volume);
      if (isLarge(id)) {
        catalogue.beginDeletion(entry(volume));
        names.unname(id);
        return false;
      }
      pool.delete(id);
      pool.commit();
      forget(id);
      progress.update(1, 1);
      return true;
    } finally {
      unlock();
    }
  }

  private void requireDeletable(Volume volume) throws IOException {
    try {
      pool.requireDeletable(volume.id());
    } catch (StorageException.Busy e) {
      var busy =
          new StorageException.Busy(
              "'%s' is open; close what uses it and try again".formatted(volume.name()));
      busy.initCause(e);
      throw busy;
    }
  }

  /// Whether others would wait noticeably for all of it to be given back in one change.
  private boolean isLarge(ThinId id) throws IOException {
    return pool.details(id).mappedBlocks() > ThinDevice.UNMAP_STEP_BLOCKS;
  }

  /// Gives back what deleted volumes still hold, and what volumes held before they were rolled
  /// back. Others are served meanwhile. What cannot be given back now, or when it is stopped, is
  /// given back by the next call or when the pool is opened next.
  public void giveBack(Progress progress) {
    for (var id = nextRemains(); id != null; id = nextRemains()) {
      if (!giveBack(id, progress)) {
        return;
      }
    }
  }

  private @Nullable ThinId nextRemains() {
    lock.lock();
    try {
      return remains.poll();
    } finally {
      unlock();
    }
  }

  /// Returns false when something is left for later.
  private boolean giveBack(ThinId id, Progress progress) {
    try {
      if (pool.deleteInSteps(id, progress)) {
        pool.commit();
        forgetDeleted(id);
        return true;
      }
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "what a deleted volume held is not given back yet: {0}",
          e.getMessage());
    }
    lock.lock();
    try {
      boolean isLeft = names.isNameless(id); // else it is gone, and its number may be another's
      if (isLeft) {
        remains.add(id);
      }
      return !isLeft;
    } finally {
      unlock();
    }
  }

  /// Once, by whoever sees first that its device is gone: another may have its number soon.
  private void forgetDeleted(ThinId id) throws IOException {
    lock.lock();
    try {
      if (names.isNameless(id)) {
        forget(id);
      }
    } finally {
      unlock();
    }
  }

  private void forget(ThinId id) throws IOException {
    var entry = catalogue.entry(id);
    unbind(id);
    remains.remove(id); // who gets the number next keeps what it holds
    catalogue.drop(List.of(id)); // also where it has no entry: a change that is counted
    if (entry != null) {
      closeIfUnused(entry.volume().externalOrigin());
    }
  }

  private void closeIfUnused(@Nullable String externalOrigin) throws IOException {
    if (externalOrigin != null
        && catalogue.entries().stream()
            .noneMatch(entry -> externalOrigin.equals(entry.volume().externalOrigin()))) {
      externalOrigins.close(externalOrigin);
    }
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
    lock.lock();
    try {
      requireWritable();
      var target = known(volumeId);
      var source = known(snapshotId);
      if (target.isSnapshot()) {
        throw new StorageException.InvalidArgument(
            "'%s' is a snapshot and does not change; roll back a volume, or clone the snapshot"
                .formatted(target.name()));
      }
      if (target.id().equals(source.id())) {
        throw new StorageException.InvalidArgument(
            "'%s' cannot be rolled back to itself; name a snapshot".formatted(target.name()));
      }
      settleRollbacks();
      var externalOrigin = externalOrigin(source);
      var after = target.withSize(source.sizeBytes()).withExternalOrigin(source.externalOrigin());
      rollBackContent(target, after, source.id(), externalOrigin);
      catalogue.assume(entry(after)); // it is so, whether that can be written down or not
      return update(target, _ -> after);
    } finally {
      unlock();
    }
  }

  /// Whenever the power is cut, the volume's size and external origin are those of what is in it:
  /// which of them hold is seen in the metadata.
  private void rollBackContent(
      Volume target, Volume after, ThinId source, @Nullable BlockDevice externalOrigin)
      throws IOException {
    if (isIntact()) { // else the pool refuses
      int tick = Math.toIntExact(pool.status().snapshotTime() + 1);
      catalogue.put(entry(target), new Catalogue.Rollback(entry(after), tick));
    }
    var heir = isIntact() && isLarge(target.id()) ? names.newIds(1).getFirst() : null;
    try {
      if (heir != null) {
        names.unname(heir);
        catalogue.beginDeletion(heirOf(target, heir));
      }
      pool.rollBack(target.id(), source, heir, after.sizeBytes(), externalOrigin);
    } catch (IOException | RuntimeException e) {
      takeBackRollback(target, heir, e);
      throw e;
    }
    if (heir != null) {
      remains.add(heir);
    }
  }

  /// A device for what a volume had before a rollback, which is deleted from the beginning.
  private Catalogue.Entry heirOf(Volume target, ThinId id) {
    var status = pool.status();
    var volume =
        new Volume(
            VolumeRules.unnamed(id),
            id,
            target.sizeBytes(),
            Volume.Kind.CLONE,
            null,
            clock.now(),
            Collections.emptySortedSet(),
            null,
            null);
    return new Catalogue.Entry(
        volume, status.transactionId(), Math.toIntExact(status.snapshotTime() + 1), null);
  }

  /// Nothing was rolled back. After a commit that failed it may be all the same, which the next
  /// opening sees; so it does when this cannot be written.
  private void takeBackRollback(Volume target, @Nullable ThinId heir, Exception cause) {
    try {
      if (isIntact()) {
        update(target, UnaryOperator.identity());
        if (heir != null) {
          forget(heir);
        }
      }
    } catch (IOException e) {
      cause.addSuppressed(e);
    }
  }

  private Volume update(Volume before, UnaryOperator<Volume> change) throws IOException {
    requireWritable();
    var after = change.apply(before);
    var changed = new ArrayList<Catalogue.Entry>();
    changed.add(entry(after));
    if (!after.name().equals(before.name())) {
      var origin = entry(before);
      for (var entry : catalogue.entries()) {
        if (entry.isMadeFrom(origin)) {
          changed.add(entry.withOrigin(after.name()));
        }
      }
    }
    catalogue.putTogether(changed);
    unbind(before.id());
    names.bind(after.name(), after.id());
    return after;
  }

  /// With what was known of its origin.
  private Catalogue.Entry entry(Volume volume) throws IOException {
    var known = catalogue.entry(volume.id());
    return entry(volume, known == null ? null : known.originId());
  }

  private Catalogue.Entry entry(Volume volume, @Nullable ThinId originId) throws IOException {
    var details = pool.details(volume.id());
    return new Catalogue.Entry(volume, details.transactionId(), details.creationTime(), originId);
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
    VolumeRules.checkSize(sizeBytes);
    return resize(resizable(id), sizeBytes);
  }

  /// The same for whoever has decided by the size that it had: what was to make it larger must not
  /// make it smaller when another was faster.
  ///
  /// @throws StorageException.Busy if it has not `fromBytes` any more
  public Volume resize(ThinId id, long fromBytes, long sizeBytes) throws IOException {
    VolumeRules.checkSize(sizeBytes);
    var before = resizable(id);
    if (before.sizeBytes() != fromBytes) {
      throw changedMeanwhile(before);
    }
    return resize(before, sizeBytes);
  }

  private Volume resize(Volume before, long sizeBytes) throws IOException {
    return sizeBytes < before.sizeBytes() ? shrink(before, sizeBytes) : record(before, sizeBytes);
  }

  private Volume resizable(ThinId id) throws IOException {
    lock.lock();
    try {
      requireWritable();
      var volume = known(id);
      if (volume.isSnapshot()) {
        throw new StorageException.InvalidArgument(
            "'%s' is a snapshot and does not change; clone it and resize the clone"
                .formatted(volume.name()));
      }
      return volume;
    } finally {
      unlock();
    }
  }

  /// Without the lock until it is recorded, since it may wait for space that somebody else has to
  /// make.
  private Volume shrink(Volume before, long sizeBytes) throws IOException {
    try (var device = open(before.id())) {
      var shrink = shrink(device, before, sizeBytes);
      try {
        // Else a power cut could leave it small with all it had, to be seen when it grows again.
        device.flush();
        return recordShrunk(before, device, shrink, sizeBytes);
      } catch (IOException | RuntimeException e) {
        openAsListed(device, shrink, e);
        throw e;
      }
    }
  }

  private static DeviceState.Shrink shrink(ThinDevice device, Volume before, long sizeBytes)
      throws IOException {
    try {
      return device.shrink(sizeBytes);
    } catch (StorageException.Busy e) {
      throw changedMeanwhile(before, e);
    }
  }

  private Volume recordShrunk(
      Volume before, ThinDevice device, DeviceState.Shrink shrink, long sizeBytes)
      throws IOException {
    lock.lock();
    try {
      // A rollback to a snapshot of the old size changes nothing in the catalogue.
      device.requireInForce(shrink);
      return record(before, sizeBytes);
    } catch (StorageException.Busy e) {
      throw changedMeanwhile(before, e);
    } finally {
      unlock();
    }
  }

  /// A shrink failed: handles are as large again as the catalogue says.
  private void openAsListed(ThinDevice device, DeviceState.Shrink shrink, Exception cause) {
    lock.lock();
    try {
      device.takeBack(shrink, known(device.id()).sizeBytes());
    } catch (StorageException e) {
      cause.addSuppressed(e);
    } finally {
      unlock();
    }
  }

  private Volume record(Volume before, long sizeBytes) throws IOException {
    lock.lock();
    try {
      var now = known(before.id());
      if (now.sizeBytes() != before.sizeBytes()) {
        throw changedMeanwhile(now);
      }
      var after = update(now, volume -> volume.withSize(sizeBytes));
      pool.changeSettings(before.id(), state -> state.resize(sizeBytes));
      return after;
    } finally {
      unlock();
    }
  }

  private static StorageException changedMeanwhile(Volume volume, StorageException cause) {
    var changed = changedMeanwhile(volume);
    changed.initCause(cause);
    return changed;
  }

  private static StorageException changedMeanwhile(Volume volume) {
    return new StorageException.Busy(
        "the size of '%s' was changed meanwhile; look at it and resize again if it is still to be"
            .formatted(volume.name()));
  }

  /// Gives a volume another name. What has it open keeps it open.
  public Volume rename(String name, String newName) throws IOException {
    lock.lock();
    try {
      var before = volume(names.id(name));
      checkFree(newName);
      return update(before, volume -> volume.withName(newName));
    } finally {
      unlock();
    }
  }

  /// Renames a volume and replaces its tags in one write: a power cut leaves both or neither. A
  /// device made outside Lumeo may get its name `thin-<id>` back.
  public Volume relabel(ThinId id, String newName, Set<String> tags) throws IOException {
    var sorted = VolumeRules.sorted(tags);
    lock.lock();
    try {
      var before = known(id);
      if (!newName.equals(before.name()) && !newName.equals(VolumeRules.unnamed(id))) {
        checkFree(newName);
      }
      return update(before, volume -> volume.withName(newName).withTags(sorted));
    } finally {
      unlock();
    }
  }

  /// Replaces the tags.
  public Volume setTags(String name, Set<String> tags) throws IOException {
    lock.lock();
    try {
      var before = volume(names.id(name));
      var sorted = VolumeRules.sorted(tags);
      return update(before, volume -> volume.withTags(sorted));
    } finally {
      unlock();
    }
  }

  /// Limits how much the volume may map, from now on; null is no limit. What is mapped beyond
  /// stays.
  public Volume setQuota(String name, @Nullable Long quotaBytes) throws IOException {
    return setQuota(get(name).id(), quotaBytes);
  }

  /// Limits the volume with this id, as [#setQuota(String, Long)].
  public Volume setQuota(ThinId id, @Nullable Long quotaBytes) throws IOException {
    VolumeRules.checkQuota(quotaBytes);
    lock.lock();
    try {
      var before = known(id);
      var after = update(before, volume -> volume.withQuota(quotaBytes));
      pool.changeSettings(before.id(), state -> state.quotaBlocks = quotaBlocks(after));
      return after;
    } finally {
      unlock();
    }
  }

  private long quotaBlocks(Volume volume) {
    var quota = volume.quotaBytes();
    return quota == null ? Long.MAX_VALUE : quota / pool.dataBlockBytes();
  }

  /// What the pool's metadata says of each volume, by name. Cheap.
  public Map<String, DeviceDetails> details() throws IOException {
    var devices = pool.devices();
    lock.lock();
    try {
      var byName = HashMap.<String, DeviceDetails>newHashMap(devices.size());
      for (var device : devices) {
        var name = names.name(device.id());
        // One that was made or deleted between the two looks is not there.
        if (name != null) {
          byName.put(name, device);
        }
      }
      return byName;
    } finally {
      unlock();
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
    var newer = unchanging(snapshot);
    if (since == null) {
      try (var device = open(newer.id())) {
        device.changes(null, begin, visitor);
      }
      return;
    }
    var older = unchanging(since);
    if (!Objects.equals(newer.externalOrigin(), older.externalOrigin())) {
      throw new StorageException.InvalidArgument(
          "'%s' and '%s' have different external origins, of which nobody knows where they differ; ask for all that '%s' holds"
              .formatted(snapshot, since, snapshot));
    }
    try (var device = open(newer.id());
        var other = open(older.id())) {
      device.changes(other, begin, visitor);
    }
  }

  /// Visits, in ascending order, the ranges that a snapshot still maps as it did when its thin
  /// device was created. Lumeo never changes a snapshot, but the kernel can write to one, which
  /// renews the mapping's time, and a repair can drop mappings.
  ///
  /// @throws StorageException.InvalidArgument if it is not a snapshot
  public void inherited(String snapshot, ExtentVisitor visitor) throws IOException {
    try (var device = open(unchanging(snapshot).id())) {
      device.inherited(visitor);
    }
  }

  private Volume unchanging(String name) throws StorageException {
    var volume = get(name);
    if (!volume.isSnapshot()) {
      throw new StorageException.InvalidArgument(
          "'%s' is no snapshot, and may change while it is compared; take a snapshot of it"
              .formatted(name));
    }
    return volume;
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
    lock.lock();
    try {
      var volume = known(id);
      if (catalogue.entry(volume.id()) == null && pool.status().mode() == PoolMode.WRITE) {
        update(volume, UnaryOperator.identity());
      }
      var device =
          pool.openDevice(
              volume.id(), volume.sizeBytes(), volume.isSnapshot(), externalOrigin(volume));
      pool.changeSettings(volume.id(), state -> state.quotaBlocks = quotaBlocks(volume));
      return device;
    } finally {
      unlock();
    }
  }

  private @Nullable BlockDevice externalOrigin(Volume volume) throws IOException {
    var path = volume.externalOrigin();
    return path == null ? null : externalOrigins.open(path, catalogue.foreignOwner());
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
