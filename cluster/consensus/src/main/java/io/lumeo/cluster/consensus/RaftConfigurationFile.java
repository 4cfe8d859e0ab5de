package io.lumeo.cluster.consensus;

import io.lumeo.common.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/// The file in which Ratis keeps the last configuration entry, which lists the members.
///
/// If Ratis cannot write it, as on a full disk, it leaves the file empty or outdated and continues.
/// That is harmless only while the entry is still in the log.
///
/// @param group the directory of the Raft group
record RaftConfigurationFile(Path group) {
  /// Returns empty if the file is missing or empty.
  Optional<LogEntryProto> read() throws IOException {
    return Files.notExists(path())
        ? Optional.empty()
        : Optional.of(LogEntryProto.parseFrom(Files.readAllBytes(path())))
            .filter(LogEntryProto::hasConfigurationEntry);
  }

  /// Makes an entry durable, so that a snapshot may replace it in the log.
  void write(LogEntryProto entry) throws IOException {
    var tempFile = group.resolve("configuration.next");
    DurableFiles.write(tempFile, entry.toByteArray());
    DurableFiles.rename(tempFile, path());
  }

  private Path path() {
    return group.resolve("current/raft-meta.conf");
  }
}
