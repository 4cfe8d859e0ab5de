package io.lumeo.cluster.metadata;

/// The policy for when conversions between thin and thick are accounted. See
/// docs/design/cluster-space.md.
public enum SpaceAccountingProfile {
  /// Space is charged on request, and freed when the datanode confirms the release.
  STRICT,
  /// Space is charged and freed by the scan. Exists to demonstrate how masters and datanodes then
  /// disagree.
  REPLAY
}
