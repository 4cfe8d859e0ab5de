package io.lumeo.cluster.protocol;

import io.lumeo.common.Sha256;
import java.util.HexFormat;

/// For whom a replica was last opened. A datanode only keeps it; masters that are restored from a
/// backup learn from it where an extent belongs that was made since.
///
/// @param volume the [#key] of the volume
/// @param branch the decision that last rolled the volume back, or 0; or [#FRAGMENT]
/// @param slot its place in the volume's table
/// @param sizeBytes of the volume
public record ReplicaLabel(long volume, long branch, int slot, long sizeBytes) {
  /// The branch of a fragment. Its slot is its number, and the size is what was coded of the
  /// volume.
  public static final long FRAGMENT = -1;

  /// The same for all extents that were written to one volume between two rollbacks.
  public static String group(long volumeKey, long branch) {
    return HexFormat.of().toHexDigits(volumeKey).substring(3)
        + (branch == 0 ? "" : branch == FRAGMENT ? "-coded" : "-" + branch);
  }

  /// What a restore calls it, if it is
  /// [found][io.lumeo.cluster.protocol.status.RestoreReport.Found].
  public String group() {
    return group(volume, branch);
  }

  /// Stands for a uuid, for which a replica's header has no room: 52 bits of its SHA-256.
  public static long key(String uuid) {
    return Long.parseLong(Sha256.hex(uuid).substring(0, 13), 16);
  }
}
