package io.lumeo.lvm.transfer;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.UnitFormat;
import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.content.VolumeRange;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/// Streaming parser for `thin_delta` output, which can have millions of runs for a fragmented
/// volume. Versions 0.9 and 1.x share the format: runs of blocks that are the same, different, or
/// in one device only.
final class ThinDeltaParser extends XmlTagChannel {
  /// Maximum number of extents. Beyond it the closest are merged, so the gaps are transferred too:
  /// slower, but correct.
  static final int MAX_EXTENTS = 1 << 18;

  private static final Pattern BLOCK_SIZE =
      Pattern.compile("<superblock\\b[^>]*\\bdata_block_size=\"(\\d{1,9})\"");
  private static final Pattern RUN =
      Pattern.compile(
          "<(same|different|left_only|right_only)\\b(?=[^>]*\\bbegin=\"(\\d{1,15})\")(?=[^>]*\\blength=\"(\\d{1,15})\")");

  private final long commonBytes;

  private final List<VolumeRange> emptied = new ArrayList<>();
  private List<VolumeRange> written = new ArrayList<>();
  private long joinedGapBytes;
  private long blockBytes;
  private boolean complete;

  /// @param commonBytes the size of the second device. Shared blocks beyond it count as written, as
  ///   they were never visible there: a shrunk volume keeps its blocks and shows them again when it
  ///   grows. 0 for all blocks of the first
  ThinDeltaParser(long commonBytes) {
    this.commonBytes = commonBytes;
  }

  /// Parses a whole output for two devices of one size.
  static SnapshotDelta parse(String text) throws StorageException {
    var parser = new ThinDeltaParser(Long.MAX_VALUE);
    text.chars().forEach(next -> parser.accept((char) next));
    return parser.delta();
  }

  @Override
  void onTag(String tag) {
    var size = BLOCK_SIZE.matcher(tag);
    var run = RUN.matcher(tag);
    if (size.lookingAt()) {
      blockBytes = Long.parseLong(size.group(1)) * UnitFormat.SECTOR_BYTES;
    } else if (tag.equals("</superblock>")) {
      complete = blockBytes > 0;
    } else if (blockBytes > 0 && run.lookingAt()) {
      add(
          run.group(1),
          new VolumeRange(
              Long.parseLong(run.group(2)) * blockBytes,
              Long.parseLong(run.group(3)) * blockBytes));
    }
  }

  private void add(String kind, VolumeRange run) {
    switch (kind) {
      case "same" -> {
        if (run.end() > commonBytes) {
          long from = Math.max(run.offset(), commonBytes);
          addWritten(new VolumeRange(from, run.end() - from));
        }
      }
      case "right_only" -> emptied.add(run);
      default -> addWritten(run);
    }
  }

  private void addWritten(VolumeRange next) {
    join(written, next);
    while (written.size() > MAX_EXTENTS) {
      joinedGapBytes = Math.max(blockBytes, 2 * joinedGapBytes);
      var joined = new ArrayList<VolumeRange>();
      written.forEach(part -> join(joined, part));
      written = joined;
    }
  }

  private void join(List<VolumeRange> parts, VolumeRange next) {
    var last = parts.isEmpty() ? null : parts.getLast();
    if (last != null && next.offset() - last.end() <= joinedGapBytes) {
      parts.set(parts.size() - 1, new VolumeRange(last.offset(), next.end() - last.offset()));
    } else {
      parts.add(next);
    }
  }

  /// Returns the changes of the first device.
  ///
  /// @throws StorageException.CommandFailed if the output is unrecognized or incomplete
  SnapshotDelta delta() throws StorageException {
    if (!complete) {
      throw new StorageException.CommandFailed(
          "incomplete thin_delta output; check that thin-provisioning-tools is version 0.9"
              + " or newer");
    }
    return new SnapshotDelta(List.copyOf(written), List.copyOf(emptied));
  }
}
