package io.lumeo.cli.operations;

import io.lumeo.block.StorageException;
import io.lumeo.cli.ByteSize;
import io.lumeo.cli.CliConfigurationOptions;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.DurationConverter;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.PasswordOptions;
import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.cli.StorageSystemOptions;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.common.text.UrlCredentialMasker;
import io.lumeo.copies.objects.ObjectLockRequest;
import io.lumeo.copies.restic.RepositoryChecker.DataSample;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.backup.BackupAccessService;
import io.lumeo.service.backup.BackupImportService;
import io.lumeo.service.backup.BackupService;
import io.lumeo.service.backup.BackupView;
import io.lumeo.service.backup.ClusterBackupView;
import io.lumeo.service.backup.RepositoryOptions;
import io.lumeo.service.backup.RepositorySpec;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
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
    addMethodSubcommands = false,
    footer = {
      "",
      "A named repository has its password and credentials stored. Otherwise the password comes from --password-file, --password-command, or restic's variables RESTIC_PASSWORD_FILE, RESTIC_PASSWORD_COMMAND and RESTIC_PASSWORD. If you lose it, the backups are lost. S3 credentials come from the standard AWS settings, such as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY."
    })
final class BackupCommands {
  static final String REPOSITORY =
      "A name from 'backup init', a directory, s3://BUCKET/PREFIX, or an s3:, sftp: or rest: address of restic.";
  private static final String BACKUP = "VOLUME@SNAPSHOT, VOLUME@latest, or a backup ID.";
  private static final String UPLOAD_LIMIT = "Upload at most SIZE per second.";
  private static final String CACHE_SIZE =
      "Size of the cache in the temporary directory (default: 1G).";

  private static final List<Column<BackupView>> COLUMNS =
      List.of(
          Column.text("BACKUP", BackupView::name),
          Column.text("ID", BackupView::shortId),
          Column.text("TAKEN", backup -> backup.takenAt().truncatedTo(ChronoUnit.SECONDS)),
          Column.number("SIZE", backup -> HumanFormat.bytes(backup.sizeBytes())),
          Column.number("DATA", backup -> HumanFormat.bytes(backup.dataBytes())),
          Column.text("HOST", BackupView::host),
          Column.text("POLICY", BackupView::policy),
          Column.text("VERIFIED", BackupCommands::verification),
          Column.text("NOTE", BackupCommands::note),
          Column.text("WRITER", BackupView::writer).ifWide(),
          Column.text("OWNED", (BackupView backup) -> backup.owned() ? "yes" : "no").ifWide());

  private static final List<Column<ClusterBackupView>> CLUSTER_COLUMNS =
      List.of(
          Column.text("CLUSTER BACKUP", ClusterBackupView::name),
          Column.text("TAKEN", backup -> backup.takenAt().truncatedTo(ChronoUnit.SECONDS)),
          Column.text("HOST", ClusterBackupView::host),
          Column.text("ID", ClusterBackupView::id).ifWide(),
          Column.text("WRITER", ClusterBackupView::writer).ifWide());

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

  /// The result of creating or trusting a repository.
  record RepositoryAddress(String repository) {}

  record RemovedLocks(int removed) {}

  @Command(
      name = "init",
      description = "Create a repository or connect to one, and optionally name it.",
      footer = {
        "",
        "With a new name, the password, and an S3 key in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, are stored in private files. Keep a copy of the password on another machine: without it, the backups are lost. Without a new name, this also replaces a lost repository, after confirmation."
      })
  int init(
      @Parameters(
              index = "0",
              paramLabel = "REPOSITORY",
              description = "A name for policies and backup commands, or just the address.")
          String repository,
      @Parameters(
              index = "1",
              arity = "0..1",
              paramLabel = "ADDRESS",
              description =
                  "For a new name: a directory, s3://BUCKET/PREFIX, or an s3:, sftp: or rest: address of restic.")
          @Nullable String address,
      @Option(
              names = "--upload-limit",
              paramLabel = "SIZE",
              description = UPLOAD_LIMIT,
              converter = ByteSize.RateConverter.class)
          @Nullable ByteSize uploadLimit,
      @Mixin PasswordOptions password,
      @Option(
              names = {"-y", "--yes"},
              description = "Do not ask before a lost repository is replaced.")
          boolean yes,
      @Mixin ConfigEditOptions options)
      throws IOException {
    if (address == null) {
      if (uploadLimit != null) {
        throw new StorageException.InvalidArgument(
            "--upload-limit is stored with a name; specify a name and an address");
      }
      var ready =
          new BackupService(session.context(options, yes))
              .initialize(password.repository(repository, null));
      return session.finish(
          options,
          "initialize the repository " + ready,
          "the repository %s is ready".formatted(ready),
          new RepositoryAddress(ready));
    }
    var variables = session.environment().environment();
    var given = password.repository(address, null);
    var typed =
        given.hasPassword(variables)
            ? Optional.<String>empty()
            : session.console().askPassword("The repository's password");
    var spec =
        RepositorySpec.of(
            repository,
            address,
            typed.isPresent() ? typed.get() : given.password(variables),
            uploadLimit == null ? null : uploadLimit.bytes(),
            variables);
    var added = backups(options).addRepository(spec, options.reason);
    var next =
        added.warning() == null
            ? RemedyAction.BACK_UP_DAILY
                .of("", repository)
                .withInstruction("use it with '{command}'")
            : RemedyAction.ADD_REPOSITORY
                .of()
                .withInstruction("add one elsewhere with '{command}'");
    return session.finish(
        options,
        "add repository '%s' at %s".formatted(repository, added.address()),
        "added repository '%s' at %s; %s"
            .formatted(
                repository, added.address(), next.withOptions(options.commandOptions()).text()),
        added);
  }

  @Command(
      name = "create",
      description = "Back up a snapshot, or a new snapshot of a volume.",
      footer = {
        "",
        "The first backup creates the repository. The snapshot taken of a volume replaces that of its previous backup. While an earlier snapshot that was backed up still exists, only the changes are read. Repeat the command to resume an interrupted backup."
      })
  int create(
      @Parameters(
              index = "0",
              paramLabel = "ADDRESS",
              description = "[SYSTEM:][POOL/]VOLUME[@SNAPSHOT]")
          StorageAddress address,
      @Parameters(index = "1", paramLabel = "REPOSITORY", description = REPOSITORY)
          String repository,
      @Option(
              names = "--upload-limit",
              paramLabel = "SIZE",
              description = UPLOAD_LIMIT,
              converter = ByteSize.RateConverter.class)
          @Nullable ByteSize uploadLimit,
      @Option(
              names = "--lock-for",
              converter = DurationConverter.Retention.class,
              paramLabel = "TIME",
              description = "Protect the backup with S3 Object Lock for TIME, such as 30d.")
          @Nullable Duration lockFor,
      @Option(
              names = "--lock-mode",
              paramLabel = "MODE",
              defaultValue = "compliance",
              description = "Object Lock mode: governance or compliance (default).")
          ObjectLockRequest.Mode lockMode,
      @Option(
              names = "--salvage",
              description = "Replace unreadable data by zeroes instead of failing, and list it.")
          boolean salvage,
      @Mixin PasswordOptions password,
      @Mixin TransferOptions options)
      throws IOException {
    var retention =
        lockFor == null
            ? null
            : ObjectLockRequest.of(lockMode, session.environment().time().instant(), lockFor);
    return session.print(
        options,
        backups(options)
            .create(password.repository(repository, uploadLimit), address, retention, salvage)
            .results());
  }

  @Command(name = "list", description = "List backups, oldest first.")
  int list(
      @Parameters(paramLabel = "REPOSITORY", description = REPOSITORY) String repository,
      @Mixin PasswordOptions.ReadOptions access,
      @Mixin CliConfigurationOptions options)
      throws IOException {
    var listing = backups(options).list(access.repository(repository));
    var printer = session.printer(options);
    printer.document(
        Stream.concat(listing.backups().stream(), listing.clusterBackups().stream()).toList(),
        () -> {
          if (!listing.backups().isEmpty() || listing.clusterBackups().isEmpty()) {
            printer.table(listing.backups(), COLUMNS);
          }
          if (!listing.clusterBackups().isEmpty()) {
            printer.table(listing.clusterBackups(), CLUSTER_COLUMNS);
          }
        });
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
      @Mixin CliConfigurationOptions options)
      throws IOException {
    var report =
        backups(options)
            .verify(
                access.repository(repository),
                Objects.requireNonNullElse(names, List.of()),
                sample);
    var printer = session.printer(options);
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
      @Option(
              names = "--key-file",
              paramLabel = "FILE",
              description = "Key of an encrypted volume (default: those used on this host before).")
          @Nullable Path keyFile,
      @Option(names = "--cache-size", paramLabel = "SIZE", description = CACHE_SIZE)
          @Nullable ByteSize cacheSize,
      @Mixin PasswordOptions.ReadOptions access,
      @Mixin CliConfigurationOptions options)
      throws IOException {
    access(options, access.repository(repository), cacheSize)
        .mount(
            name,
            mountPoint,
            partition,
            keyFile,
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
      @Mixin PasswordOptions.ReadOptions access,
      @Mixin CliConfigurationOptions options)
      throws IOException {
    access(options, access.repository(repository), cacheSize)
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
      throws IOException {
    var forgotten =
        new BackupService(session.context(options, yes))
            .forget(password.repository(repository, null), names);
    var what = String.join(", ", forgotten);
    return session.finish(
        options,
        "delete " + what,
        "deleted %s; '%s' frees the space"
            .formatted(
                what,
                options.command(
                    RemedyAction.PRUNE_BACKUPS.of(UrlCredentialMasker.mask(repository)))),
        forgotten);
  }

  @Command(name = "prune", description = "Free the data that no backup uses, and repair the index.")
  int prune(
      @Parameters(paramLabel = "REPOSITORY", description = REPOSITORY) String repository,
      @Option(
              names = "--upload-limit",
              paramLabel = "SIZE",
              description = UPLOAD_LIMIT,
              converter = ByteSize.RateConverter.class)
          @Nullable ByteSize uploadLimit,
      @Mixin PasswordOptions password,
      @Mixin ModifyOptions options)
      throws IOException {
    var result = backups(options).prune(password.repository(repository, uploadLimit));
    var freed = HumanFormat.bytes(result.freedBytes());
    var copied = HumanFormat.bytes(result.copiedBytes());
    return session.finish(
        options,
        "free %s and repack %s".formatted(freed, copied),
        "%s freed, %s repacked".formatted(freed, copied),
        result);
  }

  @Command(
      name = "import",
      description = "Convert the backups that release 0.1.0 wrote to a bucket.",
      footer = {"", "The bucket is not changed. Backups in its trash are left out."})
  int importBackups(
      @Parameters(
              index = "0",
              paramLabel = "SOURCE",
              description = "s3://BUCKET/PREFIX, or a directory with a copy of it.")
          String source,
      @Parameters(index = "1", paramLabel = "REPOSITORY", description = REPOSITORY)
          String repository,
      @Option(
              names = "--cluster",
              description = "Import a cluster's data backups; REPOSITORY is then a directory.")
          boolean cluster,
      @Mixin PasswordOptions password,
      @Mixin TransferOptions options)
      throws IOException {
    var service = new BackupImportService(session.context(options), source);
    return session.print(
        options,
        cluster
            ? service.importCluster(repository)
            : service.importVolumes(password.repository(repository, null)));
  }

  @Command(
      name = "unlock",
      description = "Remove the locks of processes that have died.",
      footer = {
        "",
        "Other commands do this too. A lock from another machine counts as dead after 30 minutes."
      })
  int unlock(
      @Parameters(paramLabel = "REPOSITORY", description = REPOSITORY) String repository,
      @Option(
              names = "--all",
              description = "Also remove the locks of processes that may be alive.")
          boolean all,
      @Option(
              names = {"-y", "--yes"},
              description = "Do not ask for confirmation.")
          boolean yes,
      @Mixin PasswordOptions password,
      @Mixin CliConfigurationOptions options)
      throws IOException {
    int removed =
        new BackupService(session.context(options, yes))
            .unlock(password.repository(repository, null), all);
    var printer = session.printer(options);
    printer.document(
        new RemovedLocks(removed),
        () -> printer.line("removed " + HumanFormat.count(removed, "lock")));
    return ExitCode.OK.code();
  }

  private BackupAccessService access(
      CliConfigurationOptions options, RepositoryOptions repository, @Nullable ByteSize cacheSize) {
    return new BackupAccessService(
        session.context(options),
        repository,
        cacheSize == null ? BackupAccessService.DEFAULT_CACHE_BYTES : cacheSize.bytes());
  }

  private BackupService backups(CliConfigurationOptions options) {
    return new BackupService(session.context(options));
  }

  private static String verification(BackupView backup) {
    var last = backup.verification();
    if (last == null) {
      return "-";
    }
    return last.damaged()
        ? "DAMAGED"
        : LocalDate.ofInstant(last.at(), ZoneOffset.UTC) + (last.complete() ? "" : " (sample)");
  }

  private static @Nullable String note(BackupView backup) {
    var damage = backup.damage();
    if (damage != null) {
      return damage.describe();
    }
    if (backup.salvaged()) {
      return "salvaged from a damaged snapshot";
    }
    return backup.crashConsistent() ? "crash-consistent" : null;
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
