/// The services that edit and run snapshot policies and growth rules, and check the health of
/// backups.
///
/// Start with [PolicyService] and [PolicyRunService].
package io.lumeo.service.policy;
