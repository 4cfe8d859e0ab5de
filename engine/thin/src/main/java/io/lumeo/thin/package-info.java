/// Thin pools and their devices: the I/O path, snapshots, commits and free space.
///
/// Start with [ThinPool] and [ThinDevice]. See `docs/design/io-path.md`.
package io.lumeo.thin;
