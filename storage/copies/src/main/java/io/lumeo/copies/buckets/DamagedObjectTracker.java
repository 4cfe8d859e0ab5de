package io.lumeo.copies.buckets;

import io.lumeo.common.Sha256;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.StorageSystemException.Damaged;
import java.util.Set;
import java.util.stream.Collectors;

/// Records in an object store which content-addressed objects were found damaged or missing, so
/// that the next backup, from any host, uploads them again. A marker is an empty object. A stale
/// one only costs an upload.
///
/// @param prefix of the objects: `chunks/`
record DamagedObjectTracker(ObjectStore store, String prefix) {
  private static final String MARKERS = "damaged/";

  /// Reads an object and verifies it.
  ///
  /// @throws Damaged if it is damaged or missing; it is then marked
  byte[] read(String checksum, int lengthBytes) throws StorageSystemException {
    String problem;
    try {
      var content = store.get(prefix + checksum, lengthBytes).orElse(null);
      if (content == null) {
        problem = "is missing";
      } else if (!Sha256.hex(content).equals(checksum)) {
        problem = "does not match its checksum";
      } else if (content.length != lengthBytes) {
        problem = "is too short";
      } else {
        return content;
      }
    } catch (Damaged _) {
      problem = "is too large";
    }
    throw mark(checksum, problem);
  }

  /// The checksums of the marked objects.
  Set<String> list() throws StorageSystemException {
    return store.list(MARKERS + prefix).stream()
        .map(marker -> marker.key().substring(MARKERS.length() + prefix.length()))
        .filter(BackupRepository.CHECKSUM.asMatchPredicate())
        .collect(Collectors.toSet());
  }

  /// Removes the marker of an object that has been uploaded again, or deleted.
  void clear(String checksum) throws StorageSystemException {
    store.delete(MARKERS + prefix + checksum);
  }

  private Damaged mark(String checksum, String problem) {
    var key = prefix + checksum;
    try {
      store.put(MARKERS + key, new byte[0]);
      return new Damaged(
          "%s/%s %s; the next backup repairs it if the source still has the data"
              .formatted(store.name(), key, problem));
    } catch (StorageSystemException failure) {
      return new Damaged(
          ("%s/%s %s; to let the next backup repair it, remove that object or verify with"
                  + " write access to the bucket (the damage could not be recorded: %s)")
              .formatted(store.name(), key, problem, failure.getMessage()),
          failure);
    }
  }
}
