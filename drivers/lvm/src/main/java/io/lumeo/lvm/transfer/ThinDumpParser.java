package io.lumeo.lvm.transfer;

import io.lumeo.common.text.UnitFormat;
import io.lumeo.storage.content.MappedRange;
import io.lumeo.storage.content.VolumeRange;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/// Finds the inherited mappings in the `thin_dump` output of one device: those whose time on the
/// pool's snapshot clock is before the device's creation time.
///
/// The kernel never writes through such a mapping. It allocates a new block and stamps the mapping
/// with the current time (`__snapshotted_since` in `dm-thin-metadata.c`), even if no other device
/// shares the old block any more. An inherited mapping therefore still has its original content.
///
/// Mappings outside the `<device>` element, and ranges beyond [ThinDeltaParser#MAX_EXTENTS], are
/// omitted; the caller then verifies more data.
final class ThinDumpParser extends XmlTagChannel {
  private final List<VolumeRange> inherited = new ArrayList<>();
  private final Consumer<MappedRange> visitor;
  private long blockBytes;
  private long creationTime;
  private long lastSnapshotTime;

  /// @param visitor receives every mapping, inherited or not
  ThinDumpParser(Consumer<MappedRange> visitor) {
    this.visitor = visitor;
  }

  @Override
  void onTag(String tag) {
    if (tag.startsWith("<superblock ")) {
      blockBytes = attribute(tag, "data_block_size") * UnitFormat.SECTOR_BYTES;
    } else if (tag.startsWith("<device ")) {
      creationTime = attribute(tag, "creation_time");
      lastSnapshotTime = attribute(tag, "snap_time");
    } else if (tag.startsWith("<single_mapping ")) {
      add(tag, attribute(tag, "origin_block"), attribute(tag, "data_block"), 1);
    } else if (tag.startsWith("<range_mapping ")) {
      add(
          tag,
          attribute(tag, "origin_begin"),
          attribute(tag, "data_begin"),
          attribute(tag, "length"));
    }
  }

  /// The inherited byte ranges, in ascending order.
  List<VolumeRange> inherited() {
    return inherited;
  }

  private void add(String tag, long firstBlock, long dataBlock, long blocks) {
    long begin = firstBlock * blockBytes;
    long end = begin + blocks * blockBytes;
    long time = attribute(tag, "time");
    // The kernel never writes through a mapping from before the device's last snapshot either. The
    // clock has advanced since, so a reuse of its block gets a later time.
    var generation = time < Math.max(creationTime, lastSnapshotTime) ? Long.valueOf(time) : null;
    visitor.accept(new MappedRange(begin, end - begin, dataBlock * blockBytes, generation));
    if (time >= creationTime) {
      return;
    }
    if (!inherited.isEmpty() && inherited.getLast().end() == begin) {
      begin = inherited.removeLast().offset();
    }
    if (inherited.size() < ThinDeltaParser.MAX_EXTENTS) {
      inherited.add(new VolumeRange(begin, end - begin));
    }
  }
}
