package io.lumeo.cluster.protocol;

import io.lumeo.common.Sha256;
import java.util.HexFormat;

/// A label that records the volume and slot for which a replica was last opened. The datanode only
/// stores it; restored masters use it to assign extents created after the backup.
///
/// @param volume the [#key] of the volume
/// @param branch the command index of the volume's last rollback, or 0; or [#FRAGMENT]
/// @param slot the index in the volume's extent table
/// @param sizeBytes the size of the volume
public record ReplicaLabel(long volume, long branch, int slot, long sizeBytes) {
  /// The branch value of a fragment. Its slot is the fragment number, and its size is the
  /// erasure-coded length of the volume.
  public static final long FRAGMENT = -1;

  /// Returns the group id shared by all extents written to one volume between two rollbacks.
  public static String group(long volumeKey, long branch) {
    return HexFormat.of().toHexDigits(volumeKey).substring(3)
        + (branch == 0 ? "" : branch == FRAGMENT ? "-stripe" : "-" + branch);
  }

  /// Returns the id under which a restore lists the extent as an
  /// [orphan][io.lumeo.cluster.protocol.status.MasterRestoreReport.OrphanGroup].
  public String group() {
    return group(volume, branch);
  }

  /// Returns 52 bits of a uuid's SHA-256, because the full uuid does not fit in a replica header.
  public static long key(String uuid) {
    return Long.parseLong(Sha256.hex(uuid).substring(0, 13), 16);
  }
}
