package io.lumeo.fuse;

import io.lumeo.block.linux.Errno;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileVersion;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The uncommitted next version of a file, written sequentially and stored by one put. Other
/// clients cannot see it before [#commit]. Guarded by its [FileInode].
final class PendingFileWrite {
  /// Holes are stored as zeros, and the call that creates one cannot be interrupted.
  static final long MAX_HOLE_BYTES = 1 << 30;

  private static final int ZERO_BUFFER_BYTES = 1 << 20;

  final OpenFileHandle writer;
  InodeAttributes attributes;

  private final FilePrecondition createPrecondition;
  private final FuseStreamingUploader uploads;

  /// The version being appended to, if any.
  private @Nullable FileVersion base;

  private FuseStreamingUploader.@Nullable UploadPipe put;

  /// The lowest offset for the next write. The rest of the file is zeros.
  private long end;

  private long sizeBytes;

  PendingFileWrite(
      OpenFileHandle writer,
      @Nullable FileVersion base,
      FilePrecondition createPrecondition,
      InodeAttributes attributes,
      FuseStreamingUploader uploads) {
    this.writer = writer;
    this.base = base;
    this.createPrecondition = createPrecondition;
    this.attributes = attributes;
    this.uploads = uploads;
    end = base == null ? 0 : base.sizeBytes();
    sizeBytes = end;
  }

  long sizeBytes() {
    return sizeBytes;
  }

  void write(String path, long offset, ByteBuffer bytes) throws IOException {
    requireSequential(offset);
    int count = bytes.remaining();
    padTo(path, offset).add(bytes);
    end += count;
    sizeBytes = Math.max(sizeBytes, end);
  }

  void truncate(long toBytes) throws FuseException {
    if (toBytes == 0) {
      discard();
      base = null;
      end = 0;
    }
    requireSequential(toBytes);
    sizeBytes = toBytes;
  }

  /// @param metadata to store in addition to the [#attributes]
  FileVersion commit(String path, Map<String, String> metadata) throws IOException {
    try {
      return padTo(path, sizeBytes).finish(attributes.mergeInto(metadata));
    } catch (ClusterException e) {
      if (e.code() == Code.STALE && createPrecondition instanceof FilePrecondition.Absent) {
        throw new FuseException(Errno.EEXIST, "another client created the file concurrently");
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

  private void requireSequential(long offset) throws FuseException {
    if (offset < end) {
      throw new FuseException(
          Errno.EOPNOTSUPP,
          ("cannot overwrite at byte %d: only sequential writes are supported; write the"
                  + " file elsewhere and copy it here")
              .formatted(offset));
    }
    if (offset - end > MAX_HOLE_BYTES) {
      throw new FuseException(
          Errno.EFBIG,
          "sparse file holes larger than 1 GiB are not supported; write the zeros"
              + " explicitly, for example with 'cp --sparse=never'");
    }
  }

  private FuseStreamingUploader.UploadPipe padTo(String path, long offset) throws IOException {
    if (put == null) {
      put =
          uploads.begin(
              path,
              base,
              base == null ? createPrecondition : new FilePrecondition.HasEtag(base.etag()));
    }
    while (end < offset) {
      int count = (int) Math.min(ZERO_BUFFER_BYTES, offset - end);
      put.add(ByteBuffer.allocate(count));
      end += count;
    }
    return put;
  }
}
