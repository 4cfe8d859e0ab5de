/// Migrations of volumes between systems.
///
/// Start with [VolumeMigrator].
package io.lumeo.agent.migration;
