/// Volumes by name: the catalog, and the operations that keep it consistent with the pool.
///
/// Start with [ThinVolumeManager].
package io.lumeo.thin.volume;
