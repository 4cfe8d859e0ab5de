package io.lumeo.cluster.metadata.files;

import io.lumeo.cluster.protocol.files.MultipartUpload;
import java.time.Instant;
import java.util.Comparator;

/// The mutable state of a [MultipartUpload]. Its parts are in the store.
public final class MultipartUploadRow {
  /// The sort key for upload listings.
  public record Key(String path, long id) {
    public static final Comparator<Key> ORDER =
        Comparator.comparing(Key::path, ClusterFilePaths.ORDER).thenComparingLong(Key::id);
  }

  public final MultipartUpload upload;

  /// The latest time at which it began or received a part.
  public Instant activeAt;

  public MultipartUploadRow(MultipartUpload upload) {
    this.upload = upload;
    this.activeAt = upload.begunAt();
  }

  Key key() {
    return new Key(upload.path(), upload.id());
  }

  void recordActivity(Instant at) {
    activeAt = at.isAfter(activeAt) ? at : activeAt;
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
