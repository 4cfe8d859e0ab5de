/// Backups, and the reconciliation of a restored state with the datanodes.
///
/// Start with [BackupRestoreState].
package io.lumeo.cluster.metadata.restore;
