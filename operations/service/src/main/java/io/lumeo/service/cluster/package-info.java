/// The services for a cluster's nodes, files, buckets, access keys and recovery.
///
/// Start with [ClusterService] or [ClusterFileService].
package io.lumeo.service.cluster;
