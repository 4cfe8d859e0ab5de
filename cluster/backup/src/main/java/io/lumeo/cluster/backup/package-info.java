/// Writes and reads backups of the masters' state and of a cluster's data.
///
/// Start with [ClusterBackupLocation].
package io.lumeo.cluster.backup;
