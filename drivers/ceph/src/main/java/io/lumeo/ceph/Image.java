package io.lumeo.ceph;

import io.lumeo.storage.StorageSystemException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// An RBD image with its snapshots, oldest first.
///
/// @param id Ceph's id, which survives a rename
/// @param parent the spec of the parent snapshot; empty unless it is a clone
/// @param locked whether a client, such as a writer, holds a lock on it
/// @param inCephsTrash whether it was moved by `rbd trash mv`
/// @param dataPool null if unknown, or if the data is in the image's own pool
record Image(
    String id,
    String name,
    long sizeBytes,
    String parent,
    boolean locked,
    boolean inCephsTrash,
    List<Snapshot> snapshots,
    OsdMap.@Nullable RadosPool dataPool) {
  /// @param id increases with creation time
  record Snapshot(long id, String name, long sizeBytes, boolean isProtected) {}

  /// Parses `rbd ls --long`, which has a row per image and snapshot. Obsolete format 1 images have
  /// no id and are skipped.
  static List<Image> of(Answer rows) throws StorageSystemException {
    var snapshots = new HashMap<String, List<Snapshot>>();
    var heads = new ArrayList<Answer>();
    for (var row : rows.each()) {
      if (row.at("snapshot").isThere()) {
        snapshots
            .computeIfAbsent(row.at("image").text(), _ -> new ArrayList<>())
            .add(
                new Snapshot(
                    row.at("snapshot_id").whole(),
                    row.at("snapshot").text(),
                    row.at("size").whole(),
                    row.at("protected").isTrue()));
      } else if (row.at("format").whole() > 1) {
        heads.add(row);
      }
    }
    var images = new ArrayList<Image>();
    for (var row : heads) {
      var name = row.at("image").text();
      var own =
          snapshots.getOrDefault(name, List.of()).stream()
              .sorted(Comparator.comparingLong(Snapshot::id))
              .toList();
      images.add(
          new Image(
              row.at("id").text(),
              name,
              row.at("size").whole(),
              parent(row.at("parent")),
              row.at("lock_type").isThere(),
              false,
              own,
              null));
    }
    return images;
  }

  /// Parses `rbd info` and `rbd snap ls`, which do not report locks.
  static Image of(String name, Answer info, List<Answer> rows, OsdMap map) throws StorageSystemException {
    var snapshots = new ArrayList<Snapshot>();
    for (var row : rows) {
      snapshots.add(
          new Snapshot(
              row.at("id").whole(),
              row.at("name").text(),
              row.at("size").whole(),
              row.at("protected").isTrue()));
    }
    snapshots.sort(Comparator.comparingLong(Snapshot::id));
    return new Image(
        info.at("id").text(),
        name,
        info.at("size").whole(),
        parent(info.at("parent")),
        false,
        false,
        snapshots,
        map.pool(info.at("data_pool").textOr("")).orElse(null));
  }

  Image withDataPool(OsdMap.@Nullable RadosPool pool) {
    return new Image(id, name, sizeBytes, parent, locked, inCephsTrash, snapshots, pool);
  }

  private static String parent(Answer parent) throws StorageSystemException {
    if (!parent.isThere()) {
      return "";
    }
    var namespace = parent.at("pool_namespace").textOr("");
    return parent.at("pool").text()
        + (namespace.isEmpty() ? "/" : "/" + namespace + "/")
        + parent.at("image").text()
        + "@"
        + parent.at("snapshot").text();
  }
}
