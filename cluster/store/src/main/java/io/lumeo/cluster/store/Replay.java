package io.lumeo.cluster.store;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.Geometry;
import java.io.IOException;

/// Recovers the files of a store to the last flush. Before writing, it verifies that the files
/// belong together and that the log is complete.
final class Replay {
  private Replay() {}

  /// Replays the log and returns its new label. The log is then empty and has a new generation, so
  /// remnants of a torn entry cannot appear to be part of a new one.
  static Label run(StoreFiles files, Geometry geometry) throws IOException {
    var logFile = files.get(Part.LOG);
    var label = logFile.readLabel();
    var log = new Log(logFile, label);
    var entries = log.recover();
    for (var part : Part.JOURNALED) {
      requireMatch(files.get(part), logFile, label, log.end());
    }
    if (!label.geometry().equals(geometry)) {
      throw new StorageException.InvalidArgument(
          "%s was created for %s, not for %s; use it in a cluster with that geometry"
              .formatted(logFile.name(), label.geometry(), geometry));
    }
    logFile.flush(); // after a killed process the last entry may be in the page cache only
    for (var entry : entries) {
      RedoRecords.replay(entry, files);
    }
    var next = label.at(log.end()).nextGeneration();
    Checkpoints.relabel(files, next);
    Checkpoints.complete(files, next);
    return next;
  }

  private static void requireMatch(StoreFile file, StoreFile log, Label ofLog, long logEnd)
      throws IOException {
    var label = file.readLabel();
    if (label.store() != ofLog.store()) {
      throw file.damaged("it belongs to another store than the log");
    }
    if (label.position() < ofLog.position()) {
      throw file.damaged(
          "it is an old copy at position %d, but the log begins at %d"
              .formatted(label.position(), ofLog.position()));
    }
    if (label.position() > logEnd) {
      throw log.damaged(
          "it ends at position %d, but %s is at position %d"
              .formatted(logEnd, file.name(), label.position()));
    }
  }
}
