package io.lumeo.cluster.metadata;

/// The state machine's fixed limits on the size of the metadata. They decide whether a log entry is
/// rejected, so they must be equal on all masters and at every replay. Changing [#STANDARD]
/// therefore needs a new protocol version.
///
/// @param slots the total length of the extent tables of all volumes and snapshots
/// @param fileBytes the heap that protocol 1.1 needs for files, until
///   [ClusterMetadataCommand.LiftFileLimit]
public record MetadataLimits(long extents, long slots, long fileBytes) {
  /// The limits of protocol 1.1.
  public static final MetadataLimits STANDARD =
      new MetadataLimits(3_000_000, 30_000_000, 768L << 20);
}
