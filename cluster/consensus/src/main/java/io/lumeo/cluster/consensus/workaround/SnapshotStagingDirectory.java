package io.lumeo.cluster.consensus.workaround;

import io.lumeo.common.DurableFiles;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;

/// The directory in which Ratis receives a snapshot, before it replaces the snapshot directory with
/// two renames. Ratis neither syncs these files nor cleans up after an interruption.
///
/// It exists from the first chunk of a transfer until a transfer has succeeded.
///
/// @param group the directory of the Raft group
public record SnapshotStagingDirectory(Path group) {
  public static final String NAME = "tmp";

  private static final System.Logger LOG =
      System.getLogger(SnapshotStagingDirectory.class.getName());
  private static final String SNAPSHOTS = "sm";

  public boolean exists() {
    return Files.exists(path());
  }

  /// Rolls back or finishes an installation that a crash has interrupted. Call before Ratis starts.
  public void recover() throws IOException {
    for (var each : list(group)) {
      if (String.valueOf(each.getFileName()).startsWith(SNAPSHOTS + ".tmp")) {
        if (Files.exists(group.resolve(SNAPSHOTS))) {
          DurableFiles.deleteRecursively(each);
        } else {
          DurableFiles.rename(each, group.resolve(SNAPSHOTS));
        }
      }
    }
    for (var transfer : list(path())) {
      discard(transfer);
    }
  }

  /// Syncs one received file, unless Ratis has skipped it.
  ///
  /// @param name relative to the group's directory on the leader
  void force(UUID transfer, String name) throws IOException {
    var file = path(transfer).resolve(Path.of(SNAPSHOTS).relativize(Path.of(name)));
    if (Files.exists(file)) {
      DurableFiles.sync(file);
    }
  }

  /// Must precede the renames, after which Ratis deletes the old snapshot and the log.
  public void forceAll() throws IOException {
    try (var files = Files.walk(path())) {
      for (var file : files.toList()) {
        DurableFiles.sync(file);
      }
    }
  }

  /// Makes the renames durable.
  public void onInstalled() throws IOException {
    DurableFiles.sync(group);
    if (list(path()).isEmpty()) {
      Files.deleteIfExists(path());
    }
  }

  /// Deletes the files of a transfer that has ended without being installed.
  void discard(UUID transfer) throws IOException {
    discard(path(transfer));
  }

  private static void discard(Path transfer) throws IOException {
    if (Files.exists(transfer)) {
      LOG.log(
          Level.WARNING, "discarding a partly received snapshot; the leader will send it again");
      DurableFiles.deleteRecursively(transfer);
    }
  }

  private Path path() {
    return group.resolve(NAME);
  }

  private Path path(UUID transfer) {
    return path().resolve("snapshot-" + transfer);
  }

  private static List<Path> list(Path directory) throws IOException {
    if (Files.notExists(directory)) {
      return List.of();
    }
    try (var files = Files.list(directory)) {
      return files.toList();
    }
  }
}
