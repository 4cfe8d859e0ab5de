/// The services for backups, machine recovery, replication, migrations and scrubs.
///
/// Start with [BackupService], [SnapshotCopyService] or [MigrationService]. See
/// `docs/design/backups.md`.
package io.lumeo.service.backup;
