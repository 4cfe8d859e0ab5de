package io.lumeo.cli.operations;

import io.lumeo.block.StorageException;
import io.lumeo.cli.CliConfigurationOptions;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.PasswordOptions;
import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.service.backup.BackupService;
import io.lumeo.service.backup.RepositoryOptions;
import io.lumeo.service.backup.RepositoryUsage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo backup repository`: the named repositories of a configuration.
@Command(name = "repository", synopsisSubcommandLabel = "COMMAND")
final class RepositoryCommands {
  private static final List<Column<RepositoryRow>> COLUMNS =
      List.of(
          Column.text("NAME", RepositoryRow::name),
          Column.text("ADDRESS", RepositoryRow::address),
          Column.number(
              "SIZE",
              one ->
                  one.usage() == null ? "unavailable" : HumanFormat.bytes(one.usage().sizeBytes())),
          Column.number("FREE", one -> one.usage() == null ? null : free(one.usage())),
          Column.text("POLICIES", one -> String.join(", ", one.policies())));

  private final CliSession session;

  RepositoryCommands(CliSession session) {
    this.session = session;
  }

  /// A repository with its space.
  ///
  /// @param usage null if it is unavailable
  public record RepositoryRow(
      String name,
      String address,
      List<String> policies,
      boolean named,
      @Nullable RepositoryUsage usage) {}

  @Command(
      name = "list",
      description = "List the named repositories, with their size and free space.")
  void list(@Mixin CliConfigurationOptions options) throws IOException {
    var service = backups(options);
    var rows = new ArrayList<RepositoryRow>();
    for (var one : service.repositories()) {
      RepositoryUsage usage = null;
      try {
        usage = service.usage(new RepositoryOptions(one.address(), null, null, null, false));
      } catch (StorageException failure) {
        session.console().warn("%s: %s".formatted(one.name(), failure.getMessage()));
      }
      rows.add(new RepositoryRow(one.name(), one.address(), one.policies(), one.named(), usage));
    }
    session.printer(options).list(rows, COLUMNS);
  }

  @Command(name = "remove", description = "Remove a repository's name; its backups stay.")
  int remove(
      @Parameters(paramLabel = "NAME", description = "Name of the repository.") String name,
      @Mixin ConfigEditOptions options)
      throws IOException {
    var removed = backups(options).removeRepository(name, options.reason);
    return session.finish(
        options,
        "remove repository '%s'".formatted(name),
        "removed repository '%s'; its backups are still in %s".formatted(name, removed.address()),
        removed);
  }

  @Command(
      name = "trust",
      description = "Accept another repository at a known address.",
      footer = {
        "",
        "Backups refuse a repository that differs from the one that they went to before. Run this once for each disk of a rotation. A copied pool also refuses the repositories and copy targets of its original; run this for each if the original is gone."
      })
  int trust(
      @Parameters(paramLabel = "REPOSITORY", description = BackupCommands.REPOSITORY)
          String repository,
      @Mixin PasswordOptions password,
      @Option(
              names = {"-y", "--yes"},
              description =
                  "Do not ask before a copied pool takes over its original's destination.")
          boolean yes,
      @Mixin CliConfigurationOptions options)
      throws IOException {
    var address =
        new BackupService(session.context(options, yes))
            .trust(password.repository(repository, null));
    return session.finish(
        options,
        "trust " + address,
        address + " is now accepted as a destination",
        new BackupCommands.RepositoryAddress(address));
  }

  private BackupService backups(CliConfigurationOptions options) {
    return new BackupService(session.context(options));
  }

  private static String free(RepositoryUsage usage) {
    return usage.freeBytes() == null ? "not reported by S3" : HumanFormat.bytes(usage.freeBytes());
  }
}
