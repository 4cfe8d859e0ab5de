package io.lumeo.cli.operations;

import io.lumeo.service.monitoring.SilenceScope;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options that say which alerts a silence is for.
final class AlertSilenceOptions {
  @Option(
      names = "--on",
      paramLabel = "SYSTEM",
      description = "System name or pattern, such as db*.")
  private @Nullable String host;

  @Option(
      names = "--object",
      paramLabel = "OBJECT",
      description = "Object name or pattern, such as vg0/*.")
  private @Nullable String object;

  @Option(
      names = "--rule",
      paramLabel = "RULE",
      description = "Rule name or pattern, such as snapshot-*.")
  private @Nullable String rule;

  SilenceScope scope() {
    return new SilenceScope(host, object, rule);
  }
}
