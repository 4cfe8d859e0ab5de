package io.lumeo.cluster.metadata;

import io.lumeo.cluster.metadata.codec.StateImage;
import io.lumeo.cluster.metadata.files.FilePaths;
import io.lumeo.cluster.protocol.DatanodeProperties;
import io.lumeo.cluster.protocol.Geometry;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;

/// The [counters of disks][DatanodeProperties#counters] in a backup. A [Settlement] takes the
/// datanodes as they are, so restored masters must not hold a later count against them.
public final class SavedCounters {
  private SavedCounters() {}

  /// Gives the same saved state without them.
  ///
  /// @param backup as [ClusterState#save] wrote it
  /// @throws IOException as [ClusterState#load] does
  public static byte[] drop(Geometry geometry, byte[] backup) throws IOException {
    var tables = StateImage.read(geometry, new ByteArrayInputStream(backup));
    var prefix = DatanodeProperties.COUNTERS;
    var counters = tables.files.properties.subMap(prefix, FilePaths.beyond(prefix));
    List.copyOf(counters.keySet()).forEach(key -> tables.files.setProperty(key, null));
    var image = new ByteArrayOutputStream();
    StateImage.write(tables, image);
    return image.toByteArray();
  }
}
