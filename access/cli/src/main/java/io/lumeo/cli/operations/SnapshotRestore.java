package io.lumeo.cli.operations;

import io.lumeo.agent.ActionResult;
import io.lumeo.agent.runs.SnapshotOperations;
import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandFailure;
import io.lumeo.commands.CommandResult;
import io.lumeo.storage.Inspection;
import io.lumeo.storage.Progress;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Volume;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// `lumeo snapshot restore`: single files, a new volume, or the volume in place.
@Command(
    name = "restore",
    footer = {
      "",
      "Files are never overwritten. Getting them takes root.",
      "In place, what the volume holds now is kept in a snapshot first, and a volume that is in use"
          + " changes only when it is activated anew, which is said."
    })
final class SnapshotRestore extends SnapshotCommand {

  @Option(
      names = "--file",
      paramLabel = "PATH",
      description =
          "Copy this out, a file or folder from its root; 2:/PATH names a partition. May be repeated.")
  private List<String> files = new ArrayList<>();

  @Option(
      names = "--to",
      paramLabel = "DIR|NAME",
      description =
          "With --file, the folder to copy to, on the machine that has the snapshot (default:"
              + " restored-SNAPSHOT). Without, the name of a new volume.")
  private @Nullable String to;

  @Option(names = "--in-place", description = "Make the volume what the snapshot is.")
  private boolean inPlace;

  @Option(
      names = "--keep",
      description = "With --in-place, keep the snapshot, which a merge uses up; thin ones only.")
  private boolean keep;

  @Option(
      names = {"-y", "--yes"},
      description = "Do it without asking.")
  private boolean yes;

  SnapshotRestore(OperationsSession session) {
    super(session);
  }

  @Override
  public Integer call() throws StorageFailure, IOException, InterruptedException {
    check();
    var found = find();
    if (inPlace && !dryRun) {
      session
          .console()
          .requireConsent(
              yes,
              "restoring %s in place replaces what its volume holds now%s"
                  .formatted(found.name(), keep ? "" : ", and uses the snapshot up"));
    }
    try (var place = open(found)) {
      var changes = place.changes().guardedBy(found.guards());
      var restores =
          new SnapshotOperations(changes, place.recorder(), session.environment().actor(), "local");
      return print(
          found, files.isEmpty() ? found.line(volume(restores, found)) : files(restores, found));
    }
  }

  private void check() throws StorageException {
    if (inPlace == (to != null || !files.isEmpty())) {
      throw new StorageException.InvalidArgument(
          "say one of --file PATH for a file, --to NAME for a new volume, --in-place");
    }
    if (files.isEmpty() && to != null && to.contains("/")) {
      throw new StorageException.InvalidArgument(
          "%s is not the name of a volume; to copy into a folder, say what with --file PATH"
              .formatted(to));
    }
  }

  private ActionResult volume(SnapshotOperations restores, Found found)
      throws StorageFailure, IOException {
    if (to != null) {
      return restores.toNewVolume(found.host(), found.snapshot(), to, Progress.none());
    }
    return restores.inPlace(
        found.host(),
        found.inventory(),
        origin(found),
        found.snapshot(),
        keep,
        session.now(),
        Progress.none());
  }

  private static Volume origin(Found found) throws StorageFailure {
    return found.inventory().volumes().stream()
        .filter(volume -> volume.uuid().equals(found.snapshot().origin()))
        .findFirst()
        .orElseThrow(() ->
            new StorageFailure.NotFound(
                "what %s was taken of is no longer there; restore it --to a new volume"
                    .formatted(found.name())));
  }

  private RunLine files(SnapshotOperations restores, Found found)
      throws StorageFailure, IOException, InterruptedException {
    if (found.host().throughHelper()) {
      throw new StorageFailure.Refused(
          "root's helper hands out nothing that volumes hold; run this as root, or add --sudo");
    }
    var named = Path.of(to == null ? "restored-" + found.snapshot().name() : to);
    var folder = named.isAbsolute() ? named : workingFolder(found).resolve(named).normalize();
    if (dryRun) {
      restores.files(found.host(), found.snapshot(), files, folder, Progress.none());
      return found.would("copy %s to %s".formatted(String.join(", ", files), folder));
    }
    boolean isNew = !run(found, "test", "-d", folder.toString()).succeeded();
    if (isNew) {
      // Private, because copies keep their owners and setuid bits.
      require(found, "mkdir", "-p", "-m", "700", folder.toString());
    }
    if (to == null) {
      requireOwn(found, folder);
    }
    try (var stop = InspectionStop.arm(session.stop())) {
      return line(found, restores.files(found.host(), found.snapshot(), files, folder, stop));
    } finally {
      if (isNew) {
        run(found, "rmdir", folder.toString()); // succeeds only if nothing was copied
      }
    }
  }

  /// The default folder's name can be guessed, so another user may have put a link or a folder
  /// there, as in `/tmp`, to read the copies or to have root write them anywhere.
  private static void requireOwn(Found found, Path folder)
      throws StorageFailure, InterruptedException {
    var path = folder.toString();
    if (!run(found, "test", "-O", path, "-a", "!", "-L", path).succeeded()) {
      throw new StorageFailure.Refused(
          "%s is a link or another user's, so nothing is copied there; name a folder with --to"
              .formatted(folder));
    }
  }

  /// The caller's folder on this machine, the login's home on another.
  private static Path workingFolder(Found found) throws StorageFailure, InterruptedException {
    return Path.of(require(found, "pwd").replaceFirst("\n$", ""));
  }

  private static String require(Found found, String... words)
      throws StorageFailure, InterruptedException {
    var result = run(found, words);
    if (!result.succeeded()) {
      throw new StorageFailure.CommandFailed(
          "%s; name another folder with --to".formatted(result.complaint()));
    }
    return result.stdout();
  }

  private static CommandResult run(Found found, String... words)
      throws StorageFailure, InterruptedException {
    try {
      return found.host().commands().run(io.lumeo.commands.Command.of(List.of(words)));
    } catch (CommandFailure e) {
      throw new StorageFailure.CommandFailed(String.valueOf(e.getMessage()));
    }
  }

  private static RunLine line(Found found, Inspection inspection) {
    var missed =
        inspection.findings().stream()
            .filter(finding -> !finding.passed())
            .map(finding -> finding.check() + ": " + finding.detail())
            .toList();
    var copied = inspection.copied().stream().map(file -> "copied to " + file).toList();
    var what = String.join("; ", Stream.concat(missed.stream(), copied.stream()).toList());
    return missed.isEmpty() ? found.done(what) : found.line(new ActionResult.Failed(what, false));
  }
}
