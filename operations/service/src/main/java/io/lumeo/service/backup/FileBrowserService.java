package io.lumeo.service.backup;

import io.lumeo.block.StorageException;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.common.text.Utf8Text;
import io.lumeo.filesystem.ExternalToolRunner;
import io.lumeo.filesystem.UntrustedFileCopy;
import io.lumeo.host.TemporaryMount;
import io.lumeo.service.ProgressActivity;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.VolumeLookup;
import io.lumeo.service.inventory.VolumeLister;
import io.lumeo.service.mount.AttachmentService;
import io.lumeo.service.snapshot.ResolvedSnapshot;
import io.lumeo.service.snapshot.RestorePath;
import io.lumeo.storage.naming.StorageAddress;
import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.NavigableMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Lists, reads and restores the files in a snapshot or backup. Each call mounts it read-only,
/// which requires root.
///
/// Whoever wrote the volume controls its file system, so no path may lead through a symbolic link
/// or `..`.
///
/// @param keyFile of an encrypted volume; null for those that this host knows
public record FileBrowserService(ServiceContext context, @Nullable Path keyFile) {
  /// The most entries in a listing.
  public static final int MAX_ENTRIES = 10_000;

  /// A snapshot or backup.
  public sealed interface FileSource {
    /// A snapshot on any system.
    record InSnapshot(StorageAddress address) implements FileSource {}

    /// A backup, by its name or ID.
    record InBackup(RepositoryOptions repository, String backup) implements FileSource {}
  }

  /// The type of a directory entry.
  public enum EntryType {
    DIRECTORY,
    FILE,
    SYMLINK,
    OTHER
  }

  /// A directory entry.
  ///
  /// @param name with `\xff` for each byte that is not UTF-8; such a file is read only as part of
  ///   its directory
  public record FileEntry(String name, EntryType type, long sizeBytes, Instant modifiedAt) {}

  /// A partition of a volume.
  public record PartitionEntry(int number, long sizeBytes) {}

  /// The content of a directory.
  ///
  /// @param partitions empty if the volume has no partition table
  /// @param entries directories first, then by name; empty until one of several partitions is
  ///   chosen
  /// @param truncated whether it has more than [#MAX_ENTRIES]
  public record DirectoryListing(
      List<PartitionEntry> partitions, List<FileEntry> entries, boolean truncated) {}

  private interface PathAction {
    void run(Path path) throws IOException;
  }

  /// Lists a directory.
  ///
  /// @param partition null if the volume has at most one, or to list them
  /// @throws IOException if the snapshot or backup cannot be read, or if the caller is not root, or
  ///   there is no such file system or directory
  public DirectoryListing list(FileSource source, @Nullable Integer partition, String path)
      throws IOException {
    var partitions = new ArrayList<PartitionEntry>();
    var entries = new ArrayList<FileEntry>();
    withImage(
        source,
        (device, sectorBytes) -> {
          var all = TemporaryMount.partitions(device, describe(source), sectorBytes, keyFile);
          all.tailMap(1)
              .forEach(
                  (number, part) -> partitions.add(new PartitionEntry(number, part.sizeBytes())));
          if (partition != null || all.size() == 1) {
            withPath(
                source,
                all,
                partition,
                path,
                directory -> {
                  require(EntryType.DIRECTORY, directory, path);
                  try (var files = Files.list(directory)) {
                    for (var file : files.limit(MAX_ENTRIES + 1L).toList()) {
                      entries.add(entry(file));
                    }
                  }
                });
          }
        });
    entries.sort(
        Comparator.comparing((FileEntry one) -> one.type() != EntryType.DIRECTORY)
            .thenComparing(FileEntry::name));
    return new DirectoryListing(
        partitions, entries.stream().limit(MAX_ENTRIES).toList(), entries.size() > MAX_ENTRIES);
  }

  /// Describes a regular file or a directory.
  ///
  /// @throws IOException if the snapshot or backup cannot be read, or if the caller is not root, or
  ///   there is no such regular file or directory
  public FileEntry find(FileSource source, @Nullable Integer partition, String path)
      throws IOException {
    var found = new ArrayList<FileEntry>();
    withRoot(source, partition, root -> found.add(entry(resolveContent(root, path))));
    return found.getFirst();
  }

  /// Writes a regular file, or a directory as a tar archive in which links remain links.
  ///
  /// @throws IOException if the snapshot or backup cannot be read, or if the caller is not root, or
  ///   there is no such regular file or directory
  public void write(FileSource source, @Nullable Integer partition, String path, OutputStream out)
      throws IOException {
    withRoot(
        source,
        partition,
        root -> {
          var file = resolveContent(root, path);
          if (Files.isDirectory(file)) {
            archive(root, path, out);
          } else {
            Files.copy(file, out);
          }
        });
  }

  /// Copies a file or directory to this machine with its attributes, and returns its new path. It
  /// appears only when it is complete, and replaces nothing. Not for remote callers.
  ///
  /// @param path see [RestorePath]
  /// @param target its new path, or an existing directory to put it in
  /// @param keepsPrivileges see [UntrustedFileCopy]
  /// @throws IOException if the snapshot or backup cannot be read, or if the caller is not root,
  ///   the file does not exist, or its new path does
  public Path restore(
      FileSource.InBackup source,
      @Nullable Integer partition,
      String path,
      Path target,
      boolean keepsPrivileges)
      throws IOException {
    var name = Path.of("/", path).normalize().getFileName();
    var result =
        (Files.isDirectory(target) && name != null ? target.resolve(name) : target)
            .toAbsolutePath()
            .normalize();
    if (Files.exists(result, LinkOption.NOFOLLOW_LINKS)) {
      throw new StorageException.AlreadyExists(
          "%s already exists and will not be overwritten; specify another target"
              .formatted(result));
    }
    if (!Files.isDirectory(result.resolveSibling(""))) {
      throw new StorageException.NotFound(
          "directory %s does not exist; create it first".formatted(result.getParent()));
    }
    context.requester().stop().arm();
    AttachmentService.requireRoot();
    new BackupAccessService(context, source.repository(), BackupAccessService.DEFAULT_CACHE_BYTES)
        .withBackup(
            source.backup(),
            backup ->
                (device, sectorBytes) ->
                    withPath(
                        source,
                        TemporaryMount.partitions(device, describe(source), sectorBytes, keyFile),
                        partition,
                        "/",
                        root -> {
                          var file = resolve(root, inVolume(backup.volumeUuid(), root, path));
                          if (!context.dryRun()) {
                            copy(file, result, keepsPrivileges);
                          }
                        }));
    return result;
  }

  /// A restore must work without the original storage, so that is queried only if a mount point
  /// could change the meaning of the path.
  private String inVolume(String volumeUuid, Path root, String given) throws IOException {
    var path = new RestorePath(given, Path.of("").toAbsolutePath().toString());
    Predicate<String> exists = candidate -> exists(root, candidate);
    if (exists.test(given) && path.candidates(path.parents()).stream().skip(1).noneMatch(exists)) {
      return given;
    }
    return path.resolve(mountPoints(volumeUuid), exists);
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

  private static boolean exists(Path root, String path) {
    try {
      resolve(root, path);
      return true;
    } catch (StorageException _) {
      // The caller reports this if no other reading of the path exists.
      return false;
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

  private static void archive(Path root, String path, OutputStream out) throws IOException {
    var tar =
        new ProcessBuilder(
                "tar",
                "--create",
                "--file=-",
                "--sparse",
                "--numeric-owner",
                "--mode=ug-s",
                "--null",
                "--no-unquote",
                "--files-from=-")
            .directory(root.toFile())
            .redirectError(ProcessBuilder.Redirect.DISCARD);
    tar.environment().remove("TAR_OPTIONS"); // they could make it follow links
    var process = new ExternalToolRunner().start("tar", tar);
    try (var archive = process.getInputStream()) {
      try (var names = process.getOutputStream()) {
        names.write(("./" + path.replaceFirst("^/+", "") + "\0").getBytes(StandardCharsets.UTF_8));
      }
      archive.transferTo(out);
      if (process.onExit().join().exitValue() != 0) {
        throw new StorageException.Unavailable(
            "cannot read all files in %s; verify the snapshot or backup"
                .formatted(HumanFormat.sanitize(path)));
      }
    } finally {
      process.destroyForcibly().onExit().join();
    }
  }

  private void withRoot(FileSource source, @Nullable Integer partition, PathAction action)
      throws IOException {
    withImage(
        source,
        (device, sectorBytes) ->
            withPath(
                source,
                TemporaryMount.partitions(device, describe(source), sectorBytes, keyFile),
                partition,
                "/",
                action));
  }

  private static Path resolveContent(Path root, String path) throws IOException {
    var file = resolve(root, path);
    if (entry(file).type() != EntryType.DIRECTORY) {
      require(EntryType.FILE, file, path);
    }
    return file;
  }

  private void withImage(FileSource source, BackupAccessService.ImageAction action)
      throws IOException {
    AttachmentService.requireRoot();
    switch (source) {
      case FileSource.InSnapshot(var address) ->
          SnapshotDiffService.withSnapshot(
              ResolvedSnapshot.find(context, VolumeLookup.snapshot(address)), action);
      case FileSource.InBackup(var repository, var backup) ->
          new BackupAccessService(context, repository, BackupAccessService.DEFAULT_CACHE_BYTES)
              .withImage(backup, action);
    }
  }

  private static void withPath(
      FileSource source,
      NavigableMap<Integer, TemporaryMount.Partition> partitions,
      @Nullable Integer partition,
      String path,
      PathAction action)
      throws IOException {
    var name = describe(source);
    try (var mount =
        TemporaryMount.open(
            BackupAccessService.partitionOf(name, partitions, partition), name, null)) {
      action.run(resolve(mount.directory(), path));
    }
  }

  private static String describe(FileSource source) {
    return switch (source) {
      case FileSource.InSnapshot(var address) -> address.toString();
      case FileSource.InBackup(_, var backup) -> backup;
    };
  }

  /// The mount is read-only, so nothing can change after these checks.
  static Path resolve(Path root, String path) throws StorageException {
    var current = root;
    for (var part : path.split("/", -1)) {
      if (part.equals("..") || part.indexOf(0) >= 0 || Files.isSymbolicLink(current)) {
        throw new StorageException.InvalidArgument(
            "the path %s is invalid, or leads through '..' or a symbolic link; specify the real path"
                .formatted(HumanFormat.sanitize(path)));
      }
      current = part.isEmpty() ? current : current.resolve(toFileName(part));
      if (!Files.exists(current, LinkOption.NOFOLLOW_LINKS)) {
        throw new StorageException.NotFound(
            "%s does not exist in the volume; specify the path from the root of its file system"
                .formatted(HumanFormat.sanitize(path)));
      }
    }
    return current;
  }

  private static void require(EntryType type, Path file, String path) throws IOException {
    if (entry(file).type() != type) {
      throw new StorageException.InvalidArgument(
          "%s is not a %s".formatted(HumanFormat.sanitize(path), JsonRecordMapper.enumName(type)));
    }
  }

  private static FileEntry entry(Path file) throws IOException {
    var found = Files.readAttributes(file, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
    var special = found.isSymbolicLink() ? EntryType.SYMLINK : EntryType.OTHER;
    return new FileEntry(
        Utf8Text.display(file.getName(file.getNameCount() - 1)),
        found.isDirectory()
            ? EntryType.DIRECTORY
            : found.isRegularFile() ? EntryType.FILE : special,
        found.size(),
        found.lastModifiedTime().toInstant());
  }

  /// Names are UTF-8 even if this process runs in the C locale, where only a URI can carry their
  /// bytes.
  private static Path toFileName(String name) {
    var escaped = HexFormat.of().withPrefix("%").formatHex(name.getBytes(StandardCharsets.UTF_8));
    return Path.of(URI.create("file:///" + escaped)).getName(0);
  }
}
