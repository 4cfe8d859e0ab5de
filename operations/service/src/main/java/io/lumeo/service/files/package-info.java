/// The services for the files inside snapshots and backups: browsing, history, search and restore.
///
/// Start with [FileHistoryService]. See `docs/design/file-history.md`.
package io.lumeo.service.files;
