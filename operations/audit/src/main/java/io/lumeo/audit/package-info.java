/// The hash-chained audit log, with its search index, verification and reserved disk space.
///
/// Start with [AuditLog] and [AuditEntry]. See `docs/design/audit.md`.
package io.lumeo.audit;
