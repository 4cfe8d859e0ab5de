package io.lumeo.thin.repair;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.persistentdata.BTreeLoader;
import io.lumeo.thin.ThinDeviceDetails;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.metadata.BlockMapping;
import io.lumeo.thin.metadata.DataBlockSize;
import io.lumeo.thin.metadata.Superblock;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Builds pool metadata from an XML dump written by Lumeo or any `thin_dump`, with or without
/// `<def>` and `<ref>`. The needs-check flag and any metadata snapshot are not restored.
final class PoolMetadataRestorer {
  private static final long ANY = -1;

  private final XmlDumpScanner dump;
  private final int time;
  private final long transactionId;
  private final int dataBlockSectors;
  private final long dataBlocks;
  private final Map<String, List<BTreeLoader.Node>> definitions = new HashMap<>();
  private final Map<ThinDeviceId, ThinDeviceDetails> devices = new TreeMap<>();

  /// The lowest virtual block that may come next.
  private long nextBlock;

  /// Reads the first tag.
  ///
  /// @param dataBytes the size of the data device
  PoolMetadataRestorer(XmlDumpScanner dump, long dataBytes) throws IOException {
    this.dump = dump;
    dump.requireNext("superblock");
    if (dump.has("version")) {
      dump.number("version", Superblock.VERSION);
    }
    time = (int) dump.number("time", BlockMapping.MAX_TIME);
    transactionId = dump.number("transaction", ANY);
    dataBlockSectors = (int) dump.number("data_block_size", DataBlockSize.MAX_SECTORS);
    if (!DataBlockSize.isValidSectors(dataBlockSectors)) {
      throw dump.parseError("invalid data block size of %d sectors".formatted(dataBlockSectors));
    }
    long capacity = dataBytes / dataBlockBytes();
    long claimed = dump.number("nr_data_blocks", Long.MAX_VALUE);
    if (claimed > capacity) {
      throw dump.parseError(
          "the dump has %d data blocks, but the data device has only %d"
              .formatted(claimed, capacity));
    }
    dataBlocks = claimed == 0 ? capacity : claimed; // a metadata snapshot records no count
  }

  long dataBlockBytes() {
    return (long) dataBlockSectors * BlockDevice.SECTOR_BYTES;
  }

  /// Reads the rest of the dump, writes the metadata and returns its devices.
  Map<ThinDeviceId, ThinDeviceDetails> writeTo(BlockDevice target) throws IOException {
    var builder = new PoolMetadataBuilder(target, dataBlockSectors, dataBlocks);
    for (var tag = dump.next(); !tag.equals("/superblock"); tag = dump.next()) {
      switch (tag) {
        case "def" -> readDefinition(builder);
        case "device" -> readDevice(builder);
        default -> throw unexpectedTag(tag);
      }
    }
    dump.requireEnd();
    builder.finish(devices.values(), time, transactionId, 0);
    return devices;
  }

  private void readDefinition(PoolMetadataBuilder builder) throws IOException {
    var name = dump.text("name");
    if (definitions.containsKey(name)) {
      throw dump.parseError("duplicate <def> name");
    }
    definitions.put(name, readMappings(builder, "/def").finish());
  }

  private void readDevice(PoolMetadataBuilder builder) throws IOException {
    var id = ThinDeviceId.of(dump.number("dev_id", ThinDeviceId.MAX));
    var details =
        new ThinDeviceDetails(
            id,
            dump.number("mapped_blocks", Long.MAX_VALUE),
            dump.number("transaction", ANY),
            (int) dump.number("creation_time", time),
            (int) dump.number("snap_time", time));
    if (devices.put(id, details) != null) {
      throw dump.parseError("duplicate device %s".formatted(id));
    }
    long mapped = builder.addDevice(id, readMappings(builder, "/device"));
    if (mapped != details.mappedBlocks()) {
      throw dump.parseError(
          "device %s maps %d blocks, but its mapped_blocks is %d"
              .formatted(id, mapped, details.mappedBlocks()));
    }
  }

  private BTreeLoader.Level readMappings(PoolMetadataBuilder builder, String end)
      throws IOException {
    var leaves = builder.leaves();
    nextBlock = 0;
    for (var tag = dump.next(); !tag.equals(end); tag = dump.next()) {
      switch (tag) {
        case "single_mapping" -> readRun(builder, leaves, "origin_block", "data_block", 1);
        case "range_mapping" ->
            readRun(
                builder, leaves, "origin_begin", "data_begin", dump.number("length", dataBlocks));
        case "ref" -> readReference(leaves);
        default -> throw unexpectedTag(tag);
      }
      dump.requireNext("/" + tag);
    }
    return leaves;
  }

  private void readRun(
      PoolMetadataBuilder builder,
      BTreeLoader.Level leaves,
      String origin,
      String data,
      long length)
      throws IOException {
    long virtualBlock = dump.number(origin, Long.MAX_VALUE - length);
    long mapping =
        BlockMapping.pack(dump.number(data, dataBlocks - length), (int) dump.number("time", time));
    advance(virtualBlock, virtualBlock + length);
    builder.map(leaves, virtualBlock, mapping, length);
  }

  private void readReference(BTreeLoader.Level leaves) throws IOException {
    var shared = definitions.get(dump.text("name"));
    if (shared == null) {
      throw dump.parseError("<ref> to an undefined name");
    }
    for (var leaf : shared) {
      advance(leaf.firstKey(), leaf.lastKey() + 1);
      leaves.add(leaf);
    }
  }

  private void advance(long begin, long end) throws StorageException {
    if (begin < nextBlock) {
      throw dump.parseError(
          "virtual block %d is out of order: it follows %d".formatted(begin, nextBlock - 1));
    }
    nextBlock = end;
  }

  private StorageException unexpectedTag(String tag) {
    return dump.parseError("unexpected <%s>".formatted(tag));
  }
}
