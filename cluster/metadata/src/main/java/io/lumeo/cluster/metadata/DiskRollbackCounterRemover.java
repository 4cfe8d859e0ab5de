package io.lumeo.cluster.metadata;

import io.lumeo.cluster.metadata.codec.MasterStateSnapshotCodec;
import io.lumeo.cluster.metadata.files.ClusterFilePaths;
import io.lumeo.cluster.protocol.DatanodePropertyKeys;
import io.lumeo.cluster.protocol.ExtentGeometry;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;

/// Removes the [disk counters][DatanodePropertyKeys#counters] from a backup. A
/// [MasterRestoreReconciler] accepts the datanodes as they are, so restored masters must not reject
/// them because of a higher saved count.
public final class DiskRollbackCounterRemover {
  private DiskRollbackCounterRemover() {}

  /// Returns the snapshot without the counters.
  ///
  /// @param backup the output of [ClusterState#save]
  /// @throws IOException under the same conditions as [ClusterState#load]
  public static byte[] removeFrom(ExtentGeometry geometry, byte[] backup) throws IOException {
    var tables = MasterStateSnapshotCodec.read(geometry, new ByteArrayInputStream(backup));
    var prefix = DatanodePropertyKeys.COUNTERS_PREFIX;
    var counters =
        tables.files.properties.subMap(prefix, ClusterFilePaths.prefixUpperBound(prefix));
    List.copyOf(counters.keySet()).forEach(key -> tables.files.setProperty(key, null));
    var image = new ByteArrayOutputStream();
    MasterStateSnapshotCodec.write(tables, image);
    return image.toByteArray();
  }
}
