package io.lumeo.cli.operations;

import io.lumeo.audit.AuditResult;
import java.util.Arrays;
import java.util.stream.Collectors;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/// Parses an audit result, such as `dry-run`.
final class AuditResultConverter implements ITypeConverter<AuditResult> {
  @Override
  public AuditResult convert(String text) {
    for (var result : AuditResult.values()) {
      if (result.label().equals(text)) {
        return result;
      }
    }
    throw new TypeConversionException(
        "'%s' is not one of %s"
            .formatted(
                text,
                Arrays.stream(AuditResult.values())
                    .map(AuditResult::label)
                    .collect(Collectors.joining(", "))));
  }
}
