package io.lumeo.cli.operations;

import io.lumeo.cli.CliConfigurationOptions;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.OutputOption;
import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.copies.buckets.SnapshotBackup;
import io.lumeo.copies.buckets.TrashedBackup;
import io.lumeo.service.backup.BackupBucketService;
import io.lumeo.service.local.StorageSystemSelector;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.plan.Change;
import java.io.IOException;
import java.time.temporal.ChronoUnit;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo bucket`: manages the backups in an S3 bucket.
@Command(
    name = "bucket",
    synopsisSubcommandLabel = "COMMAND",
    footer = {
      "",
      "Use 'lumeo snapshot copy' to create and restore backups. Credentials and the"
          + " endpoint come from the standard AWS settings, such as AWS_ACCESS_KEY_ID,"
          + " AWS_SECRET_ACCESS_KEY and AWS_ENDPOINT_URL."
    })
final class BucketBackupCommands {
  private static final String URL_HELP = "s3://BUCKET/PREFIX";
  private static final String BACKUP_HELP = "VOLUME@SNAPSHOT, VOLUME@latest, or a backup ID.";
  private static final List<Column<SnapshotBackup>> COLUMNS =
      List.of(
          Column.text("BACKUP", copy -> copy.manifest().name()),
          Column.text("ID", SnapshotBackup::shortId),
          Column.text("TAKEN", copy -> copy.manifest().takenAt().truncatedTo(ChronoUnit.SECONDS)),
          Column.number("SIZE", copy -> HumanFormat.bytes(copy.manifest().sizeBytes())),
          Column.number("DATA", copy -> HumanFormat.bytes(copy.manifest().dataBytes())));

  private final CliSession session;

  BucketBackupCommands(CliSession session) {
    this.session = session;
  }

  /// The options of commands that modify a bucket. The configuration selects the audit log.
  static class ModifyOptions extends CliConfigurationOptions {
    @Option(
        names = {"-n", "--dry-run"},
        description = "Show the changes without applying them.")
    boolean dryRun;

    @Override
    public boolean isDryRun() {
      return dryRun;
    }
  }

  /// The options of commands that delete backups.
  static final class DeleteOptions extends ModifyOptions {
    @Option(
        names = {"-y", "--yes"},
        description = "Do not ask for confirmation.")
    boolean yes;
  }

  @Command(name = "list", description = "List backups, oldest first.")
  int list(
      @Parameters(paramLabel = "URL", description = URL_HELP) String url,
      @Option(names = "--trash", description = "List the backups in the trash.") boolean trash,
      @Mixin OutputOption output)
      throws StorageSystemException {
    try (var bucket = open(url, output)) {
      var contents = bucket.contents();
      var printer = output.to(session.console());
      if (trash) {
        printer.list(contents.trash(), trashColumns());
      } else {
        printer.list(contents.backups(), COLUMNS);
      }
      contents.unreadable().values().forEach(session.console()::warn);
      return (contents.unreadable().isEmpty() ? ExitCode.OK : ExitCode.FAILED).code();
    }
  }

  private static List<Column<TrashedBackup>> trashColumns() {
    return List.of(
        Column.text("BACKUP", it -> it.backup().manifest().name()),
        Column.text("ID", it -> it.backup().shortId()),
        Column.number("DATA", it -> HumanFormat.bytes(it.backup().manifest().dataBytes())),
        Column.text("UNTIL", it -> it.expiresAt().truncatedTo(ChronoUnit.SECONDS)));
  }

  @Command(name = "verify", description = "Read a backup and verify its checksums.")
  void verify(
      @Parameters(index = "0", paramLabel = "URL", description = URL_HELP) String url,
      @Parameters(index = "1", paramLabel = "BACKUP", description = BACKUP_HELP) String name,
      @Mixin OutputOption output)
      throws StorageSystemException {
    try (var bucket = open(url, output)) {
      var copy = bucket.verify(name);
      var manifest = copy.manifest();
      var message =
          "%s verified: %s read"
              .formatted(manifest.name(), HumanFormat.bytes(manifest.dataBytes()));
      output.to(session.console()).done(message, copy);
    }
  }

  @Command(name = "delete", description = "Move backups to the bucket's trash for 7 days.")
  int delete(
      @Parameters(index = "0", paramLabel = "URL", description = URL_HELP) String url,
      @Parameters(index = "1..*", arity = "1..*", paramLabel = "BACKUP", description = BACKUP_HELP)
          List<String> names,
      @Option(
              names = "--now",
              description = "Delete permanently, and free the chunks that no other backup uses.")
          boolean now,
      @Mixin DeleteOptions options)
      throws StorageSystemException, IOException {
    try (var bucket = BackupBucketService.open(session.context(options, options.yes), url)) {
      return now
          ? printDeleted(options, bucket.name(), bucket.delete(names))
          : printTrashed(options, bucket.name(), bucket.trash(names));
    }
  }

  @Command(name = "restore", description = "Restore a backup from the bucket's trash.")
  int restore(
      @Parameters(index = "0", paramLabel = "URL", description = URL_HELP) String url,
      @Parameters(index = "1", paramLabel = "BACKUP", description = BACKUP_HELP) String name,
      @Mixin ModifyOptions options)
      throws StorageSystemException, IOException {
    try (var bucket = BackupBucketService.open(session.context(options), url)) {
      var copy = bucket.restore(name);
      var what = copy.manifest().name();
      return session.finish(
          options,
          "restore %s from the trash of %s".formatted(what, bucket.name()),
          what + " restored",
          copy);
    }
  }

  @Command(
      name = "prune",
      description = "Delete expired backups from the trash, and free unused chunks.")
  int prune(
      @Parameters(paramLabel = "URL", description = URL_HELP) String url,
      @Mixin DeleteOptions options)
      throws StorageSystemException, IOException {
    try (var bucket = BackupBucketService.open(session.context(options, options.yes), url)) {
      return printDeleted(options, bucket.name(), bucket.prune());
    }
  }

  private BackupBucketService open(String url, OutputOption output) throws StorageSystemException {
    return BackupBucketService.open(
        session.context(StorageSystemSelector.DEFAULT, output, false, false), url);
  }

  private int printDeleted(
      ModifyOptions options, String bucket, BackupBucketService.DeletedBackups deleted) {
    var bytes = HumanFormat.bytes(deleted.freed().bytes());
    return session.finish(
        options,
        "delete %s in %s, and free %s".formatted(deleted.description(), bucket, bytes),
        "deleted %s: %s freed".formatted(deleted.description(), bytes),
        deleted.freed());
  }

  private int printTrashed(ModifyOptions options, String bucket, List<SnapshotBackup> copies) {
    var what = String.join(", ", copies.stream().map(copy -> copy.manifest().name()).toList());
    var printer = session.printer(options);
    if (options.dryRun) {
      return printer.dryRun("move %s to the trash of %s".formatted(what, bucket));
    }
    printer.document(
        copies,
        () -> {
          printer.line(
              "moved %s to the trash; after %d days 'lumeo bucket prune' frees the space"
                  .formatted(what, Change.Trash.DEFAULT_RETENTION.toDays()));
          for (var copy : copies) {
            printer.line(
                "to undo: lumeo bucket restore %s %s"
                    .formatted(HumanFormat.shellQuote(bucket), copy.shortId()));
          }
        });
    return ExitCode.OK.code();
  }
}
