package io.lumeo.service.files;

import io.lumeo.block.StorageException;
import io.lumeo.changes.AuditIntent;
import io.lumeo.changes.ChangeService;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.filesystem.ExternalToolRunner;
import io.lumeo.filesystem.UntrustedFileCopy;
import io.lumeo.host.image.ImageMounter;
import io.lumeo.host.image.MountableImage;
import io.lumeo.service.ProgressActivity;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.VolumeLookup;
import io.lumeo.service.backup.BackupImageReader;
import io.lumeo.service.backup.RepositoryOptions;
import io.lumeo.service.backup.SnapshotImageReader;
import io.lumeo.service.inventory.VolumeLister;
import io.lumeo.service.mount.AttachmentService;
import io.lumeo.service.snapshot.ResolvedSnapshot;
import io.lumeo.service.snapshot.RestorePath;
import io.lumeo.service.snapshot.SnapshotOperationResults;
import io.lumeo.service.snapshot.SnapshotRestoreService;
import io.lumeo.storage.naming.StorageAddress;
import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Copies files and directories out of snapshots and backups, with their attributes. A copy appears
/// only when it is complete, and replaces nothing. Requires root. Not for remote callers.
public record FileRestoreService(ServiceContext context, FileRestoreSpec spec) {
  /// Restores files from a snapshot to a directory on its host. Those that the host's inspection
  /// cannot read, as in NTFS or LVM, are read by this machine and go to a directory here.
  ///
  /// @throws StorageException if the snapshot cannot be mounted or the directory is unusable
  public SnapshotOperationResults fromSnapshot(StorageAddress address)
      throws IOException, InterruptedException {
    if (spec.keyFile() == null) {
      return new SnapshotRestoreService(context)
          .files(address, spec.paths(), spec.to(), spec.keepsPrivileges(), this::copyHere);
    }
    var found = ResolvedSnapshot.find(context, VolumeLookup.snapshot(address));
    var copies = String.join(", ", copyHere(found, spec.paths()));
    return found.report(
        context.dryRun() ? found.dryRun("copy to " + copies) : found.done("copied to " + copies));
  }

  /// Restores files from a backup, and returns their new paths.
  ///
  /// @param target instead of the directory: an existing one, or the new path of a single file
  /// @throws IOException if the backup cannot be read, or if the caller is not root, a file does
  ///   not exist, or its new path does
  public List<Path> fromBackup(RepositoryOptions repository, String name, @Nullable Path target)
      throws IOException {
    context.requester().stop().arm();
    AttachmentService.requireRoot();
    try (var reader = new BackupImageReader(context, repository)) {
      var backup = reader.select(name);
      var system = repository.repository();
      var origin =
          new Origin(
              new StorageAddress(
                  Files.isDirectory(Path.of(system))
                      ? StorageAddress.systemOf(Path.of(system))
                      : system,
                  backup.volume()),
              backup.snapshot(),
              () -> mountPoints(backup.volumeUuid()));
      try (var mounter = ImageMounter.start()) {
        return reader.withImage(
            mounter, backup, spec.keyFile(), image -> copy(image, origin, spec.paths(), target));
      }
    }
  }

  /// The volume and snapshot that an image is of.
  private record Origin(
      StorageAddress volume, String snapshot, Supplier<List<String>> mountPoints) {}

  private List<String> copyHere(ResolvedSnapshot found, List<String> paths) throws IOException {
    context.requester().stop().arm();
    AttachmentService.requireRoot();
    var origin = new Origin(found.volumeAddress(), found.snapshot().name(), found::mountPoints);
    ChangeService.UnplannedChange<List<Path>> copy =
        () -> {
          try (var mounter = ImageMounter.start()) {
            return SnapshotImageReader.of(found)
                .withImage(
                    mounter, spec.keyFile(), _ -> {}, image -> copy(image, origin, paths, null));
          } catch (IOException e) {
            throw StorageException.from("restore the files", e);
          }
        };
    var author = context.author();
    var intent =
        new AuditIntent(
            author.actor(),
            author.source(),
            "snapshot.copy-out",
            found.host().name(),
            List.of(found.snapshot().uuid()));
    var reason = "%s out of %s".formatted(String.join(", ", paths), found.snapshot().name());
    var copies =
        context.dryRun()
            ? copy.run()
            : context.changes(found.configuration()).perform(intent, reason, copy);
    boolean isRemote = !found.host().settings().location().shell().destination().isEmpty();
    return copies.stream().map(path -> path + (isRemote ? " on this machine" : "")).toList();
  }

  /// Copies nothing unless every file is found and its new path is free.
  private List<Path> copy(
      MountableImage image, Origin origin, List<String> paths, @Nullable Path target)
      throws IOException {
    var directory =
        target != null
            ? target
            : Path.of(Objects.requireNonNullElse(spec.to(), "restored-" + origin.snapshot));
    boolean isNewName = target != null && !Files.isDirectory(target);
    var sources = new LinkedHashMap<Path, Path>();
    for (var path : paths) {
      var file = locate(image, origin, path);
      var name =
          file.getKey().path().equals("/")
              ? Path.of(origin.volume.path()).getFileName()
              : file.getValue().getFileName();
      var result = (isNewName ? directory : directory.resolve(name)).toAbsolutePath().normalize();
      if (Files.exists(result, LinkOption.NOFOLLOW_LINKS) || sources.containsKey(result)) {
        throw new StorageException.AlreadyExists(
            "%s already exists and will not be overwritten; specify another target"
                .formatted(result));
      }
      if (isNewName && !Files.isDirectory(result.resolveSibling(""))) {
        throw new StorageException.NotFound(
            "directory %s does not exist; create it first".formatted(result.getParent()));
      }
      sources.put(result, file.getValue());
    }
    if (!context.dryRun()) {
      if (target == null) {
        createDirectory(directory);
      }
      for (var file : sources.entrySet()) {
        copy(file.getValue(), file.getKey(), spec.keepsPrivileges());
      }
    }
    return List.copyOf(sources.keySet());
  }

  /// It is private, because copies keep their owners. The default name can be guessed, so another
  /// user may have put a link or a directory there.
  private void createDirectory(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      Files.createDirectories(directory.toAbsolutePath().resolveSibling(""));
      Files.createDirectory(
          directory,
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    }
    if (spec.to() == null
        && (Files.isSymbolicLink(directory)
            || !Files.getAttribute(directory, "unix:uid", LinkOption.NOFOLLOW_LINKS).equals(0))) {
      throw new StorageException.Refused(
          "%s is a symbolic link or belongs to another user; specify a directory with --to"
              .formatted(directory));
    }
  }

  private static Map.Entry<DiskPath, Path> locate(MountableImage image, Origin origin, String given)
      throws IOException {
    var problems = new LinkedHashSet<String>();
    var wanted = DiskPath.parse(given);
    if (wanted.partition() != null) {
      var _ = image.partition(wanted.partition());
    } else {
      wanted = new DiskPath(null, inVolume(image, origin, given));
    }
    var found = wanted.findIn(image, problems::add);
    if (found.size() > 1) {
      throw new StorageException.InvalidArgument(
          "%s exists in several file systems; specify one: %s"
              .formatted(
                  HumanFormat.sanitize(given),
                  found.keySet().stream()
                      .map(it -> HumanFormat.sanitize(it.toString()))
                      .collect(Collectors.joining(" or "))));
    }
    if (found.isEmpty()) {
      throw problems.isEmpty()
          ? new StorageException.NotFound(
              "%s does not exist in %s@%s"
                  .formatted(HumanFormat.sanitize(given), origin.volume.path(), origin.snapshot),
              SnapshotRestoreService.historyRemedy(origin.volume, given))
          : new StorageException.InvalidArgument(String.join("; ", problems));
    }
    return found.entrySet().iterator().next();
  }

  /// A restore must work without the original storage, so that is queried only if a mount point
  /// could change the meaning of the path.
  private static String inVolume(MountableImage image, Origin origin, String given)
      throws IOException {
    var path = new RestorePath(given, Path.of("").toAbsolutePath().toString());
    var existing = new HashSet<String>();
    for (var candidate : path.candidates(path.parents())) {
      // The caller reports the problems if no reading of the path exists.
      if (!new DiskPath(null, candidate).findIn(image, _ -> {}).isEmpty()) {
        existing.add(candidate);
      }
    }
    return Set.of(given).containsAll(existing) && !existing.isEmpty()
        ? given
        : path.resolve(origin.mountPoints.get(), existing::contains);
  }

  private List<String> mountPoints(String uuid) {
    try {
      return new VolumeLister(context)
          .list(null, false, volume -> volume.uuid().equals(uuid)).volumes().rows().stream()
              .flatMap(row -> row.mountPoints().stream())
              .toList();
    } catch (IOException failure) {
      context.warn(
          "cannot find the volume's mount point, so the path starts at its root: "
              + failure.getMessage());
      return List.of();
    }
  }

  private void copy(Path file, Path result, boolean keepsPrivileges) throws IOException {
    var tools = new ExternalToolRunner();
    var staging = Files.createTempDirectory(result.resolveSibling(""), ".lumeo-restore-");
    var output = staging.resolve("output");
    var copy = staging.resolve("copy");
    try (var _ =
            (Closeable)
                () ->
                    tools.runChecked("coreutils", List.of("rm", "-rf", "--", staging.toString()));
        var progress = context.progress(ProgressActivity.STEPS)) {
      var process =
          tools.start(
              "coreutils",
              new ProcessBuilder(UntrustedFileCopy.command(file.toString(), copy, keepsPrivileges))
                  .redirectErrorStream(true)
                  .redirectOutput(output.toFile()));
      try {
        while (!process.waitFor(Duration.ofMillis(200))
            && !context.requester().stop().isRequested()) {
          progress.report("copy the files", 0, 1);
        }
      } finally {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly().waitFor();
      }
      if (context.requester().stop().isRequested()) {
        throw new InterruptedIOException("interrupted");
      }
      if (process.exitValue() != 0) {
        throw new StorageException.Unavailable(
            "cannot restore %s: %s"
                .formatted(
                    result,
                    HumanFormat.sanitize(
                        new String(Files.readAllBytes(output), StandardCharsets.UTF_8)
                            .lines()
                            .findFirst()
                            .orElse("check the free space"))));
      }
      Files.move(copy, result);
      UntrustedFileCopy.describeDropped(
              new String(Files.readAllBytes(output), StandardCharsets.UTF_8),
              String.valueOf(result.getFileName()))
          .ifPresent(dropped -> context.warn("restored " + dropped));
      tools.runChecked("coreutils", List.of("sync", "--file-system", staging.toString()));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    }
  }
}
