package io.lumeo.service.snapshot;

import io.lumeo.agent.runs.SnapshotOperations;
import io.lumeo.block.StorageException;
import io.lumeo.changes.JobActionResult;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.OperationResult;
import io.lumeo.service.ProgressActivity;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.VolumeLookup;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Restores data from a snapshot: files, or a new volume.
public record SnapshotRestoreService(ServiceContext context) {
  /// Copies the files that the inspection on a snapshot's host cannot read.
  public interface FallbackCopier {
    /// Copies files, and returns where to.
    List<String> copy(ResolvedSnapshot snapshot, List<String> paths) throws IOException;
  }

  /// The next step after a file was not found in a snapshot or backup of a volume.
  public static Remedy historyRemedy(StorageAddress volume, String path) {
    return RemedyAction.SHOW_FILE_HISTORY
        .of(volume, path)
        .readOnly()
        .withInstruction("list the snapshots and backups that have it with: {command}");
  }

  /// Restores a snapshot to a new volume.
  public SnapshotOperationResults toNewVolume(StorageAddress address, String name)
      throws IOException {
    var found = ResolvedSnapshot.find(context, VolumeLookup.snapshot(address));
    new CopyIntegrityCheck(context).check(address.system(), found.inventory(), found.snapshot());
    try (var workspace = context.workspace(found.configuration())) {
      return found.report(
          found
              .operations(context, workspace)
              .createClone(found.host(), found.snapshot(), name, ProgressMonitor.none()));
    }
  }

  /// Copies files and directories out of a snapshot, without overwriting any. Requires root.
  ///
  /// @param to a directory on the host of the snapshot; null for `restored-SNAPSHOT`
  /// @param keepsPrivileges whether to keep setuid bits, file capabilities and device nodes
  /// @throws StorageException if the snapshot cannot be mounted or the directory is unusable
  public SnapshotOperationResults files(
      StorageAddress address,
      List<String> files,
      @Nullable String to,
      boolean keepsPrivileges,
      FallbackCopier fallback)
      throws IOException, InterruptedException {
    var found = ResolvedSnapshot.find(context, VolumeLookup.snapshot(address));
    try (var workspace = context.workspace(found.configuration())) {
      return found.report(
          copyOut(
              found.operations(context, workspace), found, files, to, keepsPrivileges, fallback));
    }
  }

  /// Copies one regular file of a snapshot into an existing file on this machine. Requires root.
  ///
  /// @throws StorageException if the snapshot or file does not exist
  public void download(StorageAddress address, String path, Path file) throws IOException {
    var found = ResolvedSnapshot.find(context, VolumeLookup.snapshot(address));
    try (var workspace = context.workspace(found.configuration());
        var progress = context.progress(ProgressActivity.STEPS)) {
      if (found.host().throughHelper()) {
        throw new StorageException.Denied("the root helper does not give access to volume content");
      }
      var inspection =
          found
              .operations(context, workspace)
              .download(found.host(), found.snapshot(), path, file, progress);
      if (inspection.copied().isEmpty()) {
        var reason = inspection.checks().getLast().detail();
        var message =
            "cannot download %s from %s: %s"
                .formatted(HumanFormat.sanitize(path), found.name(), reason);
        var remedy =
            RemedyAction.RESTORE_FILES.of().withInstruction("check the path, or use '{command}'");
        throw reason.equals(SnapshotInspectionReport.NOT_FOUND)
            ? new StorageException.NotFound(message, remedy)
            : new StorageException.Refused(message, remedy);
      }
    } catch (StorageException.Denied | StorageException.CommandFailed failure) {
      throw new StorageException.Unsupported(
          "this server cannot mount %s because mounting requires root: %s"
              .formatted(found.name(), failure.getMessage()),
          RemedyAction.RESTORE_FILES.of().withInstruction("use '{command}' as root"));
    }
  }

  private OperationResult copyOut(
      SnapshotOperations restores,
      ResolvedSnapshot found,
      List<String> files,
      @Nullable String to,
      boolean keepsPrivileges,
      FallbackCopier fallback)
      throws IOException, InterruptedException {
    if (found.host().throughHelper()) {
      throw new StorageException.Refused(
          "the root helper does not give access to volume content; run as root or add --sudo");
    }
    var named = Path.of(to == null ? "restored-" + found.snapshot().name() : to);
    var directory = named.isAbsolute() ? named : workingDirectory(found).resolve(named).normalize();
    if (context.dryRun()) {
      restores.restoreFiles(
          found.host(),
          found.snapshot(),
          files,
          directory,
          keepsPrivileges,
          ProgressMonitor.none());
      return found.dryRun("copy %s to %s".formatted(String.join(", ", files), directory));
    }
    boolean isNew = !run(found, "test", "-d", directory.toString()).succeeded();
    if (isNew) {
      // Private, because copies keep their owners.
      require(found, "mkdir", "-p", "-m", "700", directory.toString());
    }
    if (to == null) {
      requireOwn(found, directory);
    }
    List<String> paths;
    SnapshotInspectionReport inspection;
    try (var stop = SnapshotInspectionCanceler.arm(context.requester())) {
      paths = resolve(found, files, stop);
      inspection =
          restores.restoreFiles(
              found.host(), found.snapshot(), paths, directory, keepsPrivileges, stop);
    } finally {
      if (isNew) {
        run(found, "rmdir", directory.toString()); // succeeds only if nothing was copied
      }
    }
    return toResult(found, paths, inspection, fallback);
  }

  /// Translates paths under a mount point of the snapshot's volume. Only those need a look into the
  /// snapshot.
  private static List<String> resolve(
      ResolvedSnapshot found, List<String> files, ProgressMonitor progress)
      throws IOException, InterruptedException {
    var mountPoints = found.mountPoints();
    if (mountPoints.isEmpty()) {
      return files;
    }
    var directory = workingDirectory(found).toString();
    var paths = files.stream().map(file -> new RestorePath(file, directory)).toList();
    var candidates = paths.stream().flatMap(path -> path.candidates(mountPoints).stream()).toList();
    if (candidates.equals(files)) {
      return files;
    }
    var search =
        new SnapshotInspectionRequest(
            found.snapshot().uuid(), false, candidates, Map.of(), List.of(), null);
    var existing = found.host().system().data().inspect(search, progress).found(candidates);
    var resolved = new ArrayList<String>();
    for (var path : paths) {
      resolved.add(path.resolve(mountPoints, existing::contains));
    }
    return resolved;
  }

  /// The default directory's name can be guessed, so another user may have put a link or a
  /// directory there, as in `/tmp`, to read the copies or to have root write them anywhere.
  private static void requireOwn(ResolvedSnapshot found, Path directory)
      throws StorageException, InterruptedException {
    var path = directory.toString();
    if (!run(found, "test", "-O", path, "-a", "!", "-L", path).succeeded()) {
      throw new StorageException.Refused(
          "%s is a symbolic link or belongs to another user; specify a directory with --to"
              .formatted(directory));
    }
  }

  /// The caller's directory on this machine, the login's home on another.
  private static Path workingDirectory(ResolvedSnapshot found)
      throws StorageException, InterruptedException {
    return Path.of(require(found, "pwd").replaceFirst("\n$", ""));
  }

  private static String require(ResolvedSnapshot found, String... arguments)
      throws StorageException, InterruptedException {
    var result = run(found, arguments);
    if (!result.succeeded()) {
      throw new StorageException.CommandFailed(
          "%s; specify another directory with --to".formatted(result.errorLine()));
    }
    return result.stdout();
  }

  private static CommandResult run(ResolvedSnapshot found, String... arguments)
      throws StorageException, InterruptedException {
    try {
      return found.host().commands().run(HostCommand.of(List.of(arguments)));
    } catch (HostCommandException e) {
      throw new StorageException.CommandFailed(String.valueOf(e.getMessage()));
    }
  }

  private OperationResult toResult(
      ResolvedSnapshot found,
      List<String> paths,
      SnapshotInspectionReport inspection,
      FallbackCopier fallback) {
    var failures = new ArrayList<String>();
    var copies = new ArrayList<>(inspection.copied());
    var unreadable = new LinkedHashMap<String, String>();
    // There is one outcome for each path, in order.
    var remaining = paths.iterator();
    for (var check : inspection.checks()) {
      if (check.check().equals(SnapshotInspectionReport.PRIVILEGES)) {
        continue;
      }
      var path = remaining.hasNext() ? remaining.next() : null;
      var failure = check.check() + ": " + check.detail();
      if (path != null && check.verdict() == SnapshotInspectionReport.Verdict.NOT_VERIFIABLE) {
        unreadable.put(path, failure);
      } else if (path != null && check.detail().equals(SnapshotInspectionReport.NOT_FOUND)) {
        var history = historyRemedy(found.volumeAddress(), path);
        failures.add(failure + "; " + history.withDefaultOptions(context.commandOptions()).text());
      } else if (!check.passed()) {
        failures.add(failure);
      }
    }
    if (!unreadable.isEmpty()) {
      try {
        copies.addAll(fallback.copy(found, List.copyOf(unreadable.keySet())));
      } catch (IOException e) {
        if (!(e instanceof StorageException.NotFound
            || e instanceof StorageException.AlreadyExists)) {
          failures.addAll(unreadable.values());
        }
        failures.add(String.valueOf(e.getMessage()));
      }
    }
    var copied = copies.stream().map(file -> "copied to " + file).toList();
    var notices =
        inspection.checks().stream()
            .filter(check -> check.check().equals(SnapshotInspectionReport.PRIVILEGES))
            .map(check -> check.detail())
            .distinct()
            .toList();
    var message =
        String.join("; ", Stream.of(failures, copied, notices).flatMap(List::stream).toList());
    return failures.isEmpty()
        ? found.done(message)
        : OperationResult.of(
            found.system(), found.name(), new JobActionResult.Failed(message, false));
  }
}
