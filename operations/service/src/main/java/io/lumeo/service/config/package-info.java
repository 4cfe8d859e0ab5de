/// Finds configuration files, and validates, activates and rolls back their content.
///
/// Start with [ConfigurationService] and [ConfigurationFile].
package io.lumeo.service.config;
