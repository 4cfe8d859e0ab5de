/// Turns volumes into block devices and mounts of this host. See `docs/design/attachments.md`.
package io.lumeo.host;
