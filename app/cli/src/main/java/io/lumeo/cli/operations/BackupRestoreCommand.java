package io.lumeo.cli.operations;

import io.lumeo.block.StorageException;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.OperationResultRow;
import io.lumeo.cli.PasswordOptions;
import io.lumeo.cli.files.FileRestoreOptions;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.backup.BackupService;
import io.lumeo.service.backup.MachineRecoveryService;
import io.lumeo.service.backup.SnapshotCopyDestination;
import io.lumeo.service.files.FileRestoreService;
import io.lumeo.service.files.FileRestoreSpec;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.TimeExpression;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo backup restore`: one volume, one of its files, or all volumes with their configuration.
@Command(
    name = "restore",
    footer = {
      "",
      "A backup is restored as a snapshot, from which a volume is created. Only the data that differs from the pool's closest snapshot of the volume is downloaded. Nothing is overwritten. Repeat the command to resume an interrupted restore.",
      "",
      "With --all, omit BACKUP. It needs only the repository's address and password, lists what it cannot restore, and asks before it installs settings, mounts and grants."
    })
final class BackupRestoreCommand implements Callable<Integer> {
  private final CliSession session;

  @Parameters(index = "0", paramLabel = "REPOSITORY", description = BackupCommands.REPOSITORY)
  private String repository = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "BACKUP",
      description = "VOLUME@SNAPSHOT, a backup ID, or VOLUME@ and latest, a day or a time.")
  private @Nullable String backup;

  @Parameters(
      index = "2",
      arity = "0..1",
      paramLabel = "TARGET",
      description =
          "A directory (a pool is created if needed), a configured system, or HOST:[GROUP/POOL] (default: the default system). With --file, instead of --to: a new path or an existing directory.")
  private @Nullable String target;

  @Mixin private FileRestoreOptions restore = new FileRestoreOptions();

  @Option(
      names = "--salvage",
      description = "Restore what is intact of a damaged backup, and list the lost ranges.")
  private boolean salvage;

  @Option(
      names = "--all",
      description =
          "Restore every volume with its properties, and the configuration, policies and persistent mounts.")
  private boolean all;

  @Option(
      names = "--at",
      paramLabel = "TIME",
      description =
          "With --all: use the last backups up to a day or time, such as 2026-12-24 or 2026-12-24T18:00.")
  private @Nullable String at;

  @Option(
      names = "--from",
      paramLabel = "HOST",
      description = "With --all: the host or writer to restore, if the repository has several.")
  private @Nullable String from;

  @Option(
      names = "--adopt",
      description =
          "With --all: the original is gone, so continue and expire its backups (default: a rehearsal, which makes none).")
  private boolean adopt;

  @Option(
      names = "--volumes-only",
      description =
          "With --all: install no configuration, mounts or grants, and give the volumes new UUIDs.")
  private boolean volumesOnly;

  @Option(
      names = {"-y", "--yes"},
      description = "Do not ask for confirmation.")
  private boolean yes;

  @Mixin private PasswordOptions.ReadOptions access = new PasswordOptions.ReadOptions();
  @Mixin private BackupCommands.TransferOptions options = new BackupCommands.TransferOptions();

  /// The result of restoring files.
  ///
  /// @param path the first of `paths`
  record RestoredFile(String path, List<String> paths) {}

  BackupRestoreCommand(CliSession session) {
    this.session = session;
  }

  @Override
  public Integer call() throws IOException {
    reject(
        !all && (at != null || from != null || adopt || volumesOnly),
        "--at, --from, --adopt and --volumes-only require --all");
    var files = restore.spec().orElse(null);
    var volume = restore.to();
    reject(
        all && (files != null || volume != null || target != null),
        "--all takes only REPOSITORY and TARGET, and neither --file nor --to");
    reject(salvage && files != null, "--salvage restores volumes, not files; omit --file");
    reject(adopt && volumesOnly, "--adopt and --volumes-only are mutually exclusive");
    reject(
        files != null && volume != null && target != null, "specify the file's new path only once");
    var context = session.context(options, yes);
    if (all) {
      return restoreAll(context, backup);
    }
    if (backup == null) {
      throw new StorageException.InvalidArgument(
          "specify a backup, such as photos@latest, or --all");
    }
    return files == null ? restoreVolume(context, backup) : restoreFiles(context, backup, files);
  }

  private int restoreVolume(LocalServiceContext context, String name) throws IOException {
    var report =
        new BackupService(context)
            .restore(
                access.repository(repository),
                name,
                destination(context, name, target),
                restore.to(),
                salvage);
    if (salvage && !options.output().isHumanReadable()) {
      var rows = report.results().stream().map(OperationResultRow::of).toList();
      session.printer(options).document(new SalvageDocument(rows, report.lost()), () -> {});
      return OperationResultRow.exitCode(rows);
    }
    int code = session.print(options, report.results());
    printLost(report, name, report.lost());
    if (report.snapshot() != null) {

      printSteps(
          report,
          "The volume's name is in use, so no volume was created. Next:",
          List.of(
              options.command(RemedyAction.RESTORE_AS_VOLUME.of(report.snapshot()))
                  + " # as a new volume",
              options.command(RemedyAction.ROLL_BACK.of(report.snapshot()))
                  + " # over the present content"));
    }
    return code;
  }

  private int restoreFiles(LocalServiceContext context, String name, FileRestoreSpec files)
      throws IOException {
    var paths =
        new FileRestoreService(context, files)
                .fromBackup(
                    access.repository(repository), name, target == null ? null : Path.of(target))
                .stream()
                .map(Path::toString)
                .toList();
    var what = "%s as %s".formatted(String.join(", ", files.files()), String.join(", ", paths));
    return session.finish(
        options, "restore " + what, "restored " + what, new RestoredFile(paths.getFirst(), paths));
  }

  private int restoreAll(LocalServiceContext context, @Nullable String where) throws IOException {
    var report =
        new MachineRecoveryService(context)
            .recover(
                access.repository(repository),
                destination(context, "--all", where),
                new MachineRecoveryService.RecoveryOptions(
                    cutoff(), from, adopt, volumesOnly, salvage));
    if (!options.output().isHumanReadable()) {
      var rows = report.results().stream().map(OperationResultRow::of).toList();
      session
          .printer(options)
          .document(
              new RecoveryDocument(
                  rows,
                  report.programs(),
                  report.mounts(),
                  report.grants(),
                  report.differences(),
                  report.missingSecrets(),
                  report.withoutBackup(),
                  report.lost(),
                  report.nextSteps()),
              () -> {});
      return OperationResultRow.exitCode(rows);
    }
    int code = session.print(options, report.results());
    report.lost().forEach((name, ranges) -> printLost(report, name, ranges));
    printSteps(
        report, "These secrets are not in the backup. Supply them:", report.missingSecrets());
    printSteps(report, "Next:", report.nextSteps());
    return code;
  }

  /// The structured output of `--salvage`.
  record SalvageDocument(List<OperationResultRow> items, List<VolumeRange> lost) {}

  /// The structured output of `--all`.
  record RecoveryDocument(
      List<OperationResultRow> items,
      List<String> programs,
      List<String> mounts,
      List<String> grants,
      List<String> differences,
      List<String> missingSecrets,
      List<String> withoutBackup,
      Map<String, List<VolumeRange>> lost,
      List<String> nextSteps) {}

  private Instant cutoff() throws StorageException {
    try {
      return at == null
          ? Instant.MAX
          : TimeExpression.end(
              at, session.environment().time().instant().atZone(ZoneId.systemDefault()));
    } catch (StorageException.NotFound _) {
      throw new StorageException.InvalidArgument(
          "invalid time '%s'; write tuesday, 2026-12-24, 2026-12-24T18:00 or 2026-12-24T17:00:00Z"
              .formatted(HumanFormat.sanitize(String.valueOf(at))));
    }
  }

  private SnapshotCopyDestination destination(
      LocalServiceContext context, String name, @Nullable String where) throws IOException {
    return SnapshotCopyDestination.parseOrDefault(
        where, RemedyAction.RESTORE_BACKUP.of(repository, name), context);
  }

  private void printLost(Record report, String name, List<VolumeRange> lost) {
    printSteps(
        report,
        "These bytes of %s are lost, and have zeroes or wrong data; check its file system:"
            .formatted(name),
        lost.stream()
            .map(range ->
                "%d-%d (%s)"
                    .formatted(
                        range.offset(), range.end() - 1, HumanFormat.bytes(range.lengthBytes())))
            .toList());
  }

  private void printSteps(Record report, String title, List<String> steps) {
    if (options.output().isHumanReadable() && !steps.isEmpty()) {
      var printer = session.printer(options);
      printer.document(report, () -> printer.steps(title, steps));
    }
  }

  private static void reject(boolean isInvalid, String message) throws StorageException {
    if (isInvalid) {
      throw new StorageException.InvalidArgument(message);
    }
  }
}
