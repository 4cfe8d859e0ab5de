package io.lumeo.cli.operations;

import io.lumeo.audit.AuditResult;
import io.lumeo.block.StorageException;
import io.lumeo.service.audit.AuditService;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options that say which audit records to list.
final class AuditFilterOptions {
  @Option(
      names = "--since",
      paramLabel = "TIME",
      description = "Show only this recent period, such as 12h or 7d.")
  private @Nullable Duration since;

  @Option(
      names = "--actor",
      paramLabel = "ACTOR",
      description = "Filter by actor, such as agent or policy:ID.")
  private @Nullable String actor;

  @Option(
      names = "--verb",
      paramLabel = "VERB",
      description = "Filter by action. A trailing dot matches a prefix, as in 'snapshot.'.")
  private @Nullable String verb;

  @Option(
      names = "--target",
      paramLabel = "NAME",
      description = "Filter by object name, address or UUID.")
  private @Nullable String target;

  @Option(
      names = "--result",
      paramLabel = "RESULT",
      converter = AuditResultConverter.class,
      description = "Filter by result: done, partial, failed, refused or dry-run.")
  private @Nullable AuditResult result;

  @Option(
      names = "--limit",
      paramLabel = "N",
      defaultValue = "50",
      description = "Maximum number of records (default: 50).")
  private int limit;

  @Option(
      names = {"-a", "--all"},
      description = "Include start records and bookkeeping, as JSON and YAML always do.")
  private boolean all;

  /// @throws StorageException.InvalidArgument if the limit is negative
  AuditService.AuditFilter filter(boolean isTable) throws StorageException {
    if (limit < 0) {
      throw new StorageException.InvalidArgument(
          "--limit %d is negative; specify how many records to show".formatted(limit));
    }
    return new AuditService.AuditFilter(since, actor, verb, target, result, limit, isTable && !all);
  }
}
