/// Reads and writes restic repositories of format version 2, as specified in the chapter
/// "References: Design" of restic's manual. See `docs/design/backups.md`.
///
/// Start with [ResticRepository].
package io.lumeo.copies.restic;
