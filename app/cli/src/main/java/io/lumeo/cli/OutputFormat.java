package io.lumeo.cli;

import io.lumeo.common.json.JsonRecordMapper;

/// The values of `--output`.
public enum OutputFormat {
  TABLE,
  WIDE,
  JSON,
  YAML,
  CSV;

  public boolean isHumanReadable() {
    return switch (this) {
      case TABLE, WIDE -> true;
      case JSON, YAML, CSV -> false;
    };
  }

  @Override
  public String toString() {
    return JsonRecordMapper.enumName(this);
  }
}
