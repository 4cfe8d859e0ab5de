package io.lumeo.lvm.transfer;

import io.lumeo.common.text.UnitFormat;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Counts the data blocks that only one set of devices maps, from the `thin_dump` output of a pool.
/// Version 1.x lists shared mappings once in a `<def>`, to which devices refer; 0.9 repeats them.
final class ThinDumpSpaceCounter extends XmlTagChannel {
  /// Limits the table to 64 MiB. LVM's default chunk size gives a pool 2 Mi blocks at most.
  private static final int MAX_BLOCKS = 1 << 24;

  /// The owner of blocks that stay: several sets map them, or a device that is in no set.
  private static final int KEPT = -1;

  private final Map<Long, String> keysById;

  /// The owner number of each set, from 1.
  private final Map<String, Integer> numbers = new HashMap<>();

  private final Map<Long, List<Run>> definitions = new HashMap<>();
  private @Nullable List<Run> definition;

  /// The owner of each data block; 0 if it is not mapped.
  private int[] owners = new int[0];

  private int owner = KEPT;
  private long blockBytes;
  private boolean isComplete;
  private boolean isTooLarge;

  private record Run(int begin, int end) {}

  private ThinDumpSpaceCounter(Map<Long, String> keysById) {
    this.keysById = keysById;
    keysById.values().forEach(key -> numbers.putIfAbsent(key, numbers.size() + 1));
  }

  /// Returns the bytes of each set; nothing if the dump is truncated or the pool is too large.
  ///
  /// @param keysById the set of each thin device that is in one
  static Map<String, Long> count(String dump, Map<Long, String> keysById) {
    var counter = new ThinDumpSpaceCounter(keysById);
    dump.chars().forEach(next -> counter.accept((char) next));
    return counter.isComplete && !counter.isTooLarge ? counter.totals() : Map.of();
  }

  @Override
  void onTag(String tag) {
    if (tag.startsWith("<superblock ")) {
      blockBytes = attribute(tag, "data_block_size") * UnitFormat.SECTOR_BYTES;
    } else if (tag.startsWith("<def ")) {
      definition = new ArrayList<>();
      definitions.put(attribute(tag, "name"), definition);
    } else if (tag.startsWith("<device ")) {
      definition = null;
      owner = numbers.getOrDefault(keysById.get(attribute(tag, "dev_id")), KEPT);
    } else if (tag.startsWith("<ref ")) {
      Objects.requireNonNull(definitions.get(attribute(tag, "name")), tag).forEach(this::claim);
    } else if (tag.startsWith("<single_mapping ")) {
      add(attribute(tag, "data_block"), 1);
    } else if (tag.startsWith("<range_mapping ")) {
      add(attribute(tag, "data_begin"), attribute(tag, "length"));
    } else if (tag.equals("</superblock>")) {
      isComplete = true;
    }
  }

  private Map<String, Long> totals() {
    var bytes = new HashMap<String, Long>();
    var blocks = new long[numbers.size() + 1];
    Arrays.stream(owners).filter(number -> number > 0).forEach(number -> blocks[number]++);
    numbers.forEach((key, number) -> bytes.put(key, blocks[number] * blockBytes));
    return bytes;
  }

  private void add(long begin, long length) {
    isTooLarge |= begin + length > MAX_BLOCKS;
    if (isTooLarge) {
      return;
    }
    var run = new Run((int) begin, (int) (begin + length));
    if (definition == null) {
      claim(run);
    } else {
      definition.add(run);
    }
  }

  private void claim(Run run) {
    if (run.end() > owners.length) {
      owners = Arrays.copyOf(owners, Math.min(MAX_BLOCKS, 2 * run.end()));
    }
    for (int block = run.begin(); block < run.end(); block++) {
      owners[block] = owners[block] == 0 || owners[block] == owner ? owner : KEPT;
    }
  }
}
