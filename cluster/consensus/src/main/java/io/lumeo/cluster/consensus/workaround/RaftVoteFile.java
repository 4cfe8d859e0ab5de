package io.lumeo.cluster.consensus.workaround;

import io.lumeo.block.StorageException;
import io.lumeo.common.DurableFiles;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Properties;
import org.apache.ratis.server.storage.RaftStorageMetadata;

/// Protects the file with a master's term and vote. If Ratis cannot write it, as on a full disk, it
/// replaces it with an empty file and never starts again.
///
/// @param group the directory of the Raft group
public record RaftVoteFile(Path group) {
  /// The file that only reserves space, and is recreated if it is missing.
  public static final String SPARE = "vote.spare";

  private static final int SPARE_BYTES = 4096;

  /// Verifies the file before Ratis starts.
  ///
  /// @throws StorageException.Damaged if the process ended before [#repair]
  public void verify() throws IOException {
    if (isEmpty()) {
      throw new StorageException.Damaged("the term and vote in %s are lost".formatted(path()));
    }
  }

  /// Allocates the space for [#repair].
  ///
  /// @throws IOException if the disk is full
  public void reserve() throws IOException {
    if (spare().toFile().length() != SPARE_BYTES) {
      DurableFiles.sync(Files.write(spare(), new byte[SPARE_BYTES]));
    }
  }

  /// Rewrites an empty file after Ratis has stopped. Ratis may act in a term that it could not
  /// store, but casts no vote in it.
  ///
  /// @param stored what Ratis last wrote successfully
  public void repair(RaftStorageMetadata stored, long term) throws IOException {
    if (!isEmpty()) {
      return;
    }
    var properties = new Properties();
    properties.setProperty("term", Long.toString(Math.max(term, stored.getTerm())));
    properties.setProperty(
        "votedFor", term > stored.getTerm() ? "" : stored.getVotedFor().toString());
    try (var file = FileChannel.open(spare(), StandardOpenOption.WRITE)) {
      properties.store(Channels.newOutputStream(file), "");
      file.truncate(file.position()).force(true);
    }
    DurableFiles.rename(spare(), path());
  }

  private boolean isEmpty() throws IOException {
    return Files.exists(path()) && Files.size(path()) == 0;
  }

  private Path path() {
    return group.resolve("current/raft-meta");
  }

  private Path spare() {
    return group.resolve(SPARE);
  }
}
