package io.lumeo.thin.metadata;

import static java.lang.foreign.MemoryLayout.PathElement.groupElement;
import static java.lang.foreign.MemoryLayout.paddingLayout;
import static java.lang.foreign.MemoryLayout.sequenceLayout;
import static java.lang.foreign.MemoryLayout.structLayout;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import io.lumeo.block.StorageException;
import io.lumeo.persistentdata.MetadataBlockChecksum;
import io.lumeo.persistentdata.MetadataBlockKind;
import io.lumeo.persistentdata.SpaceMapRoot;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;

/// Block 0 of the metadata device: the root of everything, written last in each commit.
///
/// Only its first 364 bytes are used, less than one sector, so that writing it is atomic and is the
/// commit point. The layout below is the one of `struct thin_disk_superblock` in the kernel's
/// `dm-thin-metadata.c`.
///
/// @param flags bit 0 is [#NEEDS_CHECK]
/// @param snapshotTime the snapshot clock
/// @param transactionId the volume manager's compare-and-swap number, without a sign
/// @param heldRoot the block of the metadata snapshot; 0 is none
/// @param mappingRoot root of the tree from thin id to the root of its mapping tree
/// @param detailsRoot root of the device details tree
/// @param dataBlockSectors size of a data block in sectors
/// @param metadataBlocks size of the metadata device when it was formatted; never updated
/// @param checksumStamp ties the pool's checksum file to this commit; 0 is none. It is in the
///   unused end of the data space map's root, which the kernel and its tools overwrite with every
///   commit
@RecordBuilder
public record Superblock(
    int flags,
    int snapshotTime,
    long transactionId,
    long heldRoot,
    SpaceMapRoot dataMap,
    SpaceMapRoot metadataMap,
    long mappingRoot,
    long detailsRoot,
    int dataBlockSectors,
    long metadataBlocks,
    long checksumStamp)
    implements SuperblockRecordBuilder.With {

  public static final int NEEDS_CHECK = 1;
  static final long MAGIC = 27022010;
  public static final int VERSION = 2;
  static final int METADATA_BLOCK_SECTORS = 8;
  public static final int BLOCK_BYTES = 4096;

  private static final ValueLayout.OfInt U32 =
      ValueLayout.JAVA_INT_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);
  private static final ValueLayout.OfLong U64 =
      ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);

  private static final MemoryLayout LAYOUT =
      structLayout(
          U32.withName("csum"),
          U32.withName("flags"),
          U64.withName("blocknr"),
          sequenceLayout(16, JAVA_BYTE).withName("uuid"),
          U64.withName("magic"),
          U32.withName("version"),
          U32.withName("time"),
          U64.withName("trans_id"),
          U64.withName("held_root"),
          sequenceLayout(SpaceMapRoot.BYTES, JAVA_BYTE).withName("data_space_map_root"),
          sequenceLayout(SpaceMapRoot.BYTES, JAVA_BYTE).withName("metadata_space_map_root"),
          U64.withName("data_mapping_root"),
          U64.withName("device_details_root"),
          U32.withName("data_block_size"),
          U32.withName("metadata_block_size"),
          U64.withName("metadata_nr_blocks"),
          U32.withName("compat_flags"),
          U32.withName("compat_ro_flags"),
          U32.withName("incompat_flags"),
          paddingLayout(BLOCK_BYTES - 364));

  private static final long FLAGS = offset("flags");
  private static final long MAGIC_OFFSET = offset("magic");
  private static final long VERSION_OFFSET = offset("version");
  private static final long TIME = offset("time");
  private static final long TRANSACTION_ID = offset("trans_id");
  private static final long HELD_ROOT = offset("held_root");
  private static final long DATA_MAP = offset("data_space_map_root");
  private static final long CHECKSUM_STAMP = DATA_MAP + SpaceMapRoot.BYTES - Long.BYTES;
  private static final long METADATA_MAP = offset("metadata_space_map_root");
  private static final long MAPPING_ROOT = offset("data_mapping_root");
  private static final long DETAILS_ROOT = offset("device_details_root");
  private static final long DATA_BLOCK_SIZE = offset("data_block_size");
  private static final long METADATA_BLOCK_SIZE = offset("metadata_block_size");
  private static final long METADATA_BLOCKS = offset("metadata_nr_blocks");
  private static final long COMPAT_RO_FLAGS = offset("compat_ro_flags");
  private static final long INCOMPAT_FLAGS = offset("incompat_flags");

  private static long offset(String field) {
    return LAYOUT.byteOffset(groupElement(field));
  }

  public boolean needsCheck() {
    return (flags & NEEDS_CHECK) != 0;
  }

  /// Writes the fields into the zeroed `block`. The caller sets the checksum.
  public void write(MemorySegment block) {
    block.set(U32, FLAGS, flags);
    block.set(U64, MAGIC_OFFSET, MAGIC);
    block.set(U32, VERSION_OFFSET, VERSION);
    block.set(U32, TIME, snapshotTime);
    block.set(U64, TRANSACTION_ID, transactionId);
    block.set(U64, HELD_ROOT, heldRoot);
    dataMap.write(block, DATA_MAP);
    block.set(U64, CHECKSUM_STAMP, checksumStamp);
    metadataMap.write(block, METADATA_MAP);
    block.set(U64, MAPPING_ROOT, mappingRoot);
    block.set(U64, DETAILS_ROOT, detailsRoot);
    block.set(U32, DATA_BLOCK_SIZE, dataBlockSectors);
    block.set(U32, METADATA_BLOCK_SIZE, METADATA_BLOCK_SECTORS);
    block.set(U64, METADATA_BLOCKS, metadataBlocks);
  }

  /// Returns the copy stored for a metadata snapshot: no held root and no space maps.
  Superblock asMetadataSnapshot() {
    var none = new SpaceMapRoot(0, 0, 0, 0);
    return with().heldRoot(0).dataMap(none).metadataMap(none).checksumStamp(0).build();
  }

  /// Parses and validates the superblock in `block`, which was read from `blockNumber`. The kernel
  /// and the check tools ignore the version, so it must be checked here.
  ///
  /// @param writable whether the pool will be written; unknown read-only-compatible features and an
  ///   out-of-range snapshot clock are then rejected
  /// @throws StorageException.Damaged if the block is not a valid superblock
  /// @throws StorageException.Unsupported if its version or features are unknown
  public static Superblock read(MemorySegment block, long blockNumber, boolean writable)
      throws StorageException {
    if (isZeroed(block)) {
      throw new StorageException.Damaged(
          "the metadata device is not formatted: its superblock is all zeroes",
          RemedyAction.REPAIR_POOL.of().withInstruction("if it held a pool, run '{command}'"),
          RemedyAction.CREATE_POOL
              .of()
              .withInstruction("only if it never held a pool, run '{command}'"));
    }
    if (block.get(U64, MAGIC_OFFSET) != MAGIC) {
      throw new StorageException.Damaged(
          "this is not thin-pool metadata: the superblock's magic is %d, not %d"
              .formatted(block.get(U64, MAGIC_OFFSET), MAGIC),
          Remedy.manual("specify the pool's metadata file or device"));
    }
    MetadataBlockChecksum.verify(block, blockNumber, MetadataBlockKind.SUPERBLOCK);
    int version = block.get(U32, VERSION_OFFSET);
    if (version != VERSION) {
      throw new StorageException.Unsupported(
          "the pool's metadata has version %d and only version %d is supported; convert it with the tool that wrote it"
              .formatted(version, VERSION));
    }
    int incompatible = block.get(U32, INCOMPAT_FLAGS);
    if (incompatible != 0) {
      throw new StorageException.Unsupported(
          ("the pool uses unsupported features (incompat flags 0x%x); open it with the"
                  + " software that created it")
              .formatted(incompatible));
    }
    int readOnlyCompatible = block.get(U32, COMPAT_RO_FLAGS);
    if (readOnlyCompatible != 0 && writable) {
      throw new StorageException.Unsupported(
          ("the pool uses unsupported features (compat_ro flags 0x%x) and can only be"
                  + " opened read-only")
              .formatted(readOnlyCompatible));
    }
    int snapshotTime = block.get(U32, TIME);
    if (writable && Integer.compareUnsigned(snapshotTime, BlockMapping.MAX_TIME) > 0) {
      throw new StorageException.Damaged(
          ("the pool's snapshot clock is %s, above the maximum of %d, so writes would"
                  + " corrupt its mappings")
              .formatted(Integer.toUnsignedString(snapshotTime), BlockMapping.MAX_TIME),
          Remedy.manual("open the pool read-only and copy its volumes"));
    }
    int dataBlockSectors = block.get(U32, DATA_BLOCK_SIZE);
    if (!DataBlockSize.isValidSectors(dataBlockSectors)) {
      throw new StorageException.Damaged(
          ("invalid data block size of %d sectors in the superblock: expected a multiple of"
                  + " 128 from 128 to 2097152")
              .formatted(dataBlockSectors),
          RemedyAction.CHECK_POOL.of().withInstruction("run '{command}'"));
    }
    if (block.get(U32, METADATA_BLOCK_SIZE) != METADATA_BLOCK_SECTORS) {
      throw new StorageException.Damaged(
          "invalid metadata block size of %d sectors in the superblock: expected 8"
              .formatted(block.get(U32, METADATA_BLOCK_SIZE)),
          RemedyAction.CHECK_POOL.of().withInstruction("run '{command}'"));
    }
    return new Superblock(
        block.get(U32, FLAGS),
        snapshotTime,
        block.get(U64, TRANSACTION_ID),
        block.get(U64, HELD_ROOT),
        SpaceMapRoot.read(block, DATA_MAP),
        SpaceMapRoot.read(block, METADATA_MAP),
        block.get(U64, MAPPING_ROOT),
        block.get(U64, DETAILS_ROOT),
        dataBlockSectors,
        block.get(U64, METADATA_BLOCKS),
        block.get(U64, CHECKSUM_STAMP));
  }

  /// Reads the mapping root field without validation. It may be intact in a damaged superblock.
  public static long uncheckedMappingRoot(MemorySegment block) {
    return block.get(U64, MAPPING_ROOT);
  }

  static boolean isZeroed(MemorySegment block) {
    for (long i = 0; i < BLOCK_BYTES; i += 8) {
      if (block.get(U64, i) != 0) {
        return false;
      }
    }
    return true;
  }
}
