package io.lumeo.configuration.syntax;

import io.lumeo.common.text.UrlCredentialMasker;

/// A configuration error with its position.
///
/// @param line 1-based
/// @param column 1-based, in characters
/// @param path the key, such as `policies[databases].retention.daily`; empty for the file itself
/// @param message the problem and its fix, on one line and without secrets
public record ConfigError(String file, int line, int column, String path, String message)
    implements Comparable<ConfigError> {

  public ConfigError {
    message = UrlCredentialMasker.mask(message);
  }

  /// Orders errors by file, then by position.
  @Override
  public int compareTo(ConfigError other) {
    return java.util.Comparator.comparing(ConfigError::file)
        .thenComparingInt(ConfigError::line)
        .thenComparingInt(ConfigError::column)
        .thenComparing(ConfigError::message)
        .compare(this, other);
  }

  /// Formats the error so that editors can jump to it: `lumeo.yaml:12:5: hosts[db1].kind: …`.
  @Override
  public String toString() {
    return "%s:%d:%d: %s%s"
        .formatted(file, line, column, path.isEmpty() ? "" : path + ": ", message);
  }
}
