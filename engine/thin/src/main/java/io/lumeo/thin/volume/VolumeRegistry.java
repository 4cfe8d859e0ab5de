package io.lumeo.thin.volume;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.problem.RemedyAction;
import io.lumeo.thin.DeviceDetails;
import io.lumeo.thin.Pool;
import io.lumeo.thin.PoolMode;
import io.lumeo.thin.ThinDevice;
import io.lumeo.thin.ThinId;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.UnaryOperator;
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

  private final Pool pool;
  private final Catalog catalog;

  private final ReentrantLock lock = new ReentrantLock();

  private final VolumeNames names = new VolumeNames();

  /// The cached sizes of devices created by other programs. Writes cannot map blocks beyond them.
  private final Map<ThinId, Long> foreignSizes = new HashMap<>();

  private final ExternalOrigins externalOrigins = new ExternalOrigins();

  /// Deleted devices that still hold blocks and are not currently being reclaimed.
  private final Queue<ThinId> pendingDeletions = new ArrayDeque<>();

  /// A held lock.
  interface Guard extends AutoCloseable {
    @Override
    void close();
  }

  VolumeRegistry(Pool pool, Catalog catalog) {
    this.pool = pool;
    this.catalog = catalog;
    pool.holdEventsWhile(lock::isHeldByCurrentThread);
  }

  /// Takes the reentrant lock. Pool events raised under it are delivered when it is released.
  Guard lock() {
    lock.lock();
    return () -> {
      lock.unlock();
      pool.deliverEvents();
    };
  }

  VolumeNames names() {
    return names;
  }

  /// Queues a nameless device whose blocks are still to be freed.
  void queueDeletion(ThinId id) {
    pendingDeletions.add(id);
  }

  @Nullable ThinId pollDeletion() {
    try (var _ = lock()) {
      return pendingDeletions.poll();
    }
  }

  /// Drops entries whose device is missing or was replaced, because its creation was never
  /// committed or another program deleted it. A read-only pool keeps them, because a repair may
  /// bring the device back.
  void reconcile() throws IOException {
    var present = new HashMap<ThinId, DeviceDetails>();
    for (var details : pool.devices()) {
      present.put(details.id(), details);
      names.used(details.id());
    }
    var settled = settle(present);
    var gone = new ArrayList<ThinId>();
    var grown = new ArrayList<Catalog.Entry>();
    for (var entry : catalog.entries()) {
      var volume = entry.volume();
      if (!isSame(entry, present.get(volume.id()))) {
        gone.add(volume.id());
      } else if (catalog.isBeingDeleted(volume.id())) {
        names.unname(volume.id());
        pendingDeletions.add(volume.id());
      } else if (!names.contains(volume.name())) {
        names.bind(volume.name(), volume.id());
        if (VolumeRules.isUnnamed(volume.name()) && mappedSize(volume.id()) > volume.sizeBytes()) {
          grown.add(entry(volume.withSize(mappedSize(volume.id()))));
        }
      }
    }
    if (pool.status().mode() == PoolMode.WRITE) {
      catalog.put(settled);
      catalog.drop(gone);
      catalog.put(grown);
    }
    for (var details : present.values()) {
      if (!names.contains(details.id()) && !pendingDeletions.contains(details.id())) {
        names.bind(VolumeRules.unnamed(details.id()), details.id());
        if (details.mappedBlocks() == 0) {
          foreignSizes.put(details.id(), 0L);
        }
      }
    }
  }

  /// Records the outcome of rollbacks that could not be recorded at the time. The outcome is
  /// inferred from the device's snapshot time, which the next snapshot overwrites.
  void settleRollbacks() throws IOException {
    if (catalog.rollbacks().isEmpty()) {
      return;
    }
    var present = new HashMap<ThinId, DeviceDetails>();
    for (var rollback : catalog.rollbacks()) {
      var id = rollback.entry().volume().id();
      present.put(id, pool.details(id));
    }
    catalog.put(settle(present));
  }

  /// Determines the valid entry of each device with a pending rollback.
  private List<Catalog.Entry> settle(Map<ThinId, DeviceDetails> present) {
    var settled = new ArrayList<Catalog.Entry>();
    for (var rollback : catalog.rollbacks()) {
      var id = rollback.entry().volume().id();
      var details = present.get(id);
      var before = catalog.entry(id);
      if (before != null && details != null && isSame(before, details)) {
        boolean done = details.snapshotTime() == rollback.snapshotTime();
        var entry = done ? rollback.entry() : before;
        catalog.assume(entry);
        settled.add(entry);
      }
    }
    return settled;
  }

  private void unbind(ThinId id) {
    names.unbind(id);
    foreignSizes.remove(id);
  }

  public static boolean isSame(Catalog.Entry entry, @Nullable DeviceDetails details) {
    return details != null
        && details.creationTime() == entry.creationTime()
        && details.transactionId() == entry.transactionId();
  }

  List<Volume> list() {
    try (var _ = lock()) {
      return names.ids().stream().map(this::volume).toList();
    }
  }

  Volume get(String name) throws StorageException {
    try (var _ = lock()) {
      return volume(names.id(name));
    }
  }

  Volume get(ThinId id) throws StorageException {
    try (var _ = lock()) {
      return known(id);
    }
  }

  /// As [#get(ThinId)], under the lock.
  ///
  /// @throws StorageException.NotFound if it was deleted
  Volume known(ThinId id) throws StorageException {
    if (!names.contains(id)) {
      throw new StorageException.NotFound(
          "thin device %s was deleted concurrently".formatted(id),
          RemedyAction.LIST_VOLUMES.of().withInstruction("run '{command}' to list volumes"));
    }
    return volume(id);
  }

  Volume volume(ThinId id) {
    var entry = catalog.entry(id);
    return entry != null && entry.volume().name().equals(names.name(id))
        ? entry.volume()
        : foreign(id);
  }

  /// Describes a device created by another program. Its size is the end of its mappings when first
  /// seen.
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
          System.Logger.Level.WARNING, "cannot determine the size of thin device " + id, e);
      return 0;
    }
  }

  void checkFree(String name) throws StorageException {
    VolumeRules.checkNewName(name);
    try (var _ = lock()) {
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
  }

  /// Whether no commit and no change has failed.
  boolean isIntact() {
    var mode = pool.status().mode();
    return mode != PoolMode.READ_ONLY && mode != PoolMode.FAIL;
  }

  /// Removes the entry of a deleted device exactly once, because its id may soon be reused.
  void forgetDeleted(ThinId id) throws IOException {
    try (var _ = lock()) {
      if (names.isNameless(id)) {
        forget(id);
      }
    }
  }

  void forget(ThinId id) throws IOException {
    var entry = catalog.entry(id);
    unbind(id);
    pendingDeletions.remove(id); // must not delete the id's next owner
    catalog.drop(List.of(id)); // even without an entry, to advance the change count
    if (entry != null) {
      closeIfUnused(entry.volume().externalOrigin());
    }
  }

  private void closeIfUnused(@Nullable String externalOrigin) throws IOException {
    if (externalOrigin != null
        && catalog.entries().stream()
            .noneMatch(entry -> externalOrigin.equals(entry.volume().externalOrigin()))) {
      externalOrigins.close(externalOrigin);
    }
  }

  Volume update(Volume before, UnaryOperator<Volume> change) throws IOException {
    requireWritable();
    var after = change.apply(before);
    var changed = new ArrayList<Catalog.Entry>();
    changed.add(entry(after));
    if (!after.name().equals(before.name())) {
      var origin = entry(before);
      for (var entry : catalog.entries()) {
        if (entry.isMadeFrom(origin)) {
          changed.add(entry.withOrigin(after.name()));
        }
      }
    }
    catalog.putTogether(changed);
    unbind(before.id());
    names.bind(after.name(), after.id());
    return after;
  }

  /// Creates an entry that keeps the recorded origin id.
  Catalog.Entry entry(Volume volume) throws IOException {
    var known = catalog.entry(volume.id());
    return entry(volume, known == null ? null : known.originId());
  }

  Catalog.Entry entry(Volume volume, @Nullable ThinId originId) throws IOException {
    var details = pool.details(volume.id());
    return new Catalog.Entry(volume, details.transactionId(), details.creationTime(), originId);
  }

  Volume rename(String name, String newName) throws IOException {
    try (var _ = lock()) {
      var before = volume(names.id(name));
      checkFree(newName);
      return update(before, volume -> volume.withName(newName));
    }
  }

  Volume relabel(ThinId id, String newName, Set<String> tags) throws IOException {
    var sorted = VolumeRules.sorted(tags);
    try (var _ = lock()) {
      var before = known(id);
      if (!newName.equals(before.name()) && !newName.equals(VolumeRules.unnamed(id))) {
        checkFree(newName);
      }
      return update(before, volume -> volume.withName(newName).withTags(sorted));
    }
  }

  Volume setTags(String name, Set<String> tags) throws IOException {
    try (var _ = lock()) {
      var before = volume(names.id(name));
      var sorted = VolumeRules.sorted(tags);
      return update(before, volume -> volume.withTags(sorted));
    }
  }

  Volume setQuota(ThinId id, @Nullable Long quotaBytes) throws IOException {
    VolumeRules.checkQuota(quotaBytes);
    try (var _ = lock()) {
      var before = known(id);
      var after = update(before, volume -> volume.withQuota(quotaBytes));
      pool.setQuota(before.id(), quotaBlocks(after));
      return after;
    }
  }

  private long quotaBlocks(Volume volume) {
    var quota = volume.quotaBytes();
    return quota == null ? Long.MAX_VALUE : quota / pool.dataBlockBytes();
  }

  ThinDevice open(ThinId id) throws IOException {
    try (var _ = lock()) {
      var volume = known(id);
      if (catalog.entry(volume.id()) == null && pool.status().mode() == PoolMode.WRITE) {
        update(volume, UnaryOperator.identity());
      }
      var device =
          pool.openDevice(
              volume.id(), volume.sizeBytes(), volume.isSnapshot(), externalOrigin(volume));
      pool.setQuota(volume.id(), quotaBlocks(volume));
      return device;
    }
  }

  @Nullable BlockDevice externalOrigin(Volume volume) throws IOException {
    var path = volume.externalOrigin();
    return path == null ? null : externalOrigins.open(path, catalog.foreignOwner());
  }

  /// Closes the external origins.
  @Override
  public void close() throws IOException {
    externalOrigins.close();
  }
}
