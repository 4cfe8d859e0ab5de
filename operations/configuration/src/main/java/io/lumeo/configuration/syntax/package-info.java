/// YAML with source positions, and the types from which the parser and the schema are built.
package io.lumeo.configuration.syntax;
