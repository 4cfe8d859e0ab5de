/// The commands for policies, backups, replication, monitoring, the audit log and the
/// configuration.
///
/// Start with [CliCommandRegistry], which also registers the commands of the other packages.
package io.lumeo.cli.operations;
