/// The commands that every kind of storage shares: volumes, snapshots, pools, plans and the trash.
///
/// Start with [StorageCommandRegistry].
package io.lumeo.cli.storage;
