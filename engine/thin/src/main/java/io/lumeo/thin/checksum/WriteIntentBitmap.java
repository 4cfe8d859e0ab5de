package io.lumeo.thin.checksum;

import static io.lumeo.thin.checksum.ChecksumFile.ENTRIES;
import static io.lumeo.thin.checksum.ChecksumFile.FIRST_BITMAP_SECTOR;
import static io.lumeo.thin.checksum.ChecksumFile.FIRST_TABLE_SECTOR;

import io.lumeo.block.StorageException;
import java.io.IOException;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;

/// Marks the regions of the data file in which data and checksums may disagree after a crash, as
/// the bitmap mode of dm-integrity does. Thread-safe.
///
/// Invariant: a region's bit is durable before a write to it begins, and stays set until the data
/// and the checksums of all writes to it are durable. Beyond 29 TiB, regions share their bits.
final class WriteIntentBitmap {
  private static final int BITS_PER_SECTOR = ENTRIES * Integer.SIZE;
  private static final int SECTORS = FIRST_TABLE_SECTOR - FIRST_BITMAP_SECTOR;
  private static final int BITS = SECTORS * BITS_PER_SECTOR;

  private final ChecksumFile file;

  /// Held while the file's bitmap is written; comes before this object's lock.
  private final ReentrantLock writeLock = new ReentrantLock();

  /// The bits that this process has set. Guarded by this.
  private final Map<Integer, Region> regions = new HashMap<>();

  /// The keys of [#regions], and those of them that are durable. Guarded by this.
  private final BitSet marked = new BitSet();

  private final BitSet durable = new BitSet();

  /// The bits that a crash has left. Replaced instead of modified.
  private volatile BitSet inherited = new BitSet();

  private static final class Region {
    int writers;
    boolean isRecent;
  }

  WriteIntentBitmap(ChecksumFile file) throws StorageException {
    this.file = file;
    var found = new BitSet();
    var entries = new int[ENTRIES];
    for (int sector = 0; sector < SECTORS; sector++) {
      int first = sector * BITS_PER_SECTOR;
      if (file.read(FIRST_BITMAP_SECTOR + sector, entries) != ChecksumFile.SectorState.VALID) {
        // A file that was closed cleanly has no bits, whatever has happened to it since.
        found.set(first, first + BITS_PER_SECTOR, file.isInUse());
      }
      decode(sector, entries, found);
    }
    inherited = found;
  }

  /// Marks the regions of the bytes `[begin, end)`, and keeps them marked until [#endWrite].
  ///
  /// @throws IOException if a mark cannot be stored; the caller must then neither write nor end
  void beginWrite(long begin, long end) throws IOException {
    if (!enter(begin, end)) {
      try {
        for (long region = firstRegion(begin); region < endRegion(end); region++) {
          makeDurable(bitOf(region));
        }
      } catch (IOException | RuntimeException | Error e) {
        endWrite(begin, end);
        throw e;
      }
    }
  }

  /// Like [#beginWrite], but returns false, with no effect, unless the marks are durable already.
  synchronized boolean tryBeginWrite(long begin, long end) {
    for (long region = firstRegion(begin); region < endRegion(end); region++) {
      if (!durable.get(bitOf(region))) {
        return false;
      }
    }
    return enter(begin, end);
  }

  synchronized void endWrite(long begin, long end) {
    for (long region = firstRegion(begin); region < endRegion(end); region++) {
      var entered = regionOf(bitOf(region));
      entered.writers--;
      entered.isRecent = true;
    }
  }

  /// Returns the bits without a write since the last call.
  synchronized BitSet takeIdle() {
    var idle = new BitSet();
    regions.forEach((bit, region) -> {
      idle.set(bit, region.writers == 0 && !region.isRecent);
      region.isRecent = false;
    });
    return idle;
  }

  /// Returns the number of bits that this process has set.
  synchronized int count() {
    return regions.size();
  }

  /// Clears those of the last [#takeIdle]'s bits that are still idle. Data and checksums must have
  /// been made durable since.
  void clear(BitSet idle) throws IOException {
    writeLock.lock();
    try {
      synchronized (this) {
        for (int bit : idle.stream().toArray()) {
          var region = regionOf(bit);
          if (region.writers == 0 && !region.isRecent) {
            regions.remove(bit);
            marked.clear(bit);
            durable.clear(bit);
          }
        }
      }
      write(idle);
    } finally {
      writeLock.unlock();
    }
  }

  /// Whether a crash has left a mark on any of the bytes `[begin, end)`.
  boolean isInherited(long begin, long end) {
    var bits = inherited;
    for (long region = firstRegion(begin); region < endRegion(end); region++) {
      if (bits.get(bitOf(region))) {
        return true;
      }
    }
    return false;
  }

  boolean hasInherited() {
    return !inherited.isEmpty();
  }

  /// Clears the marks of a crash, whose regions have durable checksums again.
  void clearInherited() throws IOException {
    writeLock.lock();
    try {
      var cleared = inherited;
      inherited = new BitSet();
      write(cleared);
    } finally {
      writeLock.unlock();
    }
  }

  /// Returns whether all bits are durable already.
  private synchronized boolean enter(long begin, long end) {
    boolean isDurable = true;
    for (long region = firstRegion(begin); region < endRegion(end); region++) {
      regionOf(bitOf(region)).writers++;
      marked.set(bitOf(region));
      isDurable &= durable.get(bitOf(region));
    }
    return isDurable;
  }

  /// Writers that wait for the lock together share one write.
  private void makeDurable(int bit) throws IOException {
    writeLock.lock();
    try {
      int sector = bit / BITS_PER_SECTOR;
      int[] entries;
      synchronized (this) {
        if (durable.get(bit)) {
          return;
        }
        entries = encode(sector);
      }
      file.beginUse();
      file.writeThrough(FIRST_BITMAP_SECTOR + sector, entries);
      synchronized (this) {
        decode(sector, entries, durable);
        durable.and(marked);
      }
    } finally {
      writeLock.unlock();
    }
  }

  /// Needs no flush: a bit that stays set only costs time after a crash.
  private void write(BitSet changed) throws IOException {
    for (int sector : changed.stream().map(bit -> bit / BITS_PER_SECTOR).distinct().toArray()) {
      file.write(FIRST_BITMAP_SECTOR + sector, encode(sector));
    }
  }

  private synchronized int[] encode(int sector) {
    var entries = new int[ENTRIES];
    int first = sector * BITS_PER_SECTOR;
    var bits = marked.get(first, first + BITS_PER_SECTOR);
    bits.or(inherited.get(first, first + BITS_PER_SECTOR));
    bits.stream().forEach(bit -> entries[bit / Integer.SIZE] |= 1 << bit);
    return entries;
  }

  private static void decode(int sector, int[] entries, BitSet target) {
    for (int entry = 0; entry < ENTRIES; entry++) {
      for (int rest = entries[entry]; rest != 0; rest &= rest - 1) {
        target.set(
            sector * BITS_PER_SECTOR + entry * Integer.SIZE + Integer.numberOfTrailingZeros(rest));
      }
    }
  }

  private Region regionOf(int bit) {
    return regions.computeIfAbsent(bit, _ -> new Region());
  }

  private long firstRegion(long begin) {
    return begin / file.regionBytes();
  }

  private long endRegion(long end) {
    return Math.ceilDiv(end, file.regionBytes());
  }

  private static int bitOf(long region) {
    return (int) (region % BITS);
  }
}
