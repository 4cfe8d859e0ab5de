package io.lumeo.thin.checksum;

import static io.lumeo.block.PageChecksums.PAGE_BYTES;
import static io.lumeo.thin.checksum.ChecksumFile.ENTRIES;
import static io.lumeo.thin.checksum.ChecksumFile.FIRST_TABLE_SECTOR;

import io.lumeo.block.StorageException;
import io.lumeo.thin.checksum.ChecksumFile.SectorState;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// The checksum of each page of the data file, in a direct-mapped write-back cache of fixed size.
/// The kernel's page cache is the second level. Thread-safe.
///
/// An error of the checksum file never fails [#get] or [#set]. Checksums that cannot be read are
/// [#UNKNOWN], and those that cannot be written stay in memory.
final class ChecksumTable {
  /// Stands for a page without a checksum. A page whose CRC has this value stores 1.
  static final int UNKNOWN = 0;

  /// These take 10 MiB, and cover 8 GiB of data.
  static final int SLOTS = 1 << 14;

  private static final long NO_SECTOR = -1;

  private final ChecksumFile file;
  private final LongSupplier dataBytes;
  private final AtomicReferenceArray<@Nullable Slot> slots = new AtomicReferenceArray<>(SLOTS);

  /// The changed sectors that could not be written when they were evicted. An entry is added and
  /// removed under the lock of its slot.
  private final Map<Long, Sector> unwritten = new ConcurrentHashMap<>();

  private final AtomicBoolean hasLostChecksums = new AtomicBoolean();

  private static final class Sector {
    long number;
    final int[] checksums = new int[ENTRIES];
    boolean isDirty;

    /// Whether the file has checksums here, which are wrong if a change is not written.
    boolean isStored;

    boolean wasDamaged;
  }

  private static final class Slot {
    final ReentrantLock lock = new ReentrantLock();
    @Nullable Sector sector;
  }

  /// Copies between a sector's checksums from `entry` on, and the caller's from `index` on.
  @FunctionalInterface
  private interface SectorAccess {
    void apply(Sector sector, int entry, int index, int count);
  }

  /// @param dataBytes the current size of the data file
  ChecksumTable(ChecksumFile file, LongSupplier dataBytes) {
    this.file = file;
    this.dataBytes = dataBytes;
  }

  /// Returns the checksums of `pages` pages from the aligned `offset` on.
  int[] get(long offset, int pages) throws StorageException {
    var checksums = new int[pages];
    access(
        offset,
        pages,
        (sector, entry, index, count) ->
            System.arraycopy(sector.checksums, entry, checksums, index, count));
    return checksums;
  }

  /// Like [#get], but returns null instead of waiting.
  int @Nullable [] tryGet(long offset, int pages) {
    var checksums = new int[pages];
    for (int index = 0, count; index < pages; index += count) {
      long page = offset / PAGE_BYTES + index;
      int entry = (int) (page % ENTRIES);
      count = Math.min(pages - index, ENTRIES - entry);
      var slot = slotOf(sectorOf(page));
      if (!slot.lock.tryLock()) {
        return null;
      }
      try {
        if (slot.sector == null || slot.sector.number != sectorOf(page)) {
          return null;
        }
        System.arraycopy(slot.sector.checksums, entry, checksums, index, count);
      } finally {
        slot.lock.unlock();
      }
    }
    return checksums;
  }

  /// Loads checksums from the page cache. Returns whether they can then be read or replaced without
  /// waiting for the disk.
  boolean tryLoad(long offset, long lengthBytes) throws StorageException {
    long last = sectorOf((offset + lengthBytes - 1) / PAGE_BYTES);
    for (long number = sectorOf(offset / PAGE_BYTES); number <= last; number++) {
      var slot = slotOf(number);
      var present = slot.sector; // without the lock: a wrong answer only costs time
      if ((present == null || present.number != number) && !tryLoad(slot, number)) {
        return false;
      }
    }
    return unwritten.isEmpty();
  }

  /// Replaces checksums. They are durable after the next [#sync].
  void set(long offset, int[] checksums) throws StorageException {
    access(
        offset,
        checksums.length,
        (sector, entry, index, count) -> {
          System.arraycopy(checksums, index, sector.checksums, entry, count);
          sector.isDirty = true;
        });
  }

  /// Writes what an eviction could not. Every change calls this first, which bounds the memory.
  void requireWritable() throws IOException {
    for (long number : unwritten.keySet()) {
      writeBack(slotOf(number), number);
    }
  }

  /// Makes all earlier changes durable.
  void sync() throws IOException {
    for (int i = 0; i < SLOTS; i++) {
      var slot = slots.get(i);
      if (slot != null) {
        writeBack(slot, NO_SECTOR);
      }
    }
    requireWritable(); // last, because a concurrent eviction may add to it
    file.flush();
  }

  /// Returns whether checksums were lost since the last call.
  boolean takeLoss() {
    return hasLostChecksums.getAndSet(false);
  }

  boolean hasLoss() {
    return hasLostChecksums.get();
  }

  private void access(long offset, int pages, SectorAccess access) throws StorageException {
    for (int index = 0, count; index < pages; index += count) {
      long page = offset / PAGE_BYTES + index;
      int entry = (int) (page % ENTRIES);
      count = Math.min(pages - index, ENTRIES - entry);
      var slot = slotOf(sectorOf(page));
      slot.lock.lock();
      try {
        access.apply(Objects.requireNonNull(load(slot, sectorOf(page), true)), entry, index, count);
      } finally {
        slot.lock.unlock();
      }
    }
  }

  private boolean tryLoad(Slot slot, long number) throws StorageException {
    if (!slot.lock.tryLock()) {
      return false;
    }
    try {
      return load(slot, number, false) != null;
    } finally {
      slot.lock.unlock();
    }
  }

  /// Returns null only if it would have to wait, and may not.
  private @Nullable Sector load(Slot slot, long number, boolean mayWait) throws StorageException {
    var present = slot.sector;
    if (present != null && present.number == number) {
      return present;
    }
    if (present != null) {
      evict(present);
      slot.sector = null;
    }
    var loaded = unwritten.get(number);
    if (loaded == null) {
      // A sector outlives the young generation, so new ones would fill the old one with garbage.
      loaded = present == null || present.isDirty ? new Sector() : present;
      loaded.number = number;
      var state =
          mayWait ? file.read(number, loaded.checksums) : file.tryRead(number, loaded.checksums);
      if (state == null) {
        loaded.number = NO_SECTOR;
        slot.sector = loaded;
        return null;
      }
      loaded.isStored = state != SectorState.EMPTY;
      loaded.wasDamaged = state == SectorState.DAMAGED;
      if (loaded.wasDamaged) {
        hasLostChecksums.set(true);
      }
    }
    slot.sector = loaded;
    return loaded;
  }

  private void evict(Sector sector) {
    try {
      writeIfDirty(sector);
    } catch (IOException _) {
      unwritten.put(sector.number, sector); // the next change repeats the write, and reports this
    }
  }

  /// Writes the slot's sector, and the unwritten one with this number if there is one.
  private void writeBack(Slot slot, long number) throws IOException {
    slot.lock.lock();
    try {
      if (slot.sector != null) {
        writeIfDirty(slot.sector);
      }
      var evicted = unwritten.get(number);
      if (evicted != null) {
        writeIfDirty(evicted);
      }
    } finally {
      slot.lock.unlock();
    }
  }

  private void writeIfDirty(Sector sector) throws IOException {
    if (!sector.isDirty) {
      return;
    }
    try {
      file.extend(sectorOf(dataBytes.getAsLong() / PAGE_BYTES) + 1);
      write(sector);
      sector.isStored = true;
    } catch (StorageException.OutOfSpace full) {
      if (sector.isStored) {
        throw full;
      }
      // An overwrite must work on a full disk. The file says that these pages have no checksums.
      hasLostChecksums.set(true);
    }
    sector.isDirty = false;
    unwritten.remove(sector.number);
  }

  private void write(Sector sector) throws IOException {
    try {
      file.write(sector.number, sector.checksums);
    } catch (IOException failure) {
      if (!sector.wasDamaged || failure instanceof StorageException) {
        throw failure;
      }
      file.replacePage(sector.number, sector.checksums);
      hasLostChecksums.set(true);
    }
    sector.wasDamaged = false;
  }

  private Slot slotOf(long sector) {
    int index = (int) (sector % SLOTS);
    var slot = slots.get(index);
    if (slot != null) {
      return slot;
    }
    var created = new Slot();
    var other = slots.compareAndExchange(index, null, created);
    return other == null ? created : other;
  }

  private static long sectorOf(long page) {
    return FIRST_TABLE_SECTOR + page / ENTRIES;
  }
}
