/// Backups, and the reconciliation of a restored state with the datanodes.
package io.lumeo.cluster.metadata.restore;
