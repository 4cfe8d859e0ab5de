package io.lumeo.cli.operations;

import io.lumeo.cli.ByteSize;
import io.lumeo.cli.CliConfigurationOptions;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.service.backup.BackupService;
import io.lumeo.service.backup.RepositorySpec;
import io.lumeo.service.backup.RepositoryView;
import io.lumeo.storage.StorageSystemException;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo backup repository`: the named repositories of a configuration.
@Command(name = "repository", synopsisSubcommandLabel = "COMMAND")
final class RepositoryCommands {
  private static final List<Column<RepositoryView>> COLUMNS =
      List.of(
          Column.text("NAME", RepositoryView::name),
          Column.text("ADDRESS", RepositoryView::address),
          Column.text("POLICIES", one -> String.join(", ", one.policies())));

  private final CliSession session;

  RepositoryCommands(CliSession session) {
    this.session = session;
  }

  @Command(
      name = "add",
      description = "Add a named repository, and create it if needed.",
      footer = {
        "",
        "The password, and an S3 key in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, are stored in private files. Keep a copy of the password on another machine: without it, the backups are lost."
      })
  int add(
      @Parameters(
              index = "0",
              paramLabel = "NAME",
              description = "Name for policies and backup commands.")
          String name,
      @Parameters(
              index = "1",
              paramLabel = "ADDRESS",
              description = "A directory, s3://BUCKET/PREFIX or s3:https://HOST/BUCKET/PREFIX.")
          String address,
      @Option(
              names = "--upload-limit",
              paramLabel = "SIZE",
              description = "Upload at most SIZE per second.")
          @Nullable ByteSize uploadLimit,
      @Mixin PasswordOptions password,
      @Mixin ConfigEditOptions options)
      throws StorageSystemException, IOException {
    var variables = session.environment().environment();
    var spec =
        RepositorySpec.of(
            name,
            address,
            password.repository(address, null).password(variables),
            uploadLimit == null ? null : uploadLimit.bytes(),
            variables);
    var added = backups(options).addRepository(spec, options.reason);
    return session.finish(
        options,
        "add repository '%s' at %s".formatted(name, added.address()),
        "added repository '%1$s' at %2$s; use it with 'lumeo policy add VOLUME --daily --backup %1$s'"
            .formatted(name, added.address()),
        added);
  }

  @Command(name = "list", description = "List the configured repositories.")
  void list(@Mixin CliConfigurationOptions options) throws IOException {
    session.printer(options).list(backups(options).repositories(), COLUMNS);
  }

  @Command(name = "remove", description = "Remove a repository's name; its backups stay.")
  int remove(
      @Parameters(paramLabel = "NAME", description = "Name of the repository.") String name,
      @Mixin ConfigEditOptions options)
      throws StorageSystemException, IOException {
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
        "Backups refuse a repository that differs from the one that they went to before. Run this once for each disk of a rotation."
      })
  int trust(
      @Parameters(paramLabel = "REPOSITORY", description = BackupCommands.REPOSITORY)
          String repository,
      @Mixin PasswordOptions password,
      @Mixin CliConfigurationOptions options)
      throws StorageSystemException, IOException {
    var address = backups(options).trust(password.repository(repository, null));
    return session.finish(
        options,
        "trust " + address,
        "backups now accept the repository in " + address,
        new BackupCommands.RepositoryAddress(address));
  }

  private BackupService backups(CliConfigurationOptions options) {
    return new BackupService(session.context(options));
  }
}
