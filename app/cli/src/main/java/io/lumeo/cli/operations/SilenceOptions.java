package io.lumeo.cli.operations;

import io.lumeo.service.monitoring.AlertService;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options that say which alerts a silence is for.
final class SilenceOptions {
  @Option(names = "--on", paramLabel = "HOST", description = "Only of this host, or db*.")
  private @Nullable String host;

  @Option(
      names = "--object",
      paramLabel = "OBJECT",
      description = "Only of this, as vg0/data, or vg0/*.")
  private @Nullable String object;

  @Option(
      names = "--rule",
      paramLabel = "RULE",
      description = "Only by this rule, as pool-data-full, or snapshot-*.")
  private @Nullable String rule;

  AlertService.Scope scope() {
    return new AlertService.Scope(host, object, rule);
  }
}
