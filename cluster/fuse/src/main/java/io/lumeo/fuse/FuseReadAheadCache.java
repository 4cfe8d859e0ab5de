package io.lumeo.fuse;

import io.lumeo.block.linux.Errno;
import io.lumeo.cluster.files.VersionedFileStore;
import java.io.IOException;
import java.io.InputStream;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Serves the reads of a mount from cached streams. Sequential reads reuse a stream that reads
/// ahead; random reads fetch only their own range. Thread-safe.
final class FuseReadAheadCache {
  /// Each holds up to 12 MiB.
  private static final int MAX_STREAMS = 32;

  private record ReadPosition(long node, long version, long offset) {}

  private final VersionedFileStore files;

  /// Idle streams, least recently used first.
  private final LinkedHashMap<ReadPosition, InputStream> streams = new LinkedHashMap<>();

  FuseReadAheadCache(VersionedFileStore files) {
    this.files = files;
  }

  /// Returns fewer bytes than requested only at the end of the file.
  byte[] read(FileInode node, long offset, int maxBytes) throws IOException {
    var file = node.versionForRead();
    var bytes = new byte[Math.clamp(file.sizeBytes() - offset, 0, maxBytes)];
    if (bytes.length == 0) {
      return bytes;
    }
    var stream = take(new ReadPosition(node.id, file.id(), offset));
    var source = stream != null ? stream : files.read(file, offset, bytes.length);
    try {
      if (source.readNBytes(bytes, 0, bytes.length) != bytes.length) {
        throw new FuseException(Errno.EIO, "unexpected end of file");
      }
    } catch (IOException e) {
      source.close();
      throw e;
    }
    long end = offset + bytes.length;
    if (end < file.sizeBytes()) {
      put(
          new ReadPosition(node.id, file.id(), end),
          stream != null ? stream : files.read(file, end, file.sizeBytes() - end));
    }
    return bytes;
  }

  synchronized void invalidate(FileInode node) throws IOException {
    for (var entry : Map.copyOf(streams).entrySet()) {
      if (entry.getKey().node() == node.id) {
        streams.remove(entry.getKey());
        entry.getValue().close();
      }
    }
  }

  private synchronized @Nullable InputStream take(ReadPosition position) {
    return streams.remove(position);
  }

  private synchronized void put(ReadPosition position, InputStream stream) throws IOException {
    var replaced = streams.putLast(position, stream);
    if (replaced != null) {
      replaced.close();
    }
    if (streams.size() > MAX_STREAMS) {
      streams.pollFirstEntry().getValue().close();
    }
  }
}
