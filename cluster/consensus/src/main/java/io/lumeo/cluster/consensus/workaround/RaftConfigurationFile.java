package io.lumeo.cluster.consensus.workaround;

import io.lumeo.common.DurableFiles;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;

/// Protects the file in which Ratis keeps the last configuration entry, which lists the members.
/// Thread-safe.
///
/// Ratis rewrites it at every election. If that fails, as on a full disk, it leaves the file empty
/// or outdated and continues. This class keeps a copy, which changes only with the members.
public final class RaftConfigurationFile {
  private static final System.Logger LOG = System.getLogger(RaftConfigurationFile.class.getName());

  private final Path original;
  private final Path copy;
  private final Path tempFile;

  /// The last entry, until its members are known to be in the copy.
  private @Nullable LogEntryProto unsaved;

  /// @param group the directory of the Raft group
  public RaftConfigurationFile(Path group) {
    original = group.resolve("current/raft-meta.conf");
    copy = group.resolve("configuration");
    tempFile = group.resolve("configuration.next");
  }

  /// Returns the later entry of the two files, or empty if neither has one.
  public Optional<LogEntryProto> read() throws IOException {
    return Stream.concat(read(original).stream(), read(copy).stream())
        .max(Comparator.comparingLong(LogEntryProto::getIndex));
  }

  /// Restores an empty or outdated file. Ratis must not be running.
  public synchronized void repair() throws IOException {
    var latest = read();
    if (latest.isPresent() && !latest.equals(read(original))) {
      write(original, latest.get());
    }
  }

  /// Records an entry that Ratis has applied. A failure is left to the next [#save].
  public synchronized void update(LogEntryProto entry) {
    unsaved = entry;
    try {
      save();
    } catch (IOException e) {
      LOG.log(
          Level.WARNING,
          "cannot write the list of masters to {0}, and will try again before the next snapshot: {1}",
          copy,
          e.getMessage());
    }
  }

  /// Makes the last members durable, so that a snapshot may replace their entry in the log.
  public synchronized void save() throws IOException {
    if (unsaved != null) {
      var saved = read(copy).map(LogEntryProto::getConfigurationEntry);
      if (!saved.equals(Optional.of(unsaved.getConfigurationEntry()))) {
        write(copy, unsaved);
      }
      unsaved = null;
    }
  }

  private static Optional<LogEntryProto> read(Path file) throws IOException {
    return Files.notExists(file)
        ? Optional.empty()
        : Optional.of(LogEntryProto.parseFrom(Files.readAllBytes(file)))
            .filter(LogEntryProto::hasConfigurationEntry);
  }

  private void write(Path file, LogEntryProto entry) throws IOException {
    DurableFiles.write(tempFile, entry.toByteArray());
    DurableFiles.rename(tempFile, file);
  }
}
