/// Turns volumes into block devices and mounts of this host. See `docs/design/attachments.md`.
///
/// Start with [VolumeMounter] and [DeviceAttacher].
package io.lumeo.host;
