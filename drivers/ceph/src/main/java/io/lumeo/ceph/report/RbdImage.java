package io.lumeo.ceph.report;

import io.lumeo.block.StorageException;
import io.soabase.recordbuilder.core.RecordBuilder;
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
/// @param inRbdTrash whether it was moved by `rbd trash mv`
/// @param dataPool null if unknown, or if the data is in the image's own pool
@RecordBuilder
public record RbdImage(
    String id,
    String name,
    long sizeBytes,
    String parent,
    boolean locked,
    boolean inRbdTrash,
    List<RbdSnapshot> snapshots,
    OsdMap.@Nullable RadosPool dataPool)
    implements RbdImageRecordBuilder.With {
  /// A snapshot of the image.
  ///
  /// @param id increases with creation time
  public record RbdSnapshot(long id, String name, long sizeBytes, boolean isProtected) {}

  /// Parses `rbd ls --long`, which has a row per image and snapshot. Obsolete format 1 images have
  /// no id and are skipped.
  public static List<RbdImage> parse(CephJsonValue rows) throws StorageException {
    var snapshots = new HashMap<String, List<RbdSnapshot>>();
    var heads = new ArrayList<CephJsonValue>();
    for (var row : rows.elements()) {
      if (row.at("snapshot").isPresent()) {
        snapshots
            .computeIfAbsent(row.at("image").text(), _ -> new ArrayList<>())
            .add(
                new RbdSnapshot(
                    row.at("snapshot_id").asLong(),
                    row.at("snapshot").text(),
                    row.at("size").asLong(),
                    row.at("protected").isTrue()));
      } else if (row.at("format").asLong() > 1) {
        heads.add(row);
      }
    }
    var images = new ArrayList<RbdImage>();
    for (var row : heads) {
      var name = row.at("image").text();
      var own =
          snapshots.getOrDefault(name, List.of()).stream()
              .sorted(Comparator.comparingLong(RbdSnapshot::id))
              .toList();
      images.add(
          new RbdImage(
              row.at("id").text(),
              name,
              row.at("size").asLong(),
              parent(row.at("parent")),
              row.at("lock_type").isPresent(),
              false,
              own,
              null));
    }
    return images;
  }

  /// Parses `rbd info` and `rbd snap ls`, which do not report locks.
  public static RbdImage parse(
      String name, CephJsonValue info, List<CephJsonValue> rows, OsdMap map)
      throws StorageException {
    var snapshots = new ArrayList<RbdSnapshot>();
    for (var row : rows) {
      snapshots.add(
          new RbdSnapshot(
              row.at("id").asLong(),
              row.at("name").text(),
              row.at("size").asLong(),
              row.at("protected").isTrue()));
    }
    snapshots.sort(Comparator.comparingLong(RbdSnapshot::id));
    return new RbdImage(
        info.at("id").text(),
        name,
        info.at("size").asLong(),
        parent(info.at("parent")),
        false,
        false,
        snapshots,
        map.pool(info.at("data_pool").textOr("")).orElse(null));
  }

  private static String parent(CephJsonValue parent) throws StorageException {
    if (!parent.isPresent()) {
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
