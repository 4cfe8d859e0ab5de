package io.lumeo.cli.operations;

import io.lumeo.audit.AuditResult;
import io.lumeo.block.StorageException;
import io.lumeo.service.audit.AuditService;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options that say which audit records to list.
final class AuditFilter {
  @Option(names = "--since", paramLabel = "TIME", description = "Only of the last 12h, 7d, …")
  private @Nullable Duration since;

  @Option(names = "--actor", paramLabel = "ACTOR", description = "Only by policy:ID, agent, …")
  private @Nullable String actor;

  @Option(
      names = "--verb",
      paramLabel = "VERB",
      description = "Only this, or all that begin so when it ends with a dot: snapshot.")
  private @Nullable String verb;

  @Option(
      names = "--target",
      paramLabel = "NAME",
      description = "Only about this name, address or uuid.")
  private @Nullable String target;

  @Option(
      names = "--result",
      paramLabel = "RESULT",
      converter = ResultWord.class,
      description = "Only with this result: done, partial, failed, refused, dry-run.")
  private @Nullable AuditResult result;

  @Option(
      names = "--limit",
      paramLabel = "N",
      defaultValue = "50",
      description = "At most so many (default: 50).")
  private int limit;

  /// @throws StorageException.InvalidArgument if the limit is negative
  AuditService.Filter filter() throws StorageException {
    if (limit < 0) {
      throw new StorageException.InvalidArgument(
          "--limit %d is negative; write how many records to show".formatted(limit));
    }
    return new AuditService.Filter(since, actor, verb, target, result, limit);
  }
}
