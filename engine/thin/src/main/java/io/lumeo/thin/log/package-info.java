/// The log of mappings that are not committed yet. See `docs/design/mapping-log.md`.
///
/// Start with [MappingLog].
package io.lumeo.thin.log;
