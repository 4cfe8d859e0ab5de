/// The services that attach and mount volumes on this host, and change their encryption keys.
///
/// Start with [MountService]; plug-ins use [AttachmentService]. See `docs/design/attachments.md`.
package io.lumeo.service.mount;
