/// Searches and verifies the audit log, and resolves the UUIDs in its records to names.
///
/// Start with [AuditService].
package io.lumeo.service.audit;
