/// Backups, restores, and detection of a rolled-back state.
///
/// Start with [RestoreLeaderRole].
package io.lumeo.cluster.master.restore;
