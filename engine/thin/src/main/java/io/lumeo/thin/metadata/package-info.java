/// The metadata of a pool in the dm-thin on-disk format.
///
/// Start with [PoolMetadata] and [Superblock].
package io.lumeo.thin.metadata;
