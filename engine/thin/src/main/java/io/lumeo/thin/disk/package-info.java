/// The disks under a pool: their errors, and their replacement while the pool is in use.
///
/// Start with [PoolDisk].
package io.lumeo.thin.disk;
