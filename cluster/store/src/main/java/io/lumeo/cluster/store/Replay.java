package io.lumeo.cluster.store;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.Geometry;
import java.io.IOException;

/// Brings the files of a store to its last flush. Writes nothing before it has found that they
/// belong together and that the log has all its entries.
final class Replay {
  private Replay() {}

  /// Returns the label of the log, which is empty then and in a new generation: what a torn entry
  /// has left can never be taken for a part of a new one.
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
          "%s was made for %s, not for %s; give it to a cluster of that geometry"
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
          "it is an old copy, of position %d, and the log begins at %d"
              .formatted(label.position(), ofLog.position()));
    }
    if (label.position() > logEnd) {
      throw log.damaged(
          "it ends at position %d, and %s has seen %d"
              .formatted(logEnd, file.name(), label.position()));
    }
  }
}
