/// The masters' replicated state, the commands that change it, and its read-only views.
///
/// Start with [ClusterState] and [ClusterMetadataCommand].
package io.lumeo.cluster.metadata;
