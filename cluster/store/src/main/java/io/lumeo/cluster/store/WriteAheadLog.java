package io.lumeo.cluster.store;

import static io.lumeo.cluster.store.ExtentStoreEncoding.SECTOR;
import static io.lumeo.cluster.store.ExtentStoreEncoding.U32;
import static io.lumeo.cluster.store.ExtentStoreEncoding.U64;

import java.io.IOException;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A circular log in which each entry is durable before the next is written. Positions are sector
/// numbers that never wrap. Not thread-safe.
///
/// Per-sector checksums distinguish a crash from corruption even in the last entry: sector writes
/// are atomic, so a torn entry has old or empty sectors but no invalid ones.
final class WriteAheadLog {
  /// The sector header. In the first sector of an entry, the entry's length in bytes follows it.
  private static final StructLayout HEADER =
      MemoryLayout.structLayout(
          U32.withName("checksum"), U32.withName("generation"), U64.withName("entry_position"));

  private static final long GENERATION = ExtentStoreEncoding.offset(HEADER, "generation");
  private static final long ENTRY_POSITION = ExtentStoreEncoding.offset(HEADER, "entry_position");
  private static final long HEADER_BYTES = HEADER.byteSize();
  private static final long BODY_BYTES = SECTOR - HEADER_BYTES;

  /// Entries are whole pages, so that writing one never rewrites the one before.
  private static final int PAGE_SECTORS = ExtentStoreEncoding.PAGE / SECTOR;

  private static final int STEP_SECTORS = (int) ExtentStoreEncoding.ZEROES.byteSize() / SECTOR;

  private final ExtentStoreFile file;
  private final int sectors;
  private final int generation;
  private final long firstLapEnd;
  private long end;
  private long zeroedUntil;
  private MemorySegment buffer = MemorySegment.NULL;

  /// A log that is empty at the label's position.
  WriteAheadLog(ExtentStoreFile file, ExtentStoreFileLabel label) {
    this.file = file;
    this.sectors = label.logSectors();
    this.generation = label.generation();
    this.end = label.position();
    this.firstLapEnd = end + sectors;
  }

  /// The position after the last entry.
  long end() {
    return end;
  }

  static long sectorsFor(long entryBytes) {
    return Math.ceilDiv(Integer.BYTES + entryBytes, BODY_BYTES * PAGE_SECTORS) * PAGE_SECTORS;
  }

  /// Appends an entry durably. The caller must ensure that it fits.
  void append(MemorySegment entry) throws IOException {
    long count = sectorsFor(entry.byteSize());
    var framed = frame(entry, count);
    long beforeWrap = Math.min(count, sectors - index(end)) * SECTOR;
    if (zeroAhead(count) || beforeWrap < framed.byteSize()) {
      file.write(offset(end), framed.asSlice(0, beforeWrap));
      file.write(0, framed.asSlice(beforeWrap));
      file.flush();
    } else {
      file.writeThrough(offset(end), framed);
    }
    end += count;
  }

  private MemorySegment frame(MemorySegment entry, long count) {
    if (buffer.byteSize() < count * SECTOR) {
      buffer = ExtentStoreEncoding.offHeap(Long.highestOneBit(count * SECTOR) * 2);
    }
    buffer.set(U32, HEADER_BYTES, Math.toIntExact(entry.byteSize()));
    long done = 0;
    for (long i = 0; i < count; i++) {
      var sector = buffer.asSlice(i * SECTOR, SECTOR);
      long start = bodyStart(i);
      long length = Math.min(SECTOR - start, entry.byteSize() - done);
      MemorySegment.copy(entry, done, sector, start, length);
      sector.asSlice(start + length).fill((byte) 0);
      sector.set(U32, GENERATION, generation);
      sector.set(U64, ENTRY_POSITION, end);
      ExtentStoreEncoding.setChecksum(sector, index(end + i));
      done += length;
    }
    return buffer.asSlice(0, count * SECTOR);
  }

  /// Pre-zeroes the next megabyte during the first lap, because the first write to a page forces a
  /// file system journal commit. Returns whether anything was zeroed.
  private boolean zeroAhead(long count) throws IOException {
    long from = end + count;
    if (from <= zeroedUntil || from >= firstLapEnd || count > STEP_SECTORS / 4) {
      return false;
    }
    long length = Math.min(STEP_SECTORS, Math.min(firstLapEnd - from, sectors - index(from)));
    // Page by page: Linux would cache one large write as one folio, and walk it at every flush.
    for (long done = 0; done < length; done += PAGE_SECTORS) {
      file.write(
          offset(from + done), ExtentStoreEncoding.ZEROES.asSlice(0, ExtentStoreEncoding.PAGE));
    }
    zeroedUntil = from + length;
    return true;
  }

  /// Reads all complete entries and advances the end past them.
  ///
  /// @throws io.lumeo.block.StorageException.Damaged if an entry that may have been acknowledged is
  ///   unreadable
  List<MemorySegment> recover() throws IOException {
    file.requireSize((long) sectors * SECTOR);
    var entries = new ArrayList<MemorySegment>();
    for (var entry = readEntry(); entry != null; entry = readEntry()) {
      entries.add(entry);
      end += sectorsFor(entry.byteSize());
    }
    requireNoLaterEntry();
    return entries;
  }

  /// The entry at the end, or null if there is none or it is torn.
  private @Nullable MemorySegment readEntry() throws IOException {
    var page = ExtentStoreEncoding.onHeap(ExtentStoreEncoding.PAGE);
    var first = readSector(0, page);
    if (first == null) {
      return null;
    }
    var entry = ExtentStoreEncoding.onHeap(first.get(U32, HEADER_BYTES));
    long done = 0;
    for (long i = 0; i < sectorsFor(entry.byteSize()); i++) {
      var sector = i == 0 ? first : readSector(i, page);
      if (sector == null) {
        return null;
      }
      long length = Math.min(SECTOR - bodyStart(i), entry.byteSize() - done);
      MemorySegment.copy(sector, bodyStart(i), entry, done, length);
      done += length;
    }
    return entry;
  }

  /// Sector `i` of the entry at the end, or null if it was never written. To be called in order.
  private @Nullable MemorySegment readSector(long i, MemorySegment page) throws IOException {
    if (i % PAGE_SECTORS == 0) {
      file.read(offset(end + i), page);
    }
    var sector = page.asSlice(i % PAGE_SECTORS * SECTOR, SECTOR);
    if (ExtentStoreEncoding.isZero(sector)) {
      return null;
    }
    if (!ExtentStoreEncoding.hasValidChecksum(sector, index(end + i))) {
      throw file.damaged("checksum mismatch in sector %d".formatted(index(end + i)));
    }
    return sector.get(U32, GENERATION) == generation && sector.get(U64, ENTRY_POSITION) == end
        ? sector
        : null;
  }

  /// A later entry implies that the entry at the end was once complete.
  private void requireNoLaterEntry() throws IOException {
    var step = ExtentStoreEncoding.offHeap((long) STEP_SECTORS * SECTOR);
    for (int first = 0; first < sectors; first += STEP_SECTORS) {
      long count = Math.min(STEP_SECTORS, sectors - first);
      if (file.isHole(offset(first), count * SECTOR)) {
        continue;
      }
      file.read(offset(first), step.asSlice(0, count * SECTOR));
      for (long i = 0; i < count; i += PAGE_SECTORS) {
        var sector = step.asSlice(i * SECTOR, SECTOR);
        if (sector.get(U64, ENTRY_POSITION) > end
            && ExtentStoreEncoding.hasValidChecksum(sector, index(first + i))) {
          throw file.damaged(
              "the log entry at position %d is missing, but a later one exists".formatted(end));
        }
      }
    }
  }

  private static long bodyStart(long sectorOfEntry) {
    return sectorOfEntry == 0 ? HEADER_BYTES + Integer.BYTES : HEADER_BYTES;
  }

  private int index(long position) {
    return (int) (position % sectors);
  }

  private long offset(long position) {
    return (long) index(position) * SECTOR;
  }
}
