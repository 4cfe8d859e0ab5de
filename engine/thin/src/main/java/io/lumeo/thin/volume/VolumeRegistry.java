package io.lumeo.thin.volume;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.problem.RemedyAction;
import io.lumeo.thin.PoolMode;
import io.lumeo.thin.ThinDevice;
import io.lumeo.thin.ThinDeviceDetails;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.ThinPool;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Keeps the names and catalog entries of a pool's volumes consistent with its thin devices.
///
/// An entry is written before its device is created and removed after the device is deleted. A
/// crash can therefore leave an entry without a device, which [#reconcile] drops, but never a
/// Lumeo-created device without an entry. Devices that other programs created appear as
/// `thin-<id>`.
///
/// One lock serializes all changes to the set of volumes. A method that does not take [#lock()]
/// itself expects its caller to hold it.
public final class VolumeRegistry implements Closeable {
  private static final System.Logger LOG = System.getLogger(VolumeRegistry.class.getName());

  private final ThinPool pool;
  private final VolumeCatalog catalog;

  private final ReentrantLock lock = new ReentrantLock();

  /// Taken after [#lock], or alone by a query. A change releases it while it waits for disk space,
  /// so that the pool can still be diagnosed.
  private final ReentrantLock queryLock = new ReentrantLock();

  private final VolumeChangeLog changes = new VolumeChangeLog();
  private final VolumeNameIndex names = new VolumeNameIndex(changes);

  /// The cached sizes of devices created by other programs. Writes cannot map blocks beyond them.
  private final Map<ThinDeviceId, Long> foreignSizes = new HashMap<>();

  private final OriginChecksumStore originChecksums;
  private final ExternalOriginCache externalOrigins;

  /// Deleted devices that still hold blocks and are not currently being reclaimed.
  private final Queue<ThinDeviceId> pendingDeletions = new ArrayDeque<>();

  private boolean isClosed;

  /// A held lock.
  interface LockGuard extends AutoCloseable {
    @Override
    void close();
  }

  VolumeRegistry(ThinPool pool, VolumeCatalog catalog) {
    this.pool = pool;
    this.catalog = catalog;
    originChecksums = new OriginChecksumStore(catalog::path);
    externalOrigins = new ExternalOriginCache(originChecksums);
    pool.waitOutShortages(this::pause);
    catalog.watch(volume -> changes.add(volume.id()));
  }

  /// Takes the reentrant lock. Pool events raised under it are delivered when it is released.
  LockGuard lock() {
    lock.lock();
    queryLock.lock();
    return () -> {
      queryLock.unlock();
      lock.unlock();
      pool.deliverEvents();
    };
  }

  boolean isLockHeld() {
    return lock.isHeldByCurrentThread();
  }

  /// Locks the names and the catalog for reading only.
  LockGuard lockForQuery() {
    queryLock.lock();
    return queryLock::unlock;
  }

  private void pause(Runnable wait) {
    int holds = queryLock.getHoldCount();
    IntStream.range(0, holds).forEach(_ -> queryLock.unlock());
    try {
      wait.run();
    } finally {
      IntStream.range(0, holds).forEach(_ -> queryLock.lock());
    }
  }

  VolumeNameIndex names() {
    return names;
  }

  /// Queues a nameless device whose blocks are still to be freed.
  void queueDeletion(ThinDeviceId id) {
    pendingDeletions.add(id);
  }

  @Nullable ThinDeviceId pollDeletion() {
    try (var _ = lock()) {
      return pendingDeletions.poll();
    }
  }

  /// Drops entries whose device is missing or was replaced, because its creation was never
  /// committed or another program deleted it. A read-only pool keeps them, because a repair may
  /// bring the device back.
  void reconcile() throws IOException {
    var present = new HashMap<ThinDeviceId, ThinDeviceDetails>();
    for (var details : pool.devices()) {
      present.put(details.id(), details);
      names.markUsed(details.id());
    }
    var resolved = resolve(present);
    var stale = new ArrayList<ThinDeviceId>();
    var grown = new ArrayList<VolumeCatalog.Entry>();
    for (var entry : catalog.entries()) {
      var volume = entry.volume();
      if (!matchesDevice(entry, present.get(volume.id()))) {
        stale.add(volume.id());
      } else if (catalog.isBeingDeleted(volume.id())) {
        names.unlink(volume.id());
        pendingDeletions.add(volume.id());
      } else if (!names.contains(volume.name())) {
        names.bind(volume.name(), volume.id());
        if (VolumeValidator.isDefaultName(volume.name())
            && mappedSize(volume.id()) > volume.sizeBytes()) {
          grown.add(entry(volume.withSize(mappedSize(volume.id()))));
        }
      }
    }
    if (pool.status().mode() == PoolMode.WRITE) {
      catalog.makePrivate();
      catalog.put(resolved);
      catalog.drop(stale);
      catalog.put(grown);
    }
    for (var details : present.values()) {
      if (!names.contains(details.id()) && !pendingDeletions.contains(details.id())) {
        names.bind(VolumeValidator.defaultName(details.id()), details.id());
        if (details.mappedBlocks() == 0) {
          foreignSizes.put(details.id(), 0L);
        }
      }
    }
  }

  /// Records the outcome of rollbacks that could not be recorded at the time. The outcome is
  /// inferred from the device's snapshot time, which the next snapshot overwrites.
  void resolveRollbacks() throws IOException {
    if (catalog.rollbacks().isEmpty()) {
      return;
    }
    var present = new HashMap<ThinDeviceId, ThinDeviceDetails>();
    for (var rollback : catalog.rollbacks()) {
      var id = rollback.entry().volume().id();
      present.put(id, pool.details(id));
    }
    catalog.put(resolve(present));
  }

  /// Determines the valid entry of each device with a pending rollback.
  private List<VolumeCatalog.Entry> resolve(Map<ThinDeviceId, ThinDeviceDetails> present) {
    var resolved = new ArrayList<VolumeCatalog.Entry>();
    for (var rollback : catalog.rollbacks()) {
      var id = rollback.entry().volume().id();
      var details = present.get(id);
      var before = catalog.entry(id);
      if (before != null && details != null && matchesDevice(before, details)) {
        boolean done = details.snapshotTime() >= rollback.snapshotTime();
        var entry = done ? rollback.entry() : before;
        catalog.putInMemory(entry);
        resolved.add(entry);
      }
    }
    return resolved;
  }

  private void unbind(ThinDeviceId id) {
    names.unbind(id);
    foreignSizes.remove(id);
  }

  public static boolean matchesDevice(
      VolumeCatalog.Entry entry, @Nullable ThinDeviceDetails details) {
    return details != null
        && details.creationTime() == entry.creationTime()
        && details.transactionId() == entry.transactionId();
  }

  List<ThinVolume> list() {
    try (var _ = lockForQuery()) {
      return names.ids().stream().map(this::volume).toList();
    }
  }

  VolumeChanges changesSince(long revision) {
    try (var _ = lockForQuery()) {
      var logged = changes.since(revision);
      var ids = logged.orElseGet(names::ids);
      return new VolumeChanges(
          changes.revision(),
          logged.isEmpty(),
          ids.stream().filter(names::contains).map(this::volume).toList(),
          ids.stream().filter(id -> !names.contains(id)).toList());
    }
  }

  ThinVolume get(String name) throws StorageException {
    try (var _ = lockForQuery()) {
      return volume(names.id(name));
    }
  }

  ThinVolume get(ThinDeviceId id) throws StorageException {
    try (var _ = lockForQuery()) {
      return requireVolume(id);
    }
  }

  /// As [#get(ThinDeviceId)], under the lock.
  ///
  /// @throws StorageException.NotFound if it was deleted
  ThinVolume requireVolume(ThinDeviceId id) throws StorageException {
    if (!names.contains(id)) {
      throw deletedConcurrently(id);
    }
    return volume(id);
  }

  static StorageException deletedConcurrently(ThinDeviceId id) {
    return new StorageException.NotFound(
        "thin device %s was deleted concurrently".formatted(id),
        RemedyAction.LIST_VOLUMES.of().withInstruction("run '{command}' to list volumes"));
  }

  ThinVolume volume(ThinDeviceId id) {
    var entry = catalog.entry(id);
    return entry != null && entry.volume().name().equals(names.name(id))
        ? entry.volume()
        : foreignVolume(id);
  }

  /// Describes a device created by another program. Its size is the end of its mappings when first
  /// seen.
  private ThinVolume foreignVolume(ThinDeviceId id) {
    return new ThinVolume(
        VolumeValidator.defaultName(id),
        id,
        foreignSizes.computeIfAbsent(id, this::mappedSize),
        ThinVolume.Kind.VOLUME,
        null,
        null,
        Collections.emptySortedSet(),
        null,
        null);
  }

  private long mappedSize(ThinDeviceId id) {
    try {
      return (pool.highestMappedBlock(id) + 1) * pool.dataBlockBytes();
    } catch (IOException e) {
      LOG.log(System.Logger.Level.WARNING, "cannot determine the size of thin device " + id, e);
      return 0;
    }
  }

  void checkNameAvailable(String name) throws StorageException {
    VolumeValidator.checkNewName(name);
    try (var _ = lockForQuery()) {
      if (names.contains(name)) {
        throw new StorageException.AlreadyExists(
            "volume or snapshot '%s' already exists; choose another name".formatted(name));
      }
    }
  }

  void requireWritable() throws StorageException {
    if (pool.options().readOnly()) {
      throw new StorageException.ReadOnly("the pool was opened read-only; open it for writing");
    }
    if (pool.isCommitStalled()) {
      throw new StorageException.OutOfSpace(
          "cannot change the pool: the disk that holds its metadata is full; free or add space there");
    }
  }

  void requireOpen() throws StorageException {
    if (isClosed) {
      throw new StorageException.Unavailable("the pool is closed; open it again");
    }
  }

  VolumeHolders holdersOf(ThinVolume volume) {
    return VolumeHolderTable.living(
        catalog.holders().getOrDefault(volume.id(), VolumeHolders.NONE));
  }

  /// Whether no commit and no change has failed.
  boolean isIntact() {
    var mode = pool.status().mode();
    return mode != PoolMode.READ_ONLY && mode != PoolMode.FAIL;
  }

  /// Whether a change that has just failed is certain to have had no effect.
  boolean canUndo() {
    return isIntact() && !pool.hasAbandonedChange();
  }

  boolean isReadOnly() {
    return pool.options().readOnly();
  }

  /// Removes the entry of a deleted device exactly once, because its id may soon be reused.
  void removeDeleted(ThinDeviceId id) throws IOException {
    try (var _ = lock()) {
      if (names.isUnlinked(id)) {
        remove(id);
      }
    }
  }

  void remove(ThinDeviceId id) throws IOException {
    var entry = catalog.entry(id);
    unbind(id);
    pendingDeletions.remove(id); // must not delete the id's next owner
    catalog.drop(List.of(id)); // even without an entry, to advance the change count
    if (entry != null) {
      closeOriginIfUnused(entry.volume());
    }
  }

  private void closeOriginIfUnused(ThinVolume deleted) throws IOException {
    var path = deleted.externalOrigin();
    if (path != null && entriesWithOrigin(path, deleted.originDigest()).isEmpty()) {
      externalOrigins.close(path, deleted.originDigest());
      originChecksums.retain(
          catalog.entries().stream()
              .flatMap(entry -> Stream.ofNullable(entry.volume().originDigest()))
              .collect(Collectors.toSet()));
    }
  }

  private List<VolumeCatalog.Entry> entriesWithOrigin(String path, @Nullable String digest) {
    return catalog.entries().stream()
        .filter(entry -> path.equals(entry.volume().externalOrigin()))
        .filter(entry -> Objects.equals(digest, entry.volume().originDigest()))
        .toList();
  }

  ThinVolume update(ThinVolume before, UnaryOperator<ThinVolume> change) throws IOException {
    requireWritable();
    var after = change.apply(before);
    var changed = new ArrayList<VolumeCatalog.Entry>();
    changed.add(entry(after));
    if (!after.name().equals(before.name())) {
      holdersOf(before).requireEmpty(before.name());
      var origin = entry(before);
      for (var entry : catalog.entries()) {
        if (entry.isDerivedFrom(origin)) {
          changed.add(entry.withOrigin(after.name()));
        }
      }
    }
    catalog.putAtomically(changed);
    unbind(before.id());
    names.bind(after.name(), after.id());
    return after;
  }

  /// Converts a volume to a snapshot. Its mappings must be committed.
  ThinVolume freeze(ThinVolume volume) throws IOException {
    var frozen = volume.asSnapshot();
    catalog.put(List.of(entry(frozen).withSettledTime(pool.storedSnapshotTime(volume.id()))));
    return frozen;
  }

  /// See [VolumeCatalog.Entry#settledTime].
  int settledTime(ThinDeviceId id) throws IOException {
    try (var _ = lockForQuery()) {
      return entry(requireVolume(id)).settledTime();
    }
  }

  /// Creates an entry that keeps the recorded origin id and settled time.
  VolumeCatalog.Entry entry(ThinVolume volume) throws IOException {
    var known = catalog.entry(volume.id());
    var entry = entry(volume, known == null ? null : known.originId());
    return known != null && matchesDevice(known, pool.details(volume.id()))
        ? entry.withSettledTime(known.settledTime())
        : entry;
  }

  VolumeCatalog.Entry entry(ThinVolume volume, @Nullable ThinDeviceId originId) throws IOException {
    var details = pool.details(volume.id());
    return new VolumeCatalog.Entry(
        volume, details.transactionId(), details.creationTime(), originId);
  }

  ThinVolume rename(String name, String newName) throws IOException {
    try (var _ = lock()) {
      var before = volume(names.id(name));
      checkNameAvailable(newName);
      return update(before, volume -> volume.withName(newName));
    }
  }

  ThinVolume relabel(ThinDeviceId id, String newName, Set<String> tags) throws IOException {
    var sorted = VolumeValidator.validateTags(tags);
    try (var _ = lock()) {
      var before = requireVolume(id);
      if (!newName.equals(before.name()) && !newName.equals(VolumeValidator.defaultName(id))) {
        checkNameAvailable(newName);
      }
      return update(before, volume -> volume.withName(newName).withTags(sorted));
    }
  }

  ThinVolume setTags(String name, Set<String> tags) throws IOException {
    try (var _ = lock()) {
      var before = volume(names.id(name));
      var sorted = VolumeValidator.validateTags(tags);
      return update(before, volume -> volume.withTags(sorted));
    }
  }

  ThinVolume setQuota(ThinDeviceId id, @Nullable Long quotaBytes) throws IOException {
    VolumeValidator.checkQuota(quotaBytes);
    try (var _ = lock()) {
      var before = requireVolume(id);
      var after = update(before, volume -> volume.withQuota(quotaBytes));
      pool.setQuota(before.id(), quotaBlocks(after));
      return after;
    }
  }

  private long quotaBlocks(ThinVolume volume) {
    var quota = volume.quotaBytes();
    return quota == null ? Long.MAX_VALUE : quota / pool.dataBlockBytes();
  }

  ThinDevice open(ThinDeviceId id) throws IOException {
    return withExternalOrigin(id, this::openLocked);
  }

  ThinDevice openForCommand(ThinDeviceId id) throws IOException {
    var device = open(id);
    device.stopWaitingForSpace();
    return device;
  }

  private ThinDevice openLocked(ThinVolume volume, @Nullable BlockDevice externalOrigin)
      throws IOException {
    var id = volume.id();
    if (catalog.entry(id) == null && pool.status().mode() == PoolMode.WRITE) {
      update(volume, UnaryOperator.identity());
    }
    var device = pool.openDevice(id, volume.sizeBytes(), volume.isSnapshot(), externalOrigin);
    pool.setQuota(id, quotaBlocks(volume));
    if (!volume.lostRanges().isEmpty()) {
      device.setUnmapListener((begin, end) -> forgetLost(id, begin, end));
    }
    return device;
  }

  /// Removes the bytes `[begin, end)` from a volume's lost ranges.
  void forgetLost(ThinDeviceId id, long begin, long end) throws IOException {
    try (var _ = lock()) {
      var before = requireVolume(id);
      var rest = LostRange.subtract(before.lostRanges(), begin, end);
      if (!rest.equals(before.lostRanges())) {
        update(before, volume -> volume.withLostRanges(rest));
      }
    }
  }

  /// An operation on a volume and its open external origin, if it has one.
  interface OriginOperation<T> {
    T run(ThinVolume volume, @Nullable BlockDevice externalOrigin) throws IOException;
  }

  /// Runs an operation under the lock, which the caller must not hold. The wait for the origin is
  /// outside the lock, so the volume is looked up again after it.
  <T> T withExternalOrigin(ThinDeviceId id, OriginOperation<T> operation) throws IOException {
    ThinVolume first = null;
    while (true) {
      String path;
      ExternalOriginCache.Opening opening;
      try (var _ = lock()) {
        var volume = requireVolume(id);
        if (first == null) {
          first = volume;
        } else if (!catalog.uuid(first).equals(catalog.uuid(volume))) {
          throw deletedConcurrently(id); // and its id reused
        }
        path = volume.externalOrigin();
        if (path == null) {
          return operation.run(volume, null);
        }
        requireOpen();
        opening = externalOrigins.open(path, volume.originFingerprint(), catalog.foreignOwner());
        var origin = opening.device();
        if (origin != null) {
          if (!origin.fingerprint().equals(volume.originFingerprint())) {
            recordFingerprint(path, volume.originDigest(), origin.fingerprint());
          }
          return operation.run(volume(id), origin);
        }
      }
      externalOrigins.await(path, opening);
    }
  }

  /// Records the first fingerprint of an origin, or the stamp of an identical copy.
  private void recordFingerprint(String path, @Nullable String digest, OriginFingerprint found)
      throws IOException {
    if (pool.status().mode() == PoolMode.WRITE) {
      resolveRollbacks(); // storing an entry would cancel its pending rollback
    }
    var changed =
        entriesWithOrigin(path, digest).stream()
            .map(entry -> entry.withVolume(entry.volume().withOriginFingerprint(found)))
            .toList();
    changed.forEach(catalog::putInMemory);
    try {
      if (pool.status().mode() == PoolMode.WRITE) {
        catalog.put(changed);
      }
    } catch (StorageException.OutOfSpace e) {
      // The volume is usable, and the next open of the pool records the fingerprint.
      LOG.log(System.Logger.Level.WARNING, e.getMessage());
    }
  }

  /// Determines the present content of a file or device. The caller must not hold the lock.
  OriginFingerprint fingerprint(String path) throws IOException {
    List<OriginFingerprint> known;
    try (var _ = lockForQuery()) {
      known =
          catalog.entries().stream()
              .flatMap(entry -> Stream.ofNullable(entry.volume().originFingerprint()))
              .toList();
    }
    return externalOrigins.fingerprint(path, known);
  }

  /// Returns whether the path of a volume's external origin is known to have other content. The
  /// caller must not hold the lock.
  boolean hasOriginChanged(ThinVolume volume) throws IOException {
    var path = volume.externalOrigin();
    var expected = volume.originFingerprint();
    if (path == null || expected == null) {
      return false;
    }
    boolean isFile = Files.isRegularFile(Path.of(path));
    try (var _ = lockForQuery()) {
      requireOpen();
      return (isFile && catalog.foreignOwner().isEmpty())
          ? externalOrigins
              .look(path, List.of(expected))
              .filter(found ->
                  !found.digest().equals(expected.digest()) || externalOrigins.isRotten(found))
              .isPresent()
          : externalOrigins.hasFailedUse(path);
    }
  }

  /// See [ThinVolumeManager#verifyOrigin]. The caller must not hold the lock.
  void verifyOrigin(ThinVolume volume) throws IOException {
    var path = volume.externalOrigin();
    var expected = volume.originFingerprint();
    if (path == null || expected == null || catalog.foreignOwner().isPresent()) {
      return;
    }
    // An origin with a stamp is a file, so a dead mount cannot block this thread.
    boolean isDevice =
        expected.stamp() == null
            && Files.exists(Path.of(path))
            && !Files.isRegularFile(Path.of(path));
    if (!isDevice) {
      externalOrigins.verify(path, expected);
    }
  }

  ExternalOriginCache externalOrigins() {
    return externalOrigins;
  }

  /// Closes the external origins.
  @Override
  public void close() throws IOException {
    isClosed = true;
    externalOrigins.close();
  }
}
