/// YAML with source positions, and the types from which the parser and the schema are built.
///
/// Start with [ConfigSection].
package io.lumeo.configuration.syntax;
