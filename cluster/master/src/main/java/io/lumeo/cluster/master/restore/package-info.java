/// Backups, restores, and detection of a rolled-back state.
package io.lumeo.cluster.master.restore;
