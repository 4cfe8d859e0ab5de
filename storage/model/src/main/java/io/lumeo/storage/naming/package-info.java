/// Addresses and names of volumes and snapshots, and their resolution.
///
/// Start with [StorageAddress] and [VolumeNameResolver].
package io.lumeo.storage.naming;
