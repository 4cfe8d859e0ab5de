package io.lumeo.cli;

import io.lumeo.common.json.Records;

/// How results are printed: for people, or for programs.
public enum OutputFormat {
  TABLE,
  WIDE,
  JSON,
  YAML,
  CSV;

  /// Whether a person reads it.
  public boolean isForPeople() {
    return switch (this) {
      case TABLE, WIDE -> true;
      case JSON, YAML, CSV -> false;
    };
  }

  @Override
  public String toString() {
    return Records.word(this);
  }
}
