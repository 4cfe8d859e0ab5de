package io.lumeo.thin.checksum;

import static io.lumeo.block.BlockDevice.SECTOR_BYTES;
import static java.lang.foreign.MemoryLayout.PathElement.groupElement;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.PageChecksums;
import io.lumeo.block.StorageException;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.block.aio.IoResult;
import java.io.IOException;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// The format of a pool's checksum file, and its header. Thread-safe.
///
/// ```
/// sector 0          the header
/// sectors 8 to 127  the write-intent bitmap
/// sectors 128 on    the checksums, 127 in each
/// ```
///
/// Each sector ends with a CRC32C of its content, its position and the file's ID. A sector that is
/// damaged, misplaced or left from an earlier file therefore never accuses good data.
///
/// The file is valid only beside a superblock that has its *stamp*. Every other program that
/// commits erases the stamp, and each shutdown after a write replaces it.
public final class ChecksumFile {
  /// The 32-bit entries in a sector, without its own checksum.
  static final int ENTRIES = SECTOR_BYTES / Integer.BYTES - 1;

  static final int FIRST_BITMAP_SECTOR = 8;
  static final int FIRST_TABLE_SECTOR = 128;

  /// Covers about 32 MiB of data, and takes even a slow disk no longer than one page.
  static final long CHUNK_BYTES = 32 << 10;

  private static final ValueLayout.OfInt U32 =
      ValueLayout.JAVA_INT_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);
  private static final ValueLayout.OfLong U64 =
      ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);

  /// `LUMEOCS2`, where the digit is the version.
  private static final long MAGIC = 0x3253_434f_454d_554cL;

  private static final MemoryLayout HEADER =
      MemoryLayout.structLayout(
          U64.withName("magic"),
          U64.withName("id"),
          U64.withName("region_bytes"),
          U64.withName("stamp"),
          U64.withName("next_stamp"),
          U64.withName("state"),
          U64.withName("built_bytes"));

  /// By their stored numbers.
  private static final List<ChecksumCoverage.State> STATES =
      List.of(
          ChecksumCoverage.State.BUILDING,
          ChecksumCoverage.State.UNCONFIRMED,
          ChecksumCoverage.State.COMPLETE);

  private static final MemorySegment EMPTY_SECTOR = newSector();

  private final BlockDevice device;
  private final long id;
  private final long regionBytes;

  /// Guarded by itself.
  private final BitSet prefetchedChunks = new BitSet();

  /// Replaced under this object's lock, after it is durable.
  private volatile Header header;

  /// @param nextStamp equal to `stamp` unless the file is in use
  private record Header(long stamp, long nextStamp, ChecksumCoverage coverage) {}

  /// What a read has found in a sector.
  enum SectorState {
    VALID,
    /// It was never written.
    EMPTY,
    DAMAGED
  }

  private ChecksumFile(BlockDevice device, long id, long regionBytes, Header header) {
    this.device = device;
    this.id = id;
    this.regionBytes = regionBytes;
    this.header = header;
  }

  /// Opens the file; empty if it is damaged, or does not belong to a superblock with this stamp.
  public static Optional<ChecksumFile> open(BlockDevice device, long stamp) throws IOException {
    if (device.sizeBytes() < FIRST_TABLE_SECTOR * SECTOR_BYTES) {
      return Optional.empty();
    }
    var sector = newSector();
    device.read(0, sector);
    long id = field(sector, "id");
    long nextStamp = field(sector, "next_stamp");
    if (field(sector, "magic") != MAGIC
        || !isSealed(sector, id, 0)
        || (stamp != field(sector, "stamp") && stamp != nextStamp)) {
      return Optional.empty();
    }
    var state = STATES.get((int) field(sector, "state"));
    var coverage = new ChecksumCoverage(state, field(sector, "built_bytes"));
    return Optional.of(
        new ChecksumFile(
            device, id, field(sector, "region_bytes"), new Header(stamp, nextStamp, coverage)));
  }

  /// Writes a file without checksums. It is valid once the pool has committed its [#stamp].
  ///
  /// @param regionBytes the data that one bit of the write-intent bitmap stands for
  public static ChecksumFile format(BlockDevice device, long regionBytes, ChecksumCoverage coverage)
      throws IOException {
    long stamp = randomId();
    var file =
        new ChecksumFile(device, randomId(), regionBytes, new Header(stamp, stamp, coverage));
    var start = MemorySegment.ofArray(new byte[FIRST_TABLE_SECTOR * SECTOR_BYTES]);
    for (int number = FIRST_BITMAP_SECTOR; number < FIRST_TABLE_SECTOR; number++) {
      start.asSlice((long) number * SECTOR_BYTES).copyFrom(file.encode(number, new int[ENTRIES]));
    }
    start.copyFrom(file.encode(file.header));
    if (device.sizeBytes() > start.byteSize()) {
      // The old checksums would count as damaged ones.
      device.writeZeroes(
          start.byteSize(), device.sizeBytes() - start.byteSize(), WriteZeroesMode.MAY_PUNCH);
    } else {
      device.extend(start.byteSize());
    }
    device.write(0, start);
    device.flush();
    return file;
  }

  /// Returns the stamp that the pool's superblock must have.
  public long stamp() {
    return header.stamp();
  }

  /// Chooses the stamp for the last commit before a shutdown, which [#endUse] then confirms. No
  /// earlier copy of the file has it.
  public synchronized long nextStamp() throws IOException {
    store(new Header(header.stamp(), randomId(), header.coverage()));
    return header.nextStamp();
  }

  /// Returns whether the checksums have changed since the last clean shutdown.
  public boolean isInUse() {
    var current = header;
    return current.stamp() != current.nextStamp();
  }

  /// Records that the pool has committed the [#nextStamp].
  public synchronized void endUse() throws IOException {
    store(new Header(header.nextStamp(), header.nextStamp(), header.coverage()));
  }

  public ChecksumCoverage coverage() {
    return header.coverage();
  }

  /// Stores the coverage. The checksums that it promises must be durable.
  synchronized void setCoverage(ChecksumCoverage coverage) throws IOException {
    if (!coverage.equals(header.coverage())) {
      store(new Header(header.stamp(), header.nextStamp(), coverage));
    }
  }

  /// Records that the checksums are about to change.
  synchronized void beginUse() throws IOException {
    if (!isInUse()) {
      store(new Header(header.stamp(), randomId(), header.coverage()));
    }
  }

  long regionBytes() {
    return regionBytes;
  }

  /// Reads a sector's entries, or zeroes unless it is valid. A read error counts as damage.
  SectorState read(long number, int[] entries) throws StorageException {
    var sector = newSector();
    try {
      if (exists(number)) {
        prefetchOnce(number);
        device.read(number * SECTOR_BYTES, sector);
      }
    } catch (StorageException unusable) {
      throw unusable;
    } catch (IOException _) {
      Arrays.fill(entries, 0);
      return SectorState.DAMAGED; // the pool's error log has the cause
    }
    return decode(number, sector, entries);
  }

  /// Like [#read], but returns null instead of waiting for the disk, and after an error.
  @Nullable SectorState tryRead(long number, int[] entries) {
    var sector = newSector();
    if (exists(number)) {
      prefetchOnce(number);
      if (!IoResult.of(() -> device.tryRead(number * SECTOR_BYTES, sector)).isDone()) {
        return null;
      }
    }
    return decode(number, sector, entries);
  }

  void write(long number, int[] entries) throws IOException {
    device.write(number * SECTOR_BYTES, encode(number, entries));
  }

  /// Writes a sector together with the rest of its page, whose checksums are lost. A write to a
  /// part of an unreadable page would fail.
  void replacePage(long number, int[] entries) throws IOException {
    var page = MemorySegment.ofArray(new byte[PageChecksums.PAGE_BYTES]);
    page.asSlice(number * SECTOR_BYTES % PageChecksums.PAGE_BYTES)
        .copyFrom(encode(number, entries));
    device.write(PageChecksums.pageStart(number * SECTOR_BYTES), page);
  }

  void writeThrough(long number, int[] entries) throws IOException {
    device.writeThrough(number * SECTOR_BYTES, encode(number, entries));
  }

  /// Grows the file to at least so many sectors, without allocating them.
  synchronized void extend(long sectors) throws IOException {
    if (device.sizeBytes() < sectors * SECTOR_BYTES) {
      device.extend(PageChecksums.pageEnd(sectors * SECTOR_BYTES));
    }
  }

  void flush() throws IOException {
    device.flush();
  }

  private boolean exists(long number) {
    return (number + 1) * SECTOR_BYTES <= device.sizeBytes();
  }

  /// Makes the first read of a chunk load all of it, with one request. If the kernel drops those
  /// pages again, it lacks the memory for more than the ones in use.
  private void prefetchOnce(long number) {
    int chunk = Math.toIntExact(number * SECTOR_BYTES / CHUNK_BYTES);
    synchronized (prefetchedChunks) {
      if (prefetchedChunks.get(chunk)) {
        return;
      }
      prefetchedChunks.set(chunk);
    }
    device.prefetch(chunk * CHUNK_BYTES, CHUNK_BYTES);
  }

  private SectorState decode(long number, MemorySegment sector, int[] entries) {
    if (!isSealed(sector, id, number)) {
      Arrays.fill(entries, 0);
      return sector.mismatch(EMPTY_SECTOR) < 0 ? SectorState.EMPTY : SectorState.DAMAGED;
    }
    MemorySegment.copy(sector, U32, 0, entries, 0, ENTRIES);
    return SectorState.VALID;
  }

  private void store(Header next) throws IOException {
    device.writeThrough(0, encode(next));
    header = next;
  }

  private MemorySegment encode(Header fields) {
    var sector = newSector();
    sector.set(U64, offset("magic"), MAGIC);
    sector.set(U64, offset("id"), id);
    sector.set(U64, offset("region_bytes"), regionBytes);
    sector.set(U64, offset("stamp"), fields.stamp());
    sector.set(U64, offset("next_stamp"), fields.nextStamp());
    sector.set(U64, offset("state"), STATES.indexOf(fields.coverage().state()));
    sector.set(U64, offset("built_bytes"), fields.coverage().builtBytes());
    return seal(sector, 0);
  }

  private MemorySegment encode(long number, int[] entries) {
    var sector = newSector();
    MemorySegment.copy(entries, 0, sector, U32, 0, ENTRIES);
    return seal(sector, number);
  }

  private MemorySegment seal(MemorySegment sector, long number) {
    sector.setAtIndex(U32, ENTRIES, checksum(sector, id, number));
    return sector;
  }

  private static boolean isSealed(MemorySegment sector, long id, long number) {
    return sector.getAtIndex(U32, ENTRIES) == checksum(sector, id, number);
  }

  private static int checksum(MemorySegment sector, long id, long number) {
    var crc = new CRC32C();
    crc.update(
        ByteBuffer.allocate(2 * Long.BYTES)
            .order(ByteOrder.LITTLE_ENDIAN)
            .putLong(id)
            .putLong(number)
            .flip());
    crc.update(sector.asByteBuffer().limit(ENTRIES * Integer.BYTES));
    return (int) crc.getValue();
  }

  private static long field(MemorySegment sector, String name) {
    return sector.get(U64, offset(name));
  }

  private static long offset(String field) {
    return HEADER.byteOffset(groupElement(field));
  }

  private static MemorySegment newSector() {
    return MemorySegment.ofArray(new byte[SECTOR_BYTES]);
  }

  /// Never 0, which stands for no stamp.
  private static long randomId() {
    return UUID.randomUUID().getLeastSignificantBits();
  }
}
