package io.lumeo.service.cluster;

import io.lumeo.cluster.files.VersionedFileStore;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.FileListingQuery.Scope;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.MultipartUpload;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.cluster.ClusterFileService.FileChangeResult;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Prepares changes of files. Each first asks for confirmation if it would lose data.
record FileChangePlanner(VersionedFileStore files, SelectedCluster cluster) {
  /// A change that needs no further confirmation.
  interface ConfirmedFileChange {
    FileChangeResult apply() throws IOException;
  }

  /// Returns a precondition that limits an upload to replacing the version that the user confirmed.
  FilePrecondition confirmReplace(String path) throws IOException {
    if (!cluster.context().requester().prompts() || !files.rule(path).keepVersions().isZero()) {
      return FilePrecondition.NONE;
    }
    var old = files.head(path).filter(file -> !file.deleteMarker()).orElse(null);
    if (old == null) {
      return new FilePrecondition.Absent();
    }
    cluster.context().confirm(FileInfoFormatter.of(old) + " will be permanently replaced");
    return new FilePrecondition.HasEtag(old.etag());
  }

  /// @param progress receives the progress of a recursive deletion
  ConfirmedFileChange delete(String name, boolean now, boolean recursive, ProgressMonitor progress)
      throws IOException {
    // A script's "$DIR/" expands to this if the variable is unset.
    if (name.equals("/")) {
      throw new ClusterException(
          ClusterException.Code.INVALID,
          "the root directory cannot be deleted; specify a subdirectory");
    }
    var scope = now ? Scope.VERSIONS : Scope.CURRENT;
    var directory =
        recursive ? FileNameResolver.directory(files, name, scope) : Optional.<String>empty();
    if (directory.isPresent()) {
      var changes = new RecursiveFileOperation(files, directory.get(), progress);
      return now ? changes.purge(cluster.context()) : changes.delete(cluster.context());
    }
    FileNameResolver.requireNoDirectory(
        files,
        name,
        scope,
        it ->
            cluster.remedy(
                now ? RemedyAction.DELETE_DIRECTORY : RemedyAction.TRASH_DIRECTORY,
                it,
                "to delete all files in it: {command}"));
    var file = now ? FileNameResolver.version(files, name) : FileNameResolver.file(files, name);
    if (now || !file.latest()) {
      return purge(file, FileNameResolver.isId(name) ? List.of(file) : versions(file.path()));
    }
    var keep = files.rule(file.path()).keepDeleted();
    if (keep.isZero()) {
      cluster
          .context()
          .confirm(
              FileInfoFormatter.of(file)
                  + " will be permanently deleted because its directory has no trash");
    }
    return () -> {
      var _ = files.delete(file.path(), new FilePrecondition.HasEtag(file.etag()));
      var suffix =
          keep.isZero() ? " permanently" : "; trash retention: " + FileInfoFormatter.time(keep);
      if (keep.isPositive() && !keep.equals(DirectoryStorageRule.FOREVER)) {
        suffix += ", until " + HumanFormat.localTime(cluster.context().now().plus(keep));
      }
      return new FileChangeResult("deleted " + FileInfoFormatter.of(file) + suffix, file);
    };
  }

  /// The oldest first, so that none becomes the latest on the way.
  private ConfirmedFileChange purge(FileVersion named, List<FileVersion> versions)
      throws IOException {
    long count = versions.stream().filter(version -> !version.deleteMarker()).count();
    var description = "%s of %s".formatted(FileInfoFormatter.count(count, "version"), named.path());
    cluster.context().confirm(description + " will be permanently deleted");
    return () -> {
      for (var version : versions.reversed()) {
        files.purge(version.id());
      }
      return new FileChangeResult("deleted " + description + " permanently", named);
    };
  }

  private List<FileVersion> versions(String path) throws IOException {
    var found = new ArrayList<FileVersion>();
    for (var query = FileListingQuery.of(Scope.VERSIONS, path, ""); query != null; ) {
      var page = files.list(query);
      page.files().stream().filter(file -> file.path().equals(path)).forEach(found::add);
      query = page.next() != null && page.next().after().equals(path) ? page.next() : null;
    }
    return found;
  }

  /// @param progress receives the progress of a recursive restore
  ConfirmedFileChange restore(String name, boolean recursive, ProgressMonitor progress)
      throws IOException {
    var directory =
        recursive ? FileNameResolver.directory(files, name, Scope.TRASH) : Optional.<String>empty();
    if (directory.isPresent()) {
      return new RecursiveFileOperation(files, directory.get(), progress).restore();
    }
    FileNameResolver.requireNoDirectory(
        files,
        name,
        Scope.TRASH,
        it ->
            cluster.remedy(
                RemedyAction.UNDELETE_DIRECTORY,
                it,
                "to restore all its files from the trash: {command}"));
    var named = FileNameResolver.version(files, name);
    if (named.deleteMarker() || named.latest()) {
      return () -> restored(files.restore(named.path()));
    }
    var precondition = confirmReplace(named.path());
    return () -> restored(files.copy(named.id(), named.path(), null, precondition));
  }

  private static FileChangeResult restored(FileVersion file) {
    return new FileChangeResult("restored " + FileInfoFormatter.of(file), file);
  }

  ConfirmedFileChange abort(long id) throws IOException {
    var upload = files.upload(id).orElseThrow(() -> MultipartUpload.notFound(id));
    return () -> {
      files.abortUpload(id);
      return new FileChangeResult("aborted the upload of " + upload.path(), upload);
    };
  }

  ConfirmedFileChange rule(DirectoryRuleRequest options) throws IOException {
    var prefix = options.prefix();
    var rules = files.rules();
    var old = DirectoryStorageRule.of(prefix, rules);
    if (!options.anyPrefix()
        && !prefix.equals(FileNameResolver.asDirectory(options.directory()))
        && !prefix.equals(old.prefix())) {
      throw new ClusterException(
          ClusterException.Code.INVALID,
          ("a directory must end with a slash; use %s, or add --prefix to match all paths"
                  + " that start with %s")
              .formatted(HumanFormat.shellQuote(prefix + "/"), HumanFormat.shellQuote(prefix)));
    }
    var rule =
        options.remove()
            ? DirectoryStorageRule.inherited(prefix, rules)
            : options.edit().applyTo(prefix, old);
    if (rule.keepsLessThan(old)) {
      cluster
          .context()
          .confirm("old versions and deleted files in /" + prefix + " will expire sooner");
    }
    return () -> {
      if (options.remove()) {
        files.removeRule(prefix);
      } else {
        files.updateRule(rule, options.edit());
      }
      return new FileChangeResult("/" + prefix + ": " + FileInfoFormatter.of(rule), rule);
    };
  }
}
