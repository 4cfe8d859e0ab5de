/// The mutable rows and indexes of the state.
///
/// Start with [ClusterMetadataTables].
package io.lumeo.cluster.metadata.tables;
