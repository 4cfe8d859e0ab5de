package io.lumeo.service.cluster;

import io.lumeo.cluster.files.VersionedFileStore;
import io.lumeo.cluster.protocol.files.DirectoryRule;
import io.lumeo.cluster.protocol.files.FileQuery;
import io.lumeo.cluster.protocol.files.FileQuery.Scope;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.cluster.FileChanges.Agreed;
import io.lumeo.service.cluster.FileService.Outcome;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/// Deletes or restores all files of a directory, one at a time. The files are counted first, and
/// later uploads are not affected. An interrupted operation can be repeated.
final class DirectoryChanges {
  /// The result in JSON output.
  ///
  /// @param files the number of files, or of versions with `--now`
  public record Changed(String directory, long files) {}

  /// The totals of a directory.
  private static final class Count {
    long files;
    long bytes;
    long withoutTrash;
    long lastId;
  }

  private interface Step {
    /// @param versions those of one path, the latest first
    void take(List<FileVersion> versions) throws IOException;
  }

  private final VersionedFileStore files;
  private final String directory;
  private final ProgressMonitor progress;
  private long done;

  /// @param directory ends with a slash, or is empty for all files
  DirectoryChanges(VersionedFileStore files, String directory, ProgressMonitor progress) {
    this.files = files;
    this.directory = directory;
    this.progress = progress;
  }

  /// Always requires confirmation.
  Agreed delete(ServiceContext context) throws IOException {
    var count = count(Scope.CURRENT);
    var fate =
        count.withoutTrash == 0
            ? "will be moved to the trash"
            : "will be deleted, %d of them permanently because their directory has no trash"
                .formatted(count.withoutTrash);
    context.confirm(describe(count, "file") + " " + fate);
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
  Agreed purge(ServiceContext context) throws IOException {
    var count = count(Scope.VERSIONS);
    context.confirm(describe(count, "version") + " will be permanently deleted");
    return change(
        Scope.VERSIONS,
        count,
        () -> "deleted " + changed("version") + " permanently",
        versions -> {
          for (var version : versions.reversed()) {
            files.purge(version.id());
          }
        });
  }

  Agreed restore() throws IOException {
    return change(
        Scope.TRASH,
        count(Scope.TRASH),
        () -> "restored " + changed("file"),
        versions -> files.restore(versions.getFirst().path()));
  }

  private String describe(Count count, String thing) {
    return "%s in /%s (%s)"
        .formatted(FileDescriptions.count(count.files, thing), directory, HumanFormat.bytes(count.bytes));
  }

  private String changed(String thing) {
    return FileDescriptions.count(done, thing) + " in /" + directory;
  }

  private Count count(Scope scope) throws IOException {
    var rules = files.rules();
    var count = new Count();
    forEachPath(
        scope,
        versions -> {
          count.files += withBytes(versions);
          for (var version : versions) {
            count.bytes += version.sizeBytes();
            count.lastId = Math.max(count.lastId, version.id());
            if (DirectoryRule.of(version.path(), rules).keepDeleted().isZero()) {
              count.withoutTrash++;
            }
          }
        });
    return count;
  }

  private Agreed change(Scope scope, Count count, Supplier<String> sentence, Step step) {
    return () -> {
      forEachPath(
          scope,
          versions -> {
            var counted = versions.stream().filter(it -> it.id() <= count.lastId).toList();
            if (!counted.isEmpty()) {
              step.take(counted);
              done += withBytes(counted);
              progress.report("/" + directory, done, count.files);
            }
          });
      return new Outcome(sentence.get(), new Changed(directory, done));
    };
  }

  private void forEachPath(Scope scope, Step step) throws IOException {
    var versions = new ArrayList<FileVersion>();
    for (var query = FileQuery.of(scope, directory, ""); query != null; ) {
      var page = files.list(query);
      for (var version : page.files()) {
        if (!versions.isEmpty() && !versions.getFirst().path().equals(version.path())) {
          step.take(versions);
          versions.clear();
        }
        versions.add(version);
      }
      query = page.next();
    }
    if (!versions.isEmpty()) {
      step.take(versions);
    }
  }

  private static long withBytes(List<FileVersion> versions) {
    return versions.stream().filter(version -> !version.deleteMarker()).count();
  }
}
