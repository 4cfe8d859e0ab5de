package io.lumeo.cli;

import io.lumeo.service.SizeChange;
import picocli.CommandLine.ITypeConverter;

/// Parses a new size, or a signed difference.
final class SizeChangeConverter implements ITypeConverter<SizeChange> {

  @Override
  public SizeChange convert(String text) {
    var sign = text.startsWith("+") ? 1 : text.startsWith("-") ? -1 : 0;
    return new SizeChange(
        sign, new ByteSize.Converter().convert(sign == 0 ? text : text.substring(1)).bytes());
  }
}
