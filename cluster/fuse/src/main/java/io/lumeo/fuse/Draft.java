package io.lumeo.fuse;

import io.lumeo.block.linux.Errno;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.Precondition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The uncommitted next version of a file, written sequentially and stored by one put. Other
/// clients cannot see it before [#commit]. Guarded by its [FileNode].
final class Draft {
  /// Holes are stored as zeros, and the call that creates one cannot be interrupted.
  static final long MAX_HOLE_BYTES = 1 << 30;

  private static final int PIECE_BYTES = 1 << 20;

  final OpenFile writer;
  Attributes attributes;

  private final Precondition ifNew;
  private final Uploads uploads;

  /// The version being appended to, if any.
  private @Nullable FileVersion base;

  private Uploads.@Nullable Put put;

  /// The lowest offset for the next write. The rest of the file is zeros.
  private long end;

  private long sizeBytes;

  Draft(
      OpenFile writer,
      @Nullable FileVersion base,
      Precondition ifNew,
      Attributes attributes,
      Uploads uploads) {
    this.writer = writer;
    this.base = base;
    this.ifNew = ifNew;
    this.attributes = attributes;
    this.uploads = uploads;
    end = base == null ? 0 : base.sizeBytes();
    sizeBytes = end;
  }

  long sizeBytes() {
    return sizeBytes;
  }

  void write(String path, long offset, ByteBuffer bytes) throws IOException {
    requireAhead(offset);
    int count = bytes.remaining();
    filledTo(path, offset).add(bytes);
    end += count;
    sizeBytes = Math.max(sizeBytes, end);
  }

  void truncate(long toBytes) throws Refusal {
    if (toBytes == 0) {
      discard();
      base = null;
      end = 0;
    }
    requireAhead(toBytes);
    sizeBytes = toBytes;
  }

  FileVersion commit(String path) throws IOException {
    try {
      return filledTo(path, sizeBytes).finish(attributes.addedTo(Map.of()));
    } catch (ClusterException e) {
      if (e.code() == Code.STALE && ifNew instanceof Precondition.Absent) {
        throw new Refusal(Errno.EEXIST, "another client created the file concurrently");
      }
      throw e;
    }
  }

  void discard() {
    if (put != null) {
      put.cancel();
      put = null;
    }
  }

  private void requireAhead(long offset) throws Refusal {
    if (offset < end) {
      throw new Refusal(
          Errno.EOPNOTSUPP,
          ("cannot overwrite at byte %d: only sequential writes are supported; write the"
              + " file elsewhere and copy it here")
              .formatted(offset));
    }
    if (offset - end > MAX_HOLE_BYTES) {
      throw new Refusal(
          Errno.EFBIG, "holes larger than 1 GiB are not supported; write the zeros, for example"
              + " with 'cp --sparse=never'");
    }
  }

  private Uploads.Put filledTo(String path, long offset) throws IOException {
    if (put == null) {
      put = uploads.begin(path, base, base == null ? ifNew : new Precondition.HasEtag(base.etag()));
    }
    while (end < offset) {
      int count = (int) Math.min(PIECE_BYTES, offset - end);
      put.add(ByteBuffer.allocate(count));
      end += count;
    }
    return put;
  }
}
