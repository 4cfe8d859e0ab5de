/// Shows the files in the disk image of a snapshot or backup, read-only and for a short time. See
/// `docs/design/file-history.md`.
///
/// Start with [ImageMounter].
package io.lumeo.host.image;
