package io.lumeo.cluster.store;

import static io.lumeo.cluster.store.ExtentStoreEncoding.PAGE;
import static io.lumeo.cluster.store.ExtentStoreEncoding.U32;

import io.lumeo.block.CombinedCrc;
import io.lumeo.block.PageChecksums;
import io.lumeo.block.StorageException;
import io.lumeo.thin.BlockInitializingDevice;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.BitSet;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.locks.StampedLock;
import java.util.zip.CRC32C;

/// The pool's data device, with a checksum per 4 KiB that is verified on every read. Checksums are
/// addressed by data block, so extents that share a block share its checksums. Thread-safe.
///
/// Checksums are computed only from caller-supplied or just-verified bytes. A block copy inherits
/// the checksums of its origin, and therefore any damage.
///
/// The pool never issues a read or write that crosses a data block boundary.
final class ChecksummedDevice extends JournaledDevice implements BlockInitializingDevice {
  /// Signals damaged data, which, unlike damaged metadata, can be repaired by overwriting it.
  static final class ChecksumMismatchException extends IOException {
    private static final long serialVersionUID = 1;

    ChecksumMismatchException(String message) {
      super(message);
    }

    StorageException.Damaged toStorageException() {
      return new StorageException.Damaged(String.valueOf(getMessage()), this);
    }
  }

  static final int DATA_BYTES_PER_CHECKSUM_BYTE = PAGE / Integer.BYTES;

  /// The allocation unit of the checksum file.
  private static final int ALLOCATION_BYTES = 64 << 10;

  private final int blockBytes;
  private final MemorySegment checksumsOfZeroes;

  /// Prevent a read from seeing new data with an old checksum.
  private final StampedLock[] stripes = new StampedLock[256];

  private final BitSet allocatedSteps = new BitSet();
  private final ArrayBlockingQueue<MemorySegment> idleBuffers = new ArrayBlockingQueue<>(8);

  ChecksummedDevice(ExtentStoreJournal journal, int blockBytes) throws StorageException.Damaged {
    super(journal, ExtentStoreFileType.DATA);
    this.blockBytes = blockBytes;
    this.checksumsOfZeroes = checksums(ExtentStoreEncoding.ZEROES.asSlice(0, blockBytes));
    Arrays.setAll(stripes, _ -> new StampedLock());
    journal
        .file(ExtentStoreFileType.CHECKSUMS)
        .requireSize(checksumBytes(journal.file(ExtentStoreFileType.DATA).sizeBytes()));
  }

  /// The size of the checksum file for `dataBytes` of data.
  static long checksumBytes(long dataBytes) {
    return Math.ceilDiv(dataBytes / DATA_BYTES_PER_CHECKSUM_BYTE, ALLOCATION_BYTES)
        * ALLOCATION_BYTES;
  }

  @Override
  public void read(long offset, MemorySegment target) throws IOException {
    read(offset, target, this::readPages);
  }

  @Override
  public void readUncached(long offset, MemorySegment target) throws IOException {
    read(offset, target, this::readPagesUncached);
  }

  private void read(long offset, MemorySegment target, PageChecksums.PageReader pages)
      throws IOException {
    var stripe = stripe(offset);
    long stamp = stripe.readLock();
    try {
      PageChecksums.read(offset, target, pages);
    } finally {
      stripe.unlockRead(stamp);
    }
  }

  @Override
  public boolean tryRead(long offset, MemorySegment target) throws IOException {
    var stripe = stripe(offset);
    long stamp = PageChecksums.isAligned(offset, target) ? stripe.tryReadLock() : 0;
    if (stamp == 0) {
      return false;
    }
    try {
      var stored = ExtentStoreEncoding.onHeap(target.byteSize() / DATA_BYTES_PER_CHECKSUM_BYTE);
      boolean cached =
          journal.tryRead(ExtentStoreFileType.DATA, offset, target)
              && journal.tryRead(
                  ExtentStoreFileType.CHECKSUMS, offset / DATA_BYTES_PER_CHECKSUM_BYTE, stored);
      if (cached) {
        verify(offset, target, stored);
      }
      return cached;
    } finally {
      stripe.unlockRead(stamp);
    }
  }

  private void readPages(long offset, MemorySegment target) throws IOException {
    journal.read(ExtentStoreFileType.DATA, offset, target);
    verify(offset, target);
  }

  private void readPagesUncached(long offset, MemorySegment target) throws IOException {
    journal.readDataUncached(offset, target);
    verify(offset, target);
  }

  private void verify(long offset, MemorySegment target) throws IOException {
    var stored = ExtentStoreEncoding.onHeap(target.byteSize() / DATA_BYTES_PER_CHECKSUM_BYTE);
    journal.read(ExtentStoreFileType.CHECKSUMS, offset / DATA_BYTES_PER_CHECKSUM_BYTE, stored);
    verify(offset, target, stored);
  }

  private void verify(long offset, MemorySegment target, MemorySegment stored)
      throws ChecksumMismatchException {
    var actual = PageChecksums.of(target, new CombinedCrc());
    for (int page = 0; page < actual.length; page++) {
      int expected = stored.getAtIndex(U32, page);
      long start = (long) page * PAGE;
      if (actual[page] != expected && checksumOfFormat1(target.asSlice(start, PAGE)) != expected) {
        target.fill((byte) 0);
        throw new ChecksumMismatchException(
            ("checksum mismatch in the 4 KiB at offset %d of %s; rewrite the block from"
                    + " another replica")
                .formatted(
                    ExtentStoreFileType.DATA.contentOffset + offset + start,
                    journal.file(ExtentStoreFileType.DATA).name()));
      }
    }
  }

  /// A page keeps this checksum until it is written again.
  private static int checksumOfFormat1(MemorySegment page) {
    return PageChecksums.of(page, new CRC32C())[0];
  }

  /// @throws ChecksumMismatchException if it covers a part of a damaged page; nothing is changed
  @Override
  public void write(long offset, MemorySegment source) throws IOException {
    long start = offset - offset % PAGE;
    var stripe = stripe(offset);
    long stamp = stripe.writeLock();
    try {
      var pages = PageChecksums.merge(offset, source, this::readPages);
      journal.writeData(start, pages);
      journal.write(
          ExtentStoreFileType.CHECKSUMS, start / DATA_BYTES_PER_CHECKSUM_BYTE, checksums(pages));
    } finally {
      stripe.unlockWrite(stamp);
    }
  }

  @Override
  public void provision(long block, long origin, long offset, MemorySegment source)
      throws IOException {
    allocateChecksums(block);
    if (source.byteSize() < blockBytes) {
      if (origin == ZEROES) {
        zero(block);
      } else {
        copy(block, origin);
      }
      write(block * blockBytes + offset, source);
    } else if (ExtentStoreEncoding.isZero(source)) {
      zero(block);
    } else {
      journal.fillBlock(block, source);
      journal.write(ExtentStoreFileType.CHECKSUMS, checksumOffset(block), checksums(source));
    }
  }

  /// Fills a free block with `content`, which has the size of a block.
  void fill(long block, MemorySegment content) throws IOException {
    provision(block, ZEROES, 0, content);
  }

  /// Fills adjacent free blocks that [can be filled in place][ExtentStoreJournal#canFillInPlace].
  void fillAdjacent(long firstBlock, MemorySegment content) throws IOException {
    for (long i = 0; i < content.byteSize() / blockBytes; i++) {
      allocateChecksums(firstBlock + i);
    }
    var checksums = checksums(content);
    journal.fillBlocks(firstBlock, content);
    journal.write(ExtentStoreFileType.CHECKSUMS, checksumOffset(firstBlock), checksums);
  }

  /// Fills a free block from a block whose pages are all in the open batch, without reading the
  /// data file.
  void fillFromBatch(long block, long origin) throws IOException {
    var content = takeBuffer();
    try {
      journal.readBuffered(origin, content);
      fill(block, content);
    } finally {
      returnBuffer(content);
    }
  }

  private void zero(long block) throws IOException {
    journal.zeroBlock(block);
    journal.write(ExtentStoreFileType.CHECKSUMS, checksumOffset(block), checksumsOfZeroes);
  }

  /// Needs no lock: shared blocks are never written.
  private void copy(long block, long origin) throws IOException {
    var content = takeBuffer();
    var stored = ExtentStoreEncoding.onHeap(blockBytes / DATA_BYTES_PER_CHECKSUM_BYTE);
    try {
      journal.readDataUncached(origin * blockBytes, content);
      journal.read(ExtentStoreFileType.CHECKSUMS, checksumOffset(origin), stored);
      journal.copyBlock(block, origin, content);
      journal.write(ExtentStoreFileType.CHECKSUMS, checksumOffset(block), stored);
    } finally {
      returnBuffer(content);
    }
  }

  private MemorySegment takeBuffer() {
    var idle = idleBuffers.poll();
    return idle == null ? ExtentStoreEncoding.offHeap(blockBytes) : idle;
  }

  private void returnBuffer(MemorySegment buffer) {
    var _ = idleBuffers.offer(buffer); // surplus buffers are garbage-collected
  }

  private synchronized void allocateChecksums(long block) throws IOException {
    long last = (checksumOffset(block + 1) - 1) / ALLOCATION_BYTES;
    for (long step = checksumOffset(block) / ALLOCATION_BYTES; step <= last; step++) {
      if (!allocatedSteps.get((int) step)) {
        journal
            .file(ExtentStoreFileType.CHECKSUMS)
            .allocate(step * ALLOCATION_BYTES, ALLOCATION_BYTES);
        allocatedSteps.set((int) step);
      }
    }
  }

  /// The pool has freed these blocks.
  @Override
  public void discard(long offset, long lengthBytes) {
    journal.freeBlocks(offset / blockBytes, (offset + lengthBytes) / blockBytes);
  }

  private static MemorySegment checksums(MemorySegment pages) {
    var entries = PageChecksums.of(pages, new CombinedCrc());
    var result = ExtentStoreEncoding.onHeap((long) entries.length * Integer.BYTES);
    MemorySegment.copy(entries, 0, result, U32, 0, entries.length);
    return result;
  }

  private long checksumOffset(long block) {
    return block * blockBytes / DATA_BYTES_PER_CHECKSUM_BYTE;
  }

  private StampedLock stripe(long offset) {
    return stripes[(int) (offset / blockBytes % stripes.length)];
  }
}
