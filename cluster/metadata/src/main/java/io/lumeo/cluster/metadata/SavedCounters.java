package io.lumeo.cluster.metadata;

import io.lumeo.cluster.metadata.codec.StateImage;
import io.lumeo.cluster.metadata.files.FilePaths;
import io.lumeo.cluster.protocol.DatanodeProperties;
import io.lumeo.cluster.protocol.Geometry;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;

/// Removes the [disk counters][DatanodeProperties#counters] from a backup. A [Settlement] accepts
/// the datanodes as they are, so restored masters must not reject them because of a higher saved
/// count.
public final class SavedCounters {
  private SavedCounters() {}

  /// Returns the snapshot without the counters.
  ///
  /// @param backup the output of [ClusterState#save]
  /// @throws IOException under the same conditions as [ClusterState#load]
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
