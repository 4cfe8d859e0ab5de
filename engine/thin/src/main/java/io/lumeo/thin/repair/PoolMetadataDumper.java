package io.lumeo.thin.repair;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.problem.RemedyAction;
import io.lumeo.thin.PoolProgressMonitor;
import io.lumeo.thin.ThinDeviceDetails;
import io.lumeo.thin.ThinPool;
import io.lumeo.thin.metadata.BlockMapping;
import io.lumeo.thin.metadata.PoolMetadata;
import io.lumeo.thin.metadata.Superblock;
import io.lumeo.thin.repair.MappingTreeNode.NodeBounds;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Writes a pool's metadata in the XML format of `thin_dump`. It lists every device's mappings in
/// full, so any version of `thin_restore` accepts the output. It does not read the space maps.
final class PoolMetadataDumper {
  // There may be millions of these lines, so they are assembled as bytes.
  private static final byte[] SINGLE = ascii("    <single_mapping origin_block=\"");
  private static final byte[] DATA_BLOCK = ascii("\" data_block=\"");
  private static final byte[] RANGE = ascii("    <range_mapping origin_begin=\"");
  private static final byte[] DATA_BEGIN = ascii("\" data_begin=\"");
  private static final byte[] LENGTH = ascii("\" length=\"");
  private static final byte[] TIME = ascii("\" time=\"");
  private static final byte[] END = ascii("\"/>\n");

  private static final int BUFFER_BYTES = 64 << 10;
  private static final int MAX_DIGITS = 20;

  private final BlockDevice device;
  private final MappingTreeReader reader;
  private final OutputStream out;
  private final PoolProgressMonitor progress;
  private final byte[] buffer = new byte[BUFFER_BYTES];
  private int buffered;
  private long mappings;
  private long written;

  /// The run that the next leaf may continue.
  private long origin;

  private long mapping;
  private long length;

  PoolMetadataDumper(BlockDevice device, OutputStream out, PoolProgressMonitor progress) {
    this.device = device;
    this.reader = new MappingTreeReader(device, PoolMetadata.usableBlocks(device));
    this.out = out;
    this.progress = progress;
  }

  void run() throws IOException {
    var superblock = PoolMetadata.readSuperblock(device, false);
    write(superblock, superblock.mappingRoot(), superblock.detailsRoot());
  }

  /// Writes the devices and mappings of two roots. It omits the pool's and the devices' attributes,
  /// which may change although no mapping does.
  void runMappingsOnly(long mappingRoot, long detailsRoot) throws IOException {
    write(null, mappingRoot, detailsRoot);
  }

  private void write(@Nullable Superblock superblock, long mappingRoot, long detailsRoot)
      throws IOException {
    var trees = new ThinDeviceListSalvager(device, PoolMetadata.usableBlocks(device));
    var devices = trees.details(detailsRoot).requireComplete();
    var roots = trees.roots(mappingRoot).requireComplete();
    if (!roots.keySet().equals(devices.keySet())) {
      throw new StorageException.Damaged(
          "the details tree and the mapping tree list different thin devices",
          RemedyAction.CHECK_POOL.of().withInstruction("run '{command}'"));
    }
    for (var details : devices.values()) {
      mappings += details.mappedBlocks();
    }
    if (superblock != null) {
      begin(superblock);
    }
    for (var details : devices.values()) {
      if (superblock != null) {
        begin(details);
      } else {
        attribute("dev_id", details.id().value());
      }
      dump(Objects.requireNonNull(roots.get(details.id())), NodeBounds.ROOT, null);
      endRun();
      put(ascii("  </device>\n"));
    }
    put(ascii("</superblock>\n"));
    out.write(buffer, 0, buffered);
    out.flush();
    progress.update(mappings, mappings);
  }

  private void begin(Superblock superblock) throws IOException {
    put(ascii("<superblock uuid=\"\""));
    attribute("time", Integer.toUnsignedLong(superblock.snapshotTime()));
    attribute("transaction", superblock.transactionId());
    if (superblock.needsCheck()) {
      attribute("flags", Superblock.NEEDS_CHECK);
    }
    attribute("version", Superblock.VERSION);
    attribute("data_block_size", superblock.dataBlockSectors());
    attribute("nr_data_blocks", superblock.dataMap().blockCount());
    if (superblock.heldRoot() != 0) {
      attribute("metadata_snap", superblock.heldRoot());
    }
    put(ascii(">\n"));
  }

  private void begin(ThinDeviceDetails details) throws IOException {
    put(ascii("  <device"));
    attribute("dev_id", details.id().value());
    attribute("mapped_blocks", details.mappedBlocks());
    attribute("transaction", details.transactionId());
    attribute("creation_time", Integer.toUnsignedLong(details.creationTime()));
    attribute("snap_time", Integer.toUnsignedLong(details.snapshotTime()));
    put(ascii(">\n"));
  }

  private void attribute(String name, long value) throws IOException {
    put(ascii(" " + name + "=\"" + Long.toUnsignedString(value) + "\""));
  }

  private void dump(long block, NodeBounds bounds, @Nullable MappingTreeNode readAhead)
      throws IOException {
    ThinPool.reportProgress(progress, written, Math.max(written, mappings), "dumping the metadata");
    var node = reader.read(block, bounds, readAhead);
    if (node.isLeaf) {
      addRuns(node);
      return;
    }
    var children = reader.children(node, _ -> true);
    for (int i = 0; i < children.length; i++) {
      dump(node.values[i], bounds.child(node, i), children[i]);
    }
  }

  private void addRuns(MappingTreeNode leaf) throws IOException {
    for (int i = 0; i < leaf.keys.length; i++) {
      if (leaf.keys[i] != origin + length
          || leaf.values[i] != mapping + length * MappingTreeNode.STEP) {
        endRun();
        origin = leaf.keys[i];
        mapping = leaf.values[i];
      }
      length += leaf.lengths[i];
    }
    written += leaf.entryCount;
  }

  private void endRun() throws IOException {
    if (length == 0) {
      return;
    }
    put(length == 1 ? SINGLE : RANGE, origin);
    put(length == 1 ? DATA_BLOCK : DATA_BEGIN, BlockMapping.dataBlock(mapping));
    if (length > 1) {
      put(LENGTH, length);
    }
    put(TIME, BlockMapping.time(mapping));
    put(END);
    length = 0;
  }

  private void put(byte[] text, long number) throws IOException {
    put(text);
    if (number > Integer.MAX_VALUE) {
      put(ascii(Long.toString(number)));
      return;
    }
    buffered++;
    for (long power = 10; power <= number; power *= 10) {
      buffered++;
    }
    int at = buffered;
    long rest = number;
    do {
      buffer[--at] = (byte) ('0' + rest % 10);
      rest /= 10;
    } while (rest > 0);
  }

  /// Appends text, leaving enough buffer space for a number.
  private void put(byte[] text) throws IOException {
    if (buffered + text.length + MAX_DIGITS > buffer.length) {
      out.write(buffer, 0, buffered);
      buffered = 0;
    }
    System.arraycopy(text, 0, buffer, buffered, text.length);
    buffered += text.length;
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }
}
