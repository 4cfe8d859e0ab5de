package io.lumeo.cluster.store;

import static io.lumeo.cluster.store.ExtentStoreEncoding.U32;
import static io.lumeo.cluster.store.ExtentStoreEncoding.U64;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.ExtentGeometry;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;

/// The first sector of each store file, which identifies the store and the file's log position.
///
/// @param store a random id shared by the files of one store
/// @param logSectors the size of the log
/// @param generation the number of times the store was opened
/// @param position a log sector number that never wraps. In the log's label, the start of replay;
///   in the others, the end of the durable and applied log when the label was written
record ExtentStoreFileLabel(
    long store, ExtentGeometry geometry, int logSectors, int generation, long position) {
  /// "LumeoExt" in ASCII.
  private static final long MAGIC_VALUE = 0x7478456f656d754cL;

  /// Version 1 differs only in [the checksums of data][ChecksummedDevice].
  private static final int FORMAT_VERSION = 2;

  private static final StructLayout LAYOUT =
      MemoryLayout.structLayout(
          U32.withName("checksum"),
          U32.withName("version"),
          U64.withName("magic"),
          U64.withName("store"),
          U32.withName("block_bytes"),
          U32.withName("extent_blocks"),
          U32.withName("log_sectors"),
          U32.withName("generation"),
          U64.withName("position"));

  private static final long VERSION = ExtentStoreEncoding.offset(LAYOUT, "version");
  private static final long MAGIC = ExtentStoreEncoding.offset(LAYOUT, "magic");
  private static final long STORE = ExtentStoreEncoding.offset(LAYOUT, "store");
  private static final long BLOCK_BYTES = ExtentStoreEncoding.offset(LAYOUT, "block_bytes");
  private static final long EXTENT_BLOCKS = ExtentStoreEncoding.offset(LAYOUT, "extent_blocks");
  private static final long LOG_SECTORS = ExtentStoreEncoding.offset(LAYOUT, "log_sectors");
  private static final long GENERATION = ExtentStoreEncoding.offset(LAYOUT, "generation");
  private static final long POSITION = ExtentStoreEncoding.offset(LAYOUT, "position");

  ExtentStoreFileLabel withPosition(long newPosition) {
    return new ExtentStoreFileLabel(store, geometry, logSectors, generation, newPosition);
  }

  ExtentStoreFileLabel nextGeneration() {
    return new ExtentStoreFileLabel(store, geometry, logSectors, generation + 1, position);
  }

  MemorySegment encode(ExtentStoreFileType part) {
    var sector = ExtentStoreEncoding.onHeap(ExtentStoreEncoding.SECTOR);
    sector.set(U32, VERSION, FORMAT_VERSION);
    sector.set(U64, MAGIC, MAGIC_VALUE);
    sector.set(U64, STORE, store);
    sector.set(U32, BLOCK_BYTES, geometry.blockBytes());
    sector.set(U32, EXTENT_BLOCKS, geometry.extentBlocks());
    sector.set(U32, LOG_SECTORS, logSectors);
    sector.set(U32, GENERATION, generation);
    sector.set(U64, POSITION, position);
    ExtentStoreEncoding.setChecksum(sector, part.code);
    return sector;
  }

  static ExtentStoreFileLabel decode(MemorySegment sector, ExtentStoreFile file)
      throws StorageException {
    if (!ExtentStoreEncoding.hasValidChecksum(sector, file.part().code)
        || sector.get(U64, MAGIC) != MAGIC_VALUE) {
      throw file.damaged("checksum mismatch in its label");
    }
    if (Integer.compareUnsigned(sector.get(U32, VERSION), FORMAT_VERSION) > 0) {
      throw new StorageException.Unsupported(
          "%s has format version %d, but this release supports up to %d; run the release that wrote it"
              .formatted(file.name(), sector.get(U32, VERSION), FORMAT_VERSION));
    }
    return new ExtentStoreFileLabel(
        sector.get(U64, STORE),
        new ExtentGeometry(sector.get(U32, BLOCK_BYTES), sector.get(U32, EXTENT_BLOCKS)),
        sector.get(U32, LOG_SECTORS),
        sector.get(U32, GENERATION),
        sector.get(U64, POSITION));
  }
}
