package io.lumeo.service.files;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.host.image.ImageMounter;
import io.lumeo.host.image.MountableImage;
import io.lumeo.service.ProgressActivity;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.mount.AttachmentService;
import io.lumeo.service.snapshot.RestorePath;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/// Lists the versions of files across the snapshots, copies and backups of a volume. It mounts them
/// read-only, which requires root, and reads no file's content.
public record FileHistoryService(ServiceContext context) {
  /// The most versions that a search may find.
  public static final int MAX_VERSIONS = 10_000;

  /// Finds files in one image. Called on several threads.
  private interface Query {
    void run(MountableImage image, List<String> mountPoints, Search search) throws IOException;
  }

  /// The part of a search that is about one image.
  private record Search(
      Set<FileState> files,
      Map<FileState, FileState> all,
      Consumer<String> skipped,
      AtomicBoolean stopped) {
    /// Snapshots share one object for each version.
    void add(DiskPath path, Path file) throws IOException {
      files.add(all.computeIfAbsent(FileState.read(path, file), state -> state));
      stopped.compareAndSet(false, all.size() > MAX_VERSIONS);
    }
  }

  /// Lists the versions of a file or directory.
  ///
  /// @param path a [RestorePath], or `2:/PATH` in partition 2
  /// @throws IOException if the caller is not root, or no snapshot, copy or backup can be read
  public FileHistory history(FileHistoryScope scope, String path) throws IOException {
    var wanted = DiskPath.parse(requireValid(path));
    var onHost = new RestorePath(wanted.path(), Path.of("").toAbsolutePath().toString());
    return search(
        scope,
        (image, mountPoints, search) -> {
          for (var candidate : onHost.candidates(mountPoints)) {
            var found = new DiskPath(wanted.partition(), candidate).findIn(image, search.skipped);
            for (var file : found.entrySet()) {
              search.add(file.getKey(), file.getValue());
            }
          }
        });
  }

  /// Lists the versions of the files and directories that match a pattern.
  ///
  /// @param pattern with `*` and `?`, in any case; for the whole path if it has a slash, and
  ///   otherwise for the name. `2:/PATTERN` searches only partition 2
  /// @throws IOException if the caller is not root, no snapshot, copy or backup can be read, or
  ///   more than [#MAX_VERSIONS] match
  public FileHistory find(FileHistoryScope scope, String pattern) throws IOException {
    var wanted = DiskPath.parse(requireValid(pattern));
    var matcher = FilePattern.parse(wanted.path());
    return search(
        scope,
        (image, _, search) -> {
          for (var root : wanted.mountPartitions(image, search.skipped).entrySet()) {
            for (var prefix : image.fileSystemPaths(root.getKey())) {
              walk(root.getKey(), root.getValue(), prefix, matcher, search);
            }
          }
        });
  }

  private FileHistory search(FileHistoryScope scope, Query query) throws IOException {
    AttachmentService.requireRoot();
    context.requester().stop().arm();
    var skipped = new ConcurrentSkipListSet<String>();
    var all = new ConcurrentHashMap<FileState, FileState>();
    var stopped = new AtomicBoolean();
    try (var finder = new VersionSourceFinder(context, scope, skipped::add)) {
      var states = finder.find();
      try (var mounter = ImageMounter.start();
          var progress = context.progress(ProgressActivity.STEPS)) {
        ImageMounter.ImageFunction<Set<FileState>> inImage =
            image -> {
              var search = new Search(new HashSet<>(), all, skipped::add, stopped);
              query.run(image, finder.mountPoints(), search);
              return Set.copyOf(search.files);
            };
        var scanner = new VersionScanner(mounter, scope.keyFile(), inImage, skipped::add, stopped);
        var answers = scanner.scan(states, progress);
        if (all.size() > MAX_VERSIONS) {
          throw new StorageException.InvalidArgument(
              "more than %d versions match; narrow the pattern, or search fewer snapshots"
                  .formatted(MAX_VERSIONS));
        }
        if (stopped.get() || progress.isCancelled()) {
          throw new InterruptedIOException("interrupted");
        }
        var collector = new VersionCollector();
        answers.forEach(answer -> collector.add(answer.place(), answer.files()));
        return new FileHistory(
            collector.versions(), answers.size(), scanner.mounted(), List.copyOf(skipped));
      }
    }
  }

  /// @param prefix leads from the partition's root to that of a file system
  private static void walk(
      MountableImage.Partition partition,
      Path root,
      String prefix,
      FilePattern pattern,
      Search search)
      throws IOException {
    var start = UntrustedPaths.find(root, prefix + pattern.directory());
    // The walk from the partition's root has seen all that a relative pattern can match.
    if (start.isEmpty() || (!prefix.isEmpty() && !pattern.glob().text().startsWith("/"))) {
      return;
    }
    try (var files = Files.walk(start.get())) {
      for (var each = files.skip(1).iterator(); each.hasNext() && !search.stopped.get(); ) {
        var file = each.next();
        var path = DiskPath.of(partition, root, file);
        if (pattern.matches(path.path().substring(prefix.length()))) {
          search.add(path, file);
        }
      }
    } catch (UncheckedIOException e) {
      throw new StorageException.Unavailable("cannot list the files: " + e.getMessage(), e);
    }
  }

  private static String requireValid(String path) throws StorageException {
    if (path.isEmpty() || path.indexOf(0) >= 0 || List.of(path.split("/", -1)).contains("..")) {
      throw new StorageException.InvalidArgument(
          "invalid path '%s': it must not be empty or contain '..'"
              .formatted(HumanFormat.sanitize(path)));
    }
    return path;
  }
}
