package io.lumeo.thin;

import io.lumeo.testing.XmlElement;
import io.lumeo.thin.metadata.BlockMapping;
import io.lumeo.thin.repair.OfflineMetadataTools;
import io.lumeo.thin.volume.PoolFiles;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.TreeMap;

/// A parsed `thin_dump` XML document. Shared parts (`<def>`, `<ref>`) and ranges are expanded, so
/// two dumps of the same content are equal.
public record ThinDump(
    long time,
    long transactionId,
    long dataBlockSectors,
    long dataBlocks,
    SortedMap<Integer, Device> devices) {

  /// One device; its mappings are packed as [BlockMapping] does.
  public record Device(
      long mappedBlocks,
      long transactionId,
      long creationTime,
      long snapshotTime,
      NavigableMap<Long, Long> mappings) {}

  /// Our own dump of the metadata in a file.
  public static String dumpWithLumeo(Path metadata) throws IOException {
    var xml = new ByteArrayOutputStream();
    OfflineMetadataTools.dump(PoolFiles.ofMetadata(metadata), xml, PoolProgressMonitor.NONE);
    return xml.toString(StandardCharsets.US_ASCII);
  }

  public static ThinDump parse(String xml) {
    var elements = XmlElement.read(xml);
    var superblock = elements.getFirst();
    var definitions = new HashMap<String, NavigableMap<Long, Long>>();
    var devices = new TreeMap<Integer, Device>();
    NavigableMap<Long, Long> mappings = new TreeMap<>();
    for (var element : elements.subList(1, elements.size())) {
      switch (element.name()) {
        case "def" -> {
          mappings = new TreeMap<>();
          definitions.put(element.attribute("name"), mappings);
        }
        case "device" -> {
          mappings = new TreeMap<>();
          devices.put((int) element.number("dev_id"), device(element, mappings));
        }
        case "ref" -> mappings.putAll(definitions.get(element.attribute("name")));
        case "single_mapping" -> map(mappings, element, "origin_block", "data_block", 1);
        case "range_mapping" ->
            map(mappings, element, "origin_begin", "data_begin", element.number("length"));
        default -> throw new AssertionError(element + " is unknown");
      }
    }
    return new ThinDump(
        superblock.number("time"),
        Long.parseUnsignedLong(superblock.attribute("transaction")),
        superblock.number("data_block_size"),
        superblock.number("nr_data_blocks"),
        devices);
  }

  private static Device device(XmlElement element, NavigableMap<Long, Long> mappings) {
    return new Device(
        element.number("mapped_blocks"),
        Long.parseUnsignedLong(element.attribute("transaction")),
        element.number("creation_time"),
        element.number("snap_time"),
        mappings);
  }

  private static void map(
      NavigableMap<Long, Long> mappings,
      XmlElement element,
      String virtualBlock,
      String dataBlock,
      long length) {
    int time = (int) element.number("time");
    long firstVirtual = element.number(virtualBlock);
    long firstData = element.number(dataBlock);
    for (long i = 0; i < length; i++) {
      if (mappings.put(firstVirtual + i, BlockMapping.pack(firstData + i, time)) != null) {
        throw new AssertionError(element + " maps a virtual block again");
      }
    }
  }
}
