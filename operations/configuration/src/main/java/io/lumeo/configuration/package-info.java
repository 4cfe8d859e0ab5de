/// Reads, validates and edits the YAML configuration, and keeps its history.
///
/// Start with [Configuration] and [ConfigurationReader].
package io.lumeo.configuration;
