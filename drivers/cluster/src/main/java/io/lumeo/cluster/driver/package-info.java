/// The driver for LumeoFS, and the administration and rolling upgrade of a cluster.
///
/// Start with [ClusterStorageSystem] and [ClusterAdmin].
package io.lumeo.cluster.driver;
