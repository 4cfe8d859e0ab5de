package io.lumeo.service.files;

import io.lumeo.block.StorageException;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.common.text.Utf8Text;
import io.lumeo.filesystem.ExternalToolRunner;
import io.lumeo.host.image.ImageMounter;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.VolumeLookup;
import io.lumeo.service.backup.BackupAccessService;
import io.lumeo.service.backup.BackupImageReader;
import io.lumeo.service.backup.RepositoryOptions;
import io.lumeo.service.backup.SnapshotImageReader;
import io.lumeo.service.mount.AttachmentService;
import io.lumeo.service.snapshot.ResolvedSnapshot;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Lists and reads the files in a snapshot or backup. Each call mounts it read-only, which requires
/// root.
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
  ///
  /// @param content its type as `blkid` names it; empty if that recognizes nothing
  public record PartitionEntry(int number, long sizeBytes, String content) {}

  /// The content of a directory.
  ///
  /// @param partitions empty if the volume has no partition table
  /// @param entries directories first, then by name; empty until one of several partitions is
  ///   chosen
  /// @param truncated whether it has more than [#MAX_ENTRIES]
  public record DirectoryListing(
      List<PartitionEntry> partitions, List<FileEntry> entries, boolean truncated) {}

  /// Lists a directory.
  ///
  /// @param partition null if the volume has at most one, or to list them
  /// @throws IOException if the snapshot or backup cannot be read, or if the caller is not root, or
  ///   there is no such file system or directory
  public DirectoryListing list(FileSource source, @Nullable Integer partition, String path)
      throws IOException {
    return withImage(
        source,
        image -> {
          var partitions =
              image.partitions().stream()
                  .filter(it -> it.number() > 0)
                  .map(it -> new PartitionEntry(it.number(), it.range().lengthBytes(), it.type()))
                  .toList();
          var entries =
              partition == null && partitions.size() > 1
                  ? List.<FileEntry>of()
                  : entries(image.root(image.partition(partition)), path);
          return new DirectoryListing(
              partitions,
              entries.stream().limit(MAX_ENTRIES).toList(),
              entries.size() > MAX_ENTRIES);
        });
  }

  /// Describes a regular file or a directory.
  ///
  /// @throws IOException if the snapshot or backup cannot be read, or if the caller is not root, or
  ///   there is no such regular file or directory
  public FileEntry find(FileSource source, @Nullable Integer partition, String path)
      throws IOException {
    return withImage(
        source, image -> entry(resolveContent(image.root(image.partition(partition)), path)));
  }

  /// Writes a regular file, or a directory as a tar archive in which links remain links.
  ///
  /// @throws IOException if the snapshot or backup cannot be read, or if the caller is not root, or
  ///   there is no such regular file or directory
  public void write(FileSource source, @Nullable Integer partition, String path, OutputStream out)
      throws IOException {
    withImage(
        source,
        image -> {
          var root = image.root(image.partition(partition));
          var file = resolveContent(root, path);
          if (Files.isDirectory(file)) {
            archive(root, path, out);
          } else {
            Files.copy(file, out);
          }
          return true;
        });
  }

  /// Mounts a snapshot's file system read-only, until the caller's stop signal. Not for remote
  /// callers.
  ///
  /// @param partition 0 if the volume has none
  /// @throws IOException if the snapshot cannot be read, or if the caller is not root, or there is
  ///   no such file system
  public void mount(StorageAddress snapshot, int partition, Path mountPoint, Runnable onReady)
      throws IOException {
    context.requireNoDryRun("mounting a partition");
    context.requester().stop().arm();
    withImage(
        new FileSource.InSnapshot(snapshot),
        BackupAccessService.mountUntilStopped(context, partition, mountPoint, onReady));
  }

  private <T> T withImage(FileSource source, ImageMounter.ImageFunction<T> function)
      throws IOException {
    AttachmentService.requireRoot();
    return switch (source) {
      case FileSource.InSnapshot(var address) -> {
        var found = ResolvedSnapshot.find(context, VolumeLookup.snapshot(address));
        try (var mounter = ImageMounter.start()) {
          yield SnapshotImageReader.of(found).withImage(mounter, keyFile, _ -> {}, function);
        }
      }
      case FileSource.InBackup(var repository, var name) -> {
        try (var reader = new BackupImageReader(context, repository)) {
          var backup = reader.select(name);
          try (var mounter = ImageMounter.start()) {
            yield reader.withImage(mounter, backup, keyFile, function);
          }
        }
      }
    };
  }

  /// At most one more than [#MAX_ENTRIES].
  private static List<FileEntry> entries(Path root, String path) throws IOException {
    var directory = UntrustedPaths.resolve(root, path);
    require(EntryType.DIRECTORY, directory, path);
    var entries = new ArrayList<FileEntry>();
    try (var files = Files.list(directory)) {
      for (var file : files.limit(MAX_ENTRIES + 1L).toList()) {
        entries.add(entry(file));
      }
    }
    entries.sort(
        Comparator.comparing((FileEntry one) -> one.type() != EntryType.DIRECTORY)
            .thenComparing(FileEntry::name));
    return entries;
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

  private static Path resolveContent(Path root, String path) throws IOException {
    var file = UntrustedPaths.resolve(root, path);
    if (entry(file).type() != EntryType.DIRECTORY) {
      require(EntryType.FILE, file, path);
    }
    return file;
  }

  private static void require(EntryType type, Path file, String path) throws IOException {
    if (entry(file).type() != type) {
      throw new StorageException.InvalidArgument(
          "%s is not a %s".formatted(HumanFormat.sanitize(path), JsonRecordMapper.enumName(type)));
    }
  }

  static FileEntry entry(Path file) throws IOException {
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
}
