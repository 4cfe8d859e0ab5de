package io.lumeo.configuration.syntax;

/// The name and content of one configuration file.
///
/// @param file its `/`-separated path relative to the main file's directory, as used in messages
///   and the history
public record ConfigSourceFile(String file, String text) {}
