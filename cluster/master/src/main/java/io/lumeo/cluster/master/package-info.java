/// A master's settings, its state machine and the backup from which it is restored. The leader's
/// work is in the subpackages.
///
/// Start with [io.lumeo.cluster.master.server.Master]. See `docs/design/cluster.md`.
package io.lumeo.cluster.master;
