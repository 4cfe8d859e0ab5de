package io.lumeo.cli.operations;

import io.lumeo.cli.ByteSize;
import io.lumeo.cli.CliConfigurationOptions;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.OutputOption;
import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.cli.StorageSystemOptions;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.copies.backup.VolumeBackup;
import io.lumeo.copies.objects.ObjectLockRequest;
import io.lumeo.copies.restic.RepositoryChecker.DataSample;
import io.lumeo.service.backup.BackupAccessService;
import io.lumeo.service.backup.BackupService;
import io.lumeo.service.backup.RepositoryOptions;
import io.lumeo.service.backup.RepositoryService;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.service.local.StorageSystemSelector;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

/// `lumeo backup`: encrypted backups of volumes in a restic repository.
@Command(
    name = "backup",
    synopsisSubcommandLabel = "COMMAND",
    footer = {
      "",
      "The password comes from --password-file, --password-command, or restic's variables RESTIC_PASSWORD_FILE, RESTIC_PASSWORD_COMMAND and RESTIC_PASSWORD. If you lose it, the backups are lost. S3 credentials come from the standard AWS settings, such as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY."
    })
final class BackupCommands {
  private static final String REPOSITORY =
      "A directory, s3://BUCKET/PREFIX or s3:https://HOST/BUCKET/PREFIX.";
  private static final String BACKUP = "VOLUME@SNAPSHOT, VOLUME@latest, or a backup ID.";
  private static final String UPLOAD_LIMIT = "Upload at most SIZE per second.";
  private static final String CACHE_SIZE =
      "Size of the cache in the temporary directory (default: 1G).";

  private static final List<Column<VolumeBackup>> COLUMNS =
      List.of(
          Column.text("BACKUP", VolumeBackup::name),
          Column.text("ID", VolumeBackup::shortId),
          Column.text("TAKEN", backup -> backup.takenAt().truncatedTo(ChronoUnit.SECONDS)),
          Column.number("SIZE", backup -> HumanFormat.bytes(backup.sizeBytes())),
          Column.number("DATA", backup -> HumanFormat.bytes(backup.dataBytes())),
          Column.text("HOST", VolumeBackup::host),
          Column.text("POLICY", VolumeBackup::policy));

  private final CliSession session;

  BackupCommands(CliSession session) {
    this.session = session;
  }

  /// The options of commands that modify a repository. The configuration selects the audit log.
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

  /// The options of commands that read or write a storage system.
  static final class TransferOptions extends StorageSystemOptions {
    @Option(
        names = {"-n", "--dry-run"},
        description = "Show the changes without applying them.")
    boolean dryRun;

    @Override
    public boolean isDryRun() {
      return dryRun;
    }
  }

  /// The result of creating a repository.
  record CreatedRepository(String repository) {}

  @Command(name = "init", description = "Create an empty repository.")
  void init(
      @Parameters(paramLabel = "REPOSITORY", description = REPOSITORY) String repository,
      @Mixin PasswordOptions password,
      @Mixin OutputOption output)
      throws StorageSystemException {
    var name =
        new RepositoryService(context(output), password.repository(repository, null)).create();
    output.to(session.console()).document(new CreatedRepository(name), () -> {});
  }

  @Command(
      name = "create",
      description = "Back up a snapshot, or a new snapshot of a volume.",
      footer = {
        "",
        "The repository is created if needed. While an earlier snapshot that was backed up still exists, only the changes are read. Repeat the command to resume an interrupted backup."
      })
  int create(
      @Parameters(
              index = "0",
              paramLabel = "ADDRESS",
              description = "[SYSTEM:][POOL/]VOLUME[@SNAPSHOT]")
          StorageAddress address,
      @Parameters(index = "1", paramLabel = "REPOSITORY", description = REPOSITORY)
          String repository,
      @Option(names = "--upload-limit", paramLabel = "SIZE", description = UPLOAD_LIMIT)
          @Nullable ByteSize uploadLimit,
      @Option(
              names = "--lock-for",
              paramLabel = "TIME",
              description = "Protect the backup with S3 Object Lock for TIME, such as 30d.")
          @Nullable Duration lockFor,
      @Option(
              names = "--lock-mode",
              paramLabel = "MODE",
              defaultValue = "compliance",
              description = "Object Lock mode: governance or compliance (default).")
          ObjectLockRequest.Mode lockMode,
      @Mixin PasswordOptions password,
      @Mixin TransferOptions options)
      throws StorageSystemException, IOException {
    var retention =
        lockFor == null
            ? null
            : ObjectLockRequest.of(lockMode, session.environment().time().instant(), lockFor);
    return session.print(
        options,
        new BackupService(session.context(options), password.repository(repository, uploadLimit))
            .create(address, retention));
  }

  @Command(name = "list", description = "List backups, oldest first.")
  int list(
      @Parameters(paramLabel = "REPOSITORY", description = REPOSITORY) String repository,
      @Mixin PasswordOptions.ReadOptions access,
      @Mixin OutputOption output)
      throws StorageSystemException {
    var listing = new RepositoryService(context(output), access.repository(repository)).list();
    output.to(session.console()).list(listing.backups(), COLUMNS);
    listing.unreadable().values().forEach(session.console()::warn);
    return (listing.unreadable().isEmpty() ? ExitCode.OK : ExitCode.DAMAGED).code();
  }

  @Command(
      name = "verify",
      description = "Read backups and verify their checksums.",
      footer = {
        "",
        "Each damaged object is listed with the backups that it affects, and the exit code is then 14. Later backups do not refer to it. To repair a backup, create it again."
      })
  int verify(
      @Parameters(index = "0", paramLabel = "REPOSITORY", description = REPOSITORY)
          String repository,
      @Parameters(
              index = "1..*",
              paramLabel = "BACKUP",
              description = "The backups to verify (default: all).")
          @Nullable List<String> names,
      @Option(
              names = "--sample",
              paramLabel = "N/M",
              defaultValue = "1/1",
              converter = SampleConverter.class,
              description = "Read only the Nth of M parts of the data.")
          DataSample sample,
      @Mixin PasswordOptions.ReadOptions access,
      @Mixin OutputOption output)
      throws StorageSystemException {
    var report =
        new RepositoryService(context(output), access.repository(repository))
            .verify(Objects.requireNonNullElse(names, List.of()), sample);
    var printer = output.to(session.console());
    int affected = report.affectedIds().size();
    printer.document(
        report,
        () -> {
          report.damage().forEach(object -> printer.line(object.describe()));
          printer.line(
              "backups verified: %d, damaged: %d; %s read"
                  .formatted(report.verified(), affected, HumanFormat.bytes(report.readBytes())));
        });
    return (report.damage().isEmpty() ? ExitCode.OK : ExitCode.DAMAGED).code();
  }

  @Command(
      name = "restore",
      description = "Restore a backup as a snapshot, and create a volume from it.",
      footer = {
        "",
        "Only the data that differs from the pool's closest snapshot of the volume is downloaded. Nothing is overwritten. Repeat the command to resume an interrupted restore."
      })
  int restore(
      @Parameters(index = "0", paramLabel = "REPOSITORY", description = REPOSITORY)
          String repository,
      @Parameters(index = "1", paramLabel = "BACKUP", description = BACKUP) String name,
      @Parameters(
              index = "2",
              arity = "0..1",
              paramLabel = "TARGET",
              description =
                  "A directory (a pool is created if needed), a configured system, or HOST:[GROUP/POOL] (default: the default system).")
          @Nullable String target,
      @Option(
              names = "--to",
              paramLabel = "NAME",
              description = "Name of the new volume (default: its original name, if that is free).")
          @Nullable String volume,
      @Mixin PasswordOptions.ReadOptions access,
      @Mixin TransferOptions options)
      throws StorageSystemException, IOException {
    var report =
        new BackupService(session.context(options), access.repository(repository))
            .restore(name, target, volume);
    int code = session.print(options, report.results());
    if (report.snapshot() != null && options.output().isHumanReadable()) {
      var printer = session.printer(options);
      var restore = "lumeo snapshot restore " + report.snapshot().quoted();
      printer.document(
          report,
          () ->
              printer.steps(
                  "The volume's name is in use, so no volume was created. Next:",
                  List.of(
                      restore + " --to NAME # as a new volume",
                      restore + " --in-place # over the present content")));
    }
    return code;
  }

  @Command(
      name = "mount",
      description = "Mount a backup read-only, until Ctrl-C.",
      footer = {"", "Data is downloaded as it is read. Requires root."})
  void mount(
      @Parameters(index = "0", paramLabel = "REPOSITORY", description = REPOSITORY)
          String repository,
      @Parameters(index = "1", paramLabel = "BACKUP", description = BACKUP) String name,
      @Parameters(index = "2", paramLabel = "DIRECTORY", description = "The mount point.")
          Path mountPoint,
      @Option(
              names = "--partition",
              paramLabel = "N",
              description = "The partition to mount, if there are several.")
          @Nullable Integer partition,
      @Option(names = "--cache-size", paramLabel = "SIZE", description = CACHE_SIZE)
          @Nullable ByteSize cacheSize,
      @Mixin PasswordOptions.ReadOptions access)
      throws StorageSystemException, IOException {
    access(access.repository(repository), cacheSize)
        .mount(
            name,
            mountPoint,
            partition,
            () ->
                session
                    .console()
                    .print(
                        "%s is mounted at %s; press Ctrl-C to unmount it\n"
                            .formatted(name, mountPoint)));
  }

  @Command(
      name = "export",
      description = "Serve a backup over NBD, until Ctrl-C.",
      footer = {"", "Prints the NBD URI. Data is downloaded as it is read."})
  void export(
      @Parameters(index = "0", paramLabel = "REPOSITORY", description = REPOSITORY)
          String repository,
      @Parameters(index = "1", paramLabel = "BACKUP", description = BACKUP) String name,
      @Option(
              names = "--socket",
              paramLabel = "PATH",
              description = "The Unix socket to listen on (default: a temporary one).")
          @Nullable Path socket,
      @Option(
              names = "--writable",
              description =
                  "Accept up to 16G of writes, so that a guest can boot; they are discarded.")
          boolean writable,
      @Option(names = "--cache-size", paramLabel = "SIZE", description = CACHE_SIZE)
          @Nullable ByteSize cacheSize,
      @Mixin PasswordOptions.ReadOptions access)
      throws StorageSystemException, IOException {
    access(access.repository(repository), cacheSize)
        .export(name, socket, writable, address -> session.console().print(address + "\n"));
  }

  @Command(name = "forget", description = "Delete backups permanently; prune frees their space.")
  int forget(
      @Parameters(index = "0", paramLabel = "REPOSITORY", description = REPOSITORY)
          String repository,
      @Parameters(index = "1..*", arity = "1..*", paramLabel = "BACKUP", description = BACKUP)
          List<String> names,
      @Option(
              names = {"-y", "--yes"},
              description = "Do not ask for confirmation.")
          boolean yes,
      @Mixin PasswordOptions password,
      @Mixin ModifyOptions options)
      throws StorageSystemException, IOException {
    var forgotten =
        new RepositoryService(session.context(options, yes), password.repository(repository, null))
            .forget(names);
    var what = String.join(", ", forgotten);
    return session.finish(
        options,
        "delete " + what,
        "deleted %s; 'lumeo backup prune' frees the space".formatted(what),
        forgotten);
  }

  @Command(name = "prune", description = "Free the data that no backup uses, and repair the index.")
  int prune(
      @Parameters(paramLabel = "REPOSITORY", description = REPOSITORY) String repository,
      @Option(names = "--upload-limit", paramLabel = "SIZE", description = UPLOAD_LIMIT)
          @Nullable ByteSize uploadLimit,
      @Mixin PasswordOptions password,
      @Mixin ModifyOptions options)
      throws StorageSystemException, IOException {
    var result =
        new RepositoryService(
                session.context(options), password.repository(repository, uploadLimit))
            .prune();
    var freed = HumanFormat.bytes(result.freedBytes());
    var copied = HumanFormat.bytes(result.copiedBytes());
    return session.finish(
        options,
        "free %s and repack %s".formatted(freed, copied),
        "%s freed, %s repacked".formatted(freed, copied),
        result);
  }

  private BackupAccessService access(RepositoryOptions repository, @Nullable ByteSize cacheSize) {
    return new BackupAccessService(
        context(new OutputOption()),
        repository,
        cacheSize == null ? BackupAccessService.DEFAULT_CACHE_BYTES : cacheSize.bytes());
  }

  private LocalServiceContext context(OutputOption output) {
    return session.context(StorageSystemSelector.DEFAULT, output, false, false);
  }

  /// Parses `3/20`.
  static final class SampleConverter implements ITypeConverter<DataSample> {
    @Override
    public DataSample convert(String text) {
      var parts = text.split("/", 2);
      if (!text.matches("[1-9]\\d{0,5}/[1-9]\\d{0,5}")
          || Integer.parseInt(parts[0]) > Integer.parseInt(parts[1])) {
        throw new TypeConversionException(
            "'%s' is not a sample; write N/M with N from 1 to M, such as 3/20".formatted(text));
      }
      return new DataSample(Integer.parseInt(parts[0]), Integer.parseInt(parts[1]));
    }
  }
}
