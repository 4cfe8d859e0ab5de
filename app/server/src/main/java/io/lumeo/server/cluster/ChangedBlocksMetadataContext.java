package io.lumeo.server.cluster;

import io.lumeo.block.ExtentState;
import io.lumeo.nbd.NbdMetadataContext;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;

/// The NBD metadata context `lumeo:since:OTHER`, which shows where a snapshot differs from another.
/// Flag 1 means possibly changed, as in QEMU's dirty bitmaps; flag 2 beside it means reads as
/// zeroes.
public record ChangedBlocksMetadataContext(ThinVolumeManager volumes, String snapshot, String since)
    implements NbdMetadataContext {
  public static final String NAMESPACE = "lumeo:since:";
  private static final int CHANGED = 1;
  private static final int ZERO = 2;

  @Override
  public void query(long offset, long lengthBytes, Visitor visitor) throws IOException {
    long end = offset + lengthBytes;
    var gaps = new GapFiller(visitor, offset);
    volumes.changes(
        snapshot,
        since,
        offset,
        (begin, length, state) ->
            gaps.fillTo(Math.min(begin, end), 0)
                && gaps.fillTo(
                    Math.min(begin + length, end),
                    state == ExtentState.HOLE ? CHANGED | ZERO : CHANGED)
                && begin + length < end);
    gaps.fillTo(end, 0);
  }

  /// Also reports the unchanged ranges between changes.
  private static final class GapFiller {
    private final Visitor visitor;
    private long reportedTo;
    private boolean wanted = true;

    GapFiller(Visitor visitor, long from) {
      this.visitor = visitor;
      this.reportedTo = from;
    }

    boolean fillTo(long position, int flags) throws IOException {
      if (wanted && position > reportedTo) {
        wanted = visitor.visit(position - reportedTo, flags);
        reportedTo = position;
      }
      return wanted;
    }
  }
}
