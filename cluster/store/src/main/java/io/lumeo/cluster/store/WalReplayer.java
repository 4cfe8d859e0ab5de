package io.lumeo.cluster.store;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.ExtentGeometry;
import java.io.IOException;

/// Recovers the files of a store to the last flush. Before writing, it verifies that the files
/// belong together and that the log is complete.
final class WalReplayer {
  private WalReplayer() {}

  /// Replays the log and returns its new label. The log is then empty and has a new generation, so
  /// remnants of a torn entry cannot appear to be part of a new one.
  static ExtentStoreFileLabel run(ExtentStoreFileSet files, ExtentGeometry geometry)
      throws IOException {
    var logFile = files.get(ExtentStoreFileType.LOG);
    var label = logFile.readLabel();
    var log = new WriteAheadLog(logFile, label);
    var entries = log.recover();
    for (var part : ExtentStoreFileType.JOURNALED) {
      requireMatch(files.get(part), logFile, label, log.end());
    }
    if (!label.geometry().equals(geometry)) {
      throw new StorageException.InvalidArgument(
          ("%s was created for the block and extent sizes %s, not for %s; use it in a"
                  + " cluster with the original geometry")
              .formatted(logFile.name(), label.geometry(), geometry));
    }
    logFile.flush(); // after a killed process the last entry may be in the page cache only
    for (var entry : entries) {
      RedoRecordBuffer.replay(entry, files);
    }
    var next = label.withPosition(log.end()).nextGeneration();
    Checkpointer.relabel(files, next);
    Checkpointer.complete(files, next);
    return next;
  }

  private static void requireMatch(
      ExtentStoreFile file, ExtentStoreFile log, ExtentStoreFileLabel logLabel, long logEnd)
      throws IOException {
    var label = file.readLabel();
    if (label.store() != logLabel.store()) {
      throw file.damaged("it belongs to a different store than the log");
    }
    if (label.position() < logLabel.position()) {
      throw file.damaged(
          ("it is an old copy: it was saved at log position %d, but the write-ahead log"
                  + " begins at position %d")
              .formatted(label.position(), logLabel.position()));
    }
    if (label.position() > logEnd) {
      throw log.damaged(
          "it ends at log position %d, but file %s is at position %d, so log entries are missing"
              .formatted(logEnd, file.name(), label.position()));
    }
  }
}
