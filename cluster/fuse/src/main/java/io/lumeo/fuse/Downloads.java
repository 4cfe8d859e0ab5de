package io.lumeo.fuse;

import io.lumeo.block.linux.Errno;
import io.lumeo.cluster.files.FileStore;
import java.io.IOException;
import java.io.InputStream;
import java.util.LinkedHashMap;
import org.jspecify.annotations.Nullable;

/// Serves the reads of a mount from cached streams. Sequential reads reuse a stream that reads
/// ahead; random reads fetch only their own range. Thread-safe.
final class Downloads {
  /// Each holds up to 12 MiB, and nothing that needs closing.
  private static final int MAX_STREAMS = 32;

  private record Place(long node, long version, long offset) {}

  private final FileStore files;

  /// Idle streams, least recently used first.
  private final LinkedHashMap<Place, InputStream> streams = new LinkedHashMap<>();

  Downloads(FileStore files) {
    this.files = files;
  }

  /// Returns fewer bytes than requested only at the end of the file.
  byte[] read(FileNode node, long offset, int mostBytes) throws IOException {
    var file = node.readable();
    var bytes = new byte[Math.clamp(file.sizeBytes() - offset, 0, mostBytes)];
    if (bytes.length == 0) {
      return bytes;
    }
    var stream = take(new Place(node.id, file.id(), offset));
    var source = stream != null ? stream : files.read(file, offset, bytes.length);
    if (source.readNBytes(bytes, 0, bytes.length) != bytes.length) {
      throw new Refusal(Errno.EIO, "unexpected end of file");
    }
    long end = offset + bytes.length;
    if (end < file.sizeBytes()) {
      keep(
          new Place(node.id, file.id(), end),
          stream != null ? stream : files.read(file, end, file.sizeBytes() - end));
    }
    return bytes;
  }

  synchronized void forget(FileNode node) {
    streams.keySet().removeIf(place -> place.node() == node.id);
  }

  private synchronized @Nullable InputStream take(Place place) {
    return streams.remove(place);
  }

  private synchronized void keep(Place place, InputStream stream) {
    streams.putLast(place, stream);
    if (streams.size() > MAX_STREAMS) {
      streams.pollFirstEntry();
    }
  }
}
