package io.lumeo.compatibility.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.files.VersionedFileStore;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileVersion;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;

/// Models one file path, which must hold the last acknowledged value or the complete value of an
/// unacknowledged change. Not thread-safe.
final class FileRegister {
  /// The value of a path without a file. Any other value seeds the file's contents.
  private static final long ABSENT = 0;

  private static final String VALUE = "value";

  private final VersionedFileStore files;
  private final String path;
  private long acknowledged = ABSENT;

  /// Each may take effect once, at any later time.
  private final List<Long> unanswered = new ArrayList<>();

  FileRegister(VersionedFileStore files, String path) {
    this.files = files;
    this.path = path;
  }

  /// @param value positive, and never used before
  void put(long value) throws IOException {
    var bytes = content(value);
    var metadata = Map.of(VALUE, Long.toString(value));
    unanswered.add(value);
    files.put(path, new ByteArrayInputStream(bytes), bytes.length, metadata, FilePrecondition.NONE);
    acknowledged = unanswered.removeLast();
  }

  void delete() throws IOException {
    unanswered.add(ABSENT);
    files.delete(path, FilePrecondition.NONE);
    acknowledged = unanswered.removeLast();
  }

  /// Reads the whole file and asserts that it has a permitted value.
  Optional<FileVersion> read() throws IOException {
    var file = files.head(path).filter(version -> !version.deleteMarker());
    long found = file.map(it -> Long.valueOf(it.metadata().get(VALUE))).orElse(ABSENT);
    if (found != acknowledged) {
      assertThat(unanswered.remove((Long) found))
          .as(
              "%s has %d; acknowledged was %d, unanswered %s",
              path, found, acknowledged, unanswered)
          .isTrue();
      acknowledged = found;
    }
    if (file.isPresent()) {
      assertThat(Arrays.mismatch(bytesOf(file.get()), content(found)))
          .as("the first wrong byte of %s", file.get())
          .isEqualTo(-1);
    }
    return file;
  }

  private byte[] bytesOf(FileVersion file) throws IOException {
    try (var in = files.read(file, 0, file.sizeBytes())) {
      return in.readAllBytes();
    } catch (ClusterException e) {
      if (e.code() == ClusterException.Code.NOT_FOUND && unanswered.isEmpty()) {
        throw new AssertionError(file + " has gone, and nobody has replaced it", e);
      }
      throw e;
    }
  }

  /// Mostly small; one in twelve has up to five blocks, and so several rows of a stripe.
  static byte[] content(long value) {
    var random = new SplittableRandom(value);
    var bytes = new byte[random.nextInt(random.nextInt(12) == 0 ? 5 << 18 : 1 << 15)];
    random.nextBytes(bytes);
    return bytes;
  }
}
