package io.lumeo.cluster.metadata.files;

import io.lumeo.cluster.protocol.files.MultipartUpload;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;

/// The mutable state of an [MultipartUpload], with its parts.
public final class MultipartUploadRow {
  /// The sort key for upload listings.
  public record Key(String path, long id) {
    public static final Comparator<Key> ORDER =
        Comparator.comparing(Key::path, ClusterFilePaths.ORDER).thenComparingLong(Key::id);
  }

  public record PartRow(MultipartUpload.Part part, List<FileSpanRow> spans) {
    long memoryBytes() {
      return 300L + part.checksum().length() + 4L * spans.size();
    }
  }

  public final MultipartUpload upload;
  public final TreeMap<Integer, PartRow> parts = new TreeMap<>();

  public MultipartUploadRow(MultipartUpload upload) {
    this.upload = upload;
  }

  Key key() {
    return new Key(upload.path(), upload.id());
  }

  boolean isIdle(Instant now) {
    var since = now.minus(MultipartUpload.IDLE_TIMEOUT);
    return upload.begunAt().isBefore(since)
        && parts.values().stream().allMatch(row -> row.part().modifiedAt().isBefore(since));
  }

  /// Returns the estimated heap usage, excluding the parts.
  long memoryBytes() {
    long bytes = 400L + 2L * upload.path().length();
    for (var each : upload.metadata().entrySet()) {
      bytes += 140L + 2L * (each.getKey().length() + each.getValue().length());
    }
    return bytes;
  }
}
