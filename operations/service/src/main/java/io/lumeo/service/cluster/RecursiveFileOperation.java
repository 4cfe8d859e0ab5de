package io.lumeo.service.cluster;

import io.lumeo.cluster.files.VersionedFileStore;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.FileListingQuery.Scope;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.cluster.ClusterFileService.FileChangeResult;
import io.lumeo.service.cluster.FileChangePlanner.ConfirmedFileChange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// Deletes or restores all files of a directory, one at a time. The files are counted first, and
/// later uploads are not affected. An interrupted operation can be repeated.
final class RecursiveFileOperation {
  /// The result in JSON output.
  ///
  /// @param files the number of files, or of versions with `--now`
  public record DirectoryChangeResult(String directory, long files) {}

  /// The totals of a directory.
  private static final class DirectoryTotals {
    long files;
    long bytes;
    long withoutTrash;
    long lastId;
  }

  private interface PathAction {
    /// @param versions those of one path, the latest first
    void apply(List<FileVersion> versions) throws IOException;
  }

  private final VersionedFileStore files;
  private final String directory;
  private final ProgressMonitor progress;
  private final Predicate<FileVersion> selected;
  private long done;

  /// @param directory ends with a slash, or is empty for all files
  RecursiveFileOperation(VersionedFileStore files, String directory, ProgressMonitor progress) {
    this(files, directory, progress, _ -> true);
  }

  private RecursiveFileOperation(
      VersionedFileStore files,
      String directory,
      ProgressMonitor progress,
      Predicate<FileVersion> selected) {
    this.selected = selected;
    this.files = files;
    this.directory = directory;
    this.progress = progress;
  }

  /// Selects the whole trash, but no version that a rule or bucket keeps. Delete markers are left
  /// to expire, so that no older version reappears.
  static RecursiveFileOperation ofTrash(VersionedFileStore files, ProgressMonitor progress) {
    return new RecursiveFileOperation(
        files, "", progress, it -> it.trashed() != null && !it.deleteMarker());
  }

  /// Always requires confirmation.
  ConfirmedFileChange delete(ServiceContext context) throws IOException {
    var count = count(Scope.CURRENT);
    var effect =
        count.withoutTrash == 0
            ? "will be moved to the trash"
            : "will be deleted, %d of them permanently because their directory has no trash"
                .formatted(count.withoutTrash);
    context.confirm(describe(count, "file") + " " + effect);
    return change(
        Scope.CURRENT,
        count,
        () -> "deleted " + changed("file"),
        versions -> {
          var file = versions.getFirst();
          var _ = files.delete(file.path(), new FilePrecondition.HasEtag(file.etag()));
        });
  }

  /// Always requires confirmation. Deletes the oldest version of a path first, so that none becomes
  /// the latest.
  ConfirmedFileChange purge(ServiceContext context) throws IOException {
    return purge(context, "version");
  }

  /// @param noun what the messages call a selected version
  ConfirmedFileChange purge(ServiceContext context, String noun) throws IOException {
    var count = count(Scope.VERSIONS);
    context.confirm(describe(count, noun) + " will be permanently deleted");
    return change(
        Scope.VERSIONS,
        count,
        () -> "deleted " + changed(noun) + " permanently",
        versions -> {
          for (var version : versions.reversed()) {
            files.purge(version.id());
          }
        });
  }

  ConfirmedFileChange restore() throws IOException {
    return change(
        Scope.TRASH,
        count(Scope.TRASH),
        () -> "restored " + changed("file"),
        versions -> files.restore(versions.getFirst().path()));
  }

  private String describe(DirectoryTotals count, String noun) {
    return "%s in /%s (%s)"
        .formatted(
            FileInfoFormatter.count(count.files, noun), directory, HumanFormat.bytes(count.bytes));
  }

  private String changed(String noun) {
    return FileInfoFormatter.count(done, noun) + " in /" + directory;
  }

  private DirectoryTotals count(Scope scope) throws IOException {
    var rules = files.rules();
    var count = new DirectoryTotals();
    forEachPath(
        scope,
        versions -> {
          count.files += countDataVersions(versions);
          for (var version : versions) {
            count.bytes += version.sizeBytes();
            count.lastId = Math.max(count.lastId, version.id());
            if (DirectoryStorageRule.of(version.path(), rules).keepDeleted().isZero()) {
              count.withoutTrash++;
            }
          }
        });
    return count;
  }

  private ConfirmedFileChange change(
      Scope scope, DirectoryTotals count, Supplier<String> sentence, PathAction step) {
    return () -> {
      forEachPath(
          scope,
          versions -> {
            var counted = versions.stream().filter(it -> it.id() <= count.lastId).toList();
            if (!counted.isEmpty()) {
              step.apply(counted);
              done += countDataVersions(counted);
              progress.report("/" + directory, done, count.files);
            }
          });
      return new FileChangeResult(sentence.get(), new DirectoryChangeResult(directory, done));
    };
  }

  private void forEachPath(Scope scope, PathAction step) throws IOException {
    var versions = new ArrayList<FileVersion>();
    for (var query = FileListingQuery.of(scope, directory, ""); query != null; ) {
      var page = files.list(query);
      for (var version : page.files().stream().filter(selected).toList()) {
        if (!versions.isEmpty() && !versions.getFirst().path().equals(version.path())) {
          step.apply(versions);
          versions.clear();
        }
        versions.add(version);
      }
      query = page.next();
    }
    if (!versions.isEmpty()) {
      step.apply(versions);
    }
  }

  private static long countDataVersions(List<FileVersion> versions) {
    return versions.stream().filter(version -> !version.deleteMarker()).count();
  }
}
