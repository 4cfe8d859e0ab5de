/// The sections of the configuration.
///
/// Start with [HostSettings] and [PolicySettings].
package io.lumeo.configuration.settings;
