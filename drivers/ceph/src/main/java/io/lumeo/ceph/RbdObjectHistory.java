package io.lumeo.ceph;

import io.lumeo.storage.ReclaimableSnapshotSpace;
import io.lumeo.storage.content.VolumeRange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;

/// Computes the space of an image's snapshots. It counts whole objects, as `rbd du` does, so its
/// results are upper bounds.
///
/// @param versions the snapshots, oldest first, and then the image
record RbdObjectHistory(List<Version> versions) {
  /// A snapshot or the image.
  ///
  /// @param written the objects that are new since the previous version
  /// @param changed the ranges in which it no longer uses the previous version's objects
  record Version(String uuid, List<VolumeRange> written, List<VolumeRange> changed) {}

  /// The space that deleting all of these snapshots frees.
  long freedBytes(Predicate<String> isDeleted) {
    return Arrays.stream(freedByEach(versions, isDeleted)).sum();
  }

  List<ReclaimableSnapshotSpace> spaces() {
    var oldestFirst = freedByEach(versions, _ -> true);
    var spaces = new ArrayList<ReclaimableSnapshotSpace>();
    for (int i = 0; i < oldestFirst.length; i++) {
      long alone = freedByEach(versions.subList(i, i + 2), _ -> true)[0];
      spaces.add(new ReclaimableSnapshotSpace(versions.get(i).uuid(), alone, oldestFirst[i]));
    }
    return spaces;
  }

  /// An object is freed if every version from its writing to its replacement is deleted. It is
  /// attributed to the last of them.
  private static long[] freedByEach(List<Version> line, Predicate<String> isDeleted) {
    var bytes = new long[line.size() - 1];
    List<VolumeRange> candidates = List.of();
    for (int i = 0; i < bytes.length; i++) {
      var version = line.get(i);
      List<VolumeRange> held =
          isDeleted.test(version.uuid())
              ? VolumeRange.union(candidates, version.written())
              : List.of();
      candidates = VolumeRange.subtract(held, line.get(i + 1).changed());
      bytes[i] = VolumeRange.totalBytes(held) - VolumeRange.totalBytes(candidates);
    }
    return bytes;
  }
}
