/// Command handlers for volumes, leases, generations and nodes.
///
/// Start with [ClusterMetadataCommandDispatcher].
package io.lumeo.cluster.metadata.rules;
