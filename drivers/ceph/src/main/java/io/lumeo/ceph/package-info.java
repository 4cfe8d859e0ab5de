/// The driver for Ceph RBD, which works through Ceph's own programs.
///
/// Start with [CephStorageSystem]; [CephPlanner] plans changes and [CephStepRunner] applies them.
/// See `docs/design/ceph.md`.
package io.lumeo.ceph;
