package io.lumeo.configuration.syntax;

import io.lumeo.common.text.UrlCredentialMasker;

/// A configuration error with its position.
///
/// @param line 1-based
/// @param column 1-based, in characters
/// @param path the key, such as `policies[databases].retention.daily`; empty for the file itself
/// @param message the problem and its fix, on one line and without secrets
public record Mistake(String file, int line, int column, String path, String message)
    implements Comparable<Mistake> {

  public Mistake {
    message = UrlCredentialMasker.mask(message);
  }

  /// By file, then by position.
  @Override
  public int compareTo(Mistake other) {
    return java.util.Comparator.comparing(Mistake::file)
        .thenComparingInt(Mistake::line)
        .thenComparingInt(Mistake::column)
        .thenComparing(Mistake::message)
        .compare(this, other);
  }

  /// In the form that editors jump to: `lumeo.yaml:12:5: hosts[db1].kind: …`.
  @Override
  public String toString() {
    return "%s:%d:%d: %s%s"
        .formatted(file, line, column, path.isEmpty() ? "" : path + ": ", message);
  }
}
