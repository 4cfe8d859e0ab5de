/// The commands that run the container plug-ins, and the options that they share.
///
/// Start with [PluginCommands]. See `docs/design/plugins.md`.
package io.lumeo.plugins;
