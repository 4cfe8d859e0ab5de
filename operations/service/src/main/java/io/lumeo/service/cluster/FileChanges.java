package io.lumeo.service.cluster;

import io.lumeo.cluster.files.VersionedFileStore;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.files.DirectoryRule;
import io.lumeo.cluster.protocol.files.FileQuery;
import io.lumeo.cluster.protocol.files.FileQuery.Scope;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.MultipartUpload;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.cluster.FileService.Outcome;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Prepares changes of files. Each first asks for confirmation if it would lose data.
record FileChanges(VersionedFileStore files, ChosenCluster cluster) {
  /// A change that needs no further confirmation.
  interface Agreed {
    Outcome make() throws IOException;
  }

  /// Returns a precondition that limits an upload to replacing the version that the user confirmed.
  FilePrecondition mayReplace(String path) throws IOException {
    if (!cluster.context().requester().prompts()
        || !DirectoryRule.of(path, files.rules()).keepVersions().isZero()) {
      return FilePrecondition.NONE;
    }
    var old = files.head(path).filter(file -> !file.deleteMarker()).orElse(null);
    if (old == null) {
      return new FilePrecondition.Absent();
    }
    cluster.context().confirm(FileDescriptions.of(old) + " will be permanently replaced");
    return new FilePrecondition.HasEtag(old.etag());
  }

  /// @param progress receives the progress of a recursive deletion
  Agreed delete(String name, boolean now, boolean recursive, ProgressMonitor progress) throws IOException {
    // A script's "$DIR/" expands to this if the variable is unset.
    if (name.equals("/")) {
      throw new ClusterException(
          ClusterException.Code.INVALID,
          "the root directory cannot be deleted; specify a subdirectory");
    }
    var scope = now ? Scope.VERSIONS : Scope.CURRENT;
    var directory = recursive ? FileNames.directory(files, name, scope) : Optional.<String>empty();
    if (directory.isPresent()) {
      var changes = new DirectoryChanges(files, directory.get(), progress);
      return now ? changes.purge(cluster.context()) : changes.delete(cluster.context());
    }
    FileNames.requireNoDirectory(
        files,
        name,
        scope,
        it ->
            cluster.remedy(
                now ? RemedyAction.DELETE_DIRECTORY : RemedyAction.TRASH_DIRECTORY,
                it,
                "to delete all files in it: {command}"));
    var file = now ? FileNames.version(files, name) : FileNames.file(files, name);
    if (now || !file.latest()) {
      return purge(file, FileNames.isId(name) ? List.of(file) : versions(file.path()));
    }
    var keep = DirectoryRule.of(file.path(), files.rules()).keepDeleted();
    if (keep.isZero()) {
      cluster
          .context()
          .confirm(FileDescriptions.of(file) + " will be permanently deleted because its directory has no trash");
    }
    return () -> {
      var _ = files.delete(file.path(), new FilePrecondition.HasEtag(file.etag()));
      var how = keep.isZero() ? " permanently" : "; trash retention: " + FileDescriptions.time(keep);
      return new Outcome("deleted " + FileDescriptions.of(file) + how, file);
    };
  }

  /// The oldest first, so that none becomes the latest on the way.
  private Agreed purge(FileVersion named, List<FileVersion> versions) throws IOException {
    long count = versions.stream().filter(version -> !version.deleteMarker()).count();
    var what = "%s of %s".formatted(FileDescriptions.count(count, "version"), named.path());
    cluster.context().confirm(what + " will be permanently deleted");
    return () -> {
      for (var version : versions.reversed()) {
        files.purge(version.id());
      }
      return new Outcome("deleted " + what + " permanently", named);
    };
  }

  private List<FileVersion> versions(String path) throws IOException {
    var found = new ArrayList<FileVersion>();
    for (var query = FileQuery.of(Scope.VERSIONS, path, ""); query != null; ) {
      var page = files.list(query);
      page.files().stream().filter(file -> file.path().equals(path)).forEach(found::add);
      query = page.next() != null && page.next().after().equals(path) ? page.next() : null;
    }
    return found;
  }

  /// @param progress receives the progress of a recursive restore
  Agreed restore(String name, boolean recursive, ProgressMonitor progress) throws IOException {
    var directory =
        recursive ? FileNames.directory(files, name, Scope.TRASH) : Optional.<String>empty();
    if (directory.isPresent()) {
      return new DirectoryChanges(files, directory.get(), progress).restore();
    }
    FileNames.requireNoDirectory(
        files,
        name,
        Scope.TRASH,
        it ->
            cluster.remedy(
                RemedyAction.UNDELETE_DIRECTORY,
                it,
                "to restore all its files from the trash: {command}"));
    var named = FileNames.version(files, name);
    if (named.deleteMarker() || named.latest()) {
      return () -> restored(files.restore(named.path()));
    }
    var precondition = mayReplace(named.path());
    return () -> restored(files.copy(named.id(), named.path(), null, precondition));
  }

  private static Outcome restored(FileVersion file) {
    return new Outcome("restored " + FileDescriptions.of(file), file);
  }

  Agreed abort(long id) throws IOException {
    var upload = files.upload(id).orElseThrow(() -> MultipartUpload.notFound(id));
    return () -> {
      files.abortUpload(id);
      return new Outcome("aborted the upload of " + upload.path(), upload);
    };
  }

  Agreed rule(RuleRequest options) throws IOException {
    var prefix = options.prefix();
    var rules = files.rules();
    var old = DirectoryRule.of(prefix, rules);
    if (!options.anyPrefix()
        && !prefix.equals(FileNames.asDirectory(options.directory()))
        && !prefix.equals(old.prefix())) {
      throw new ClusterException(
          ClusterException.Code.INVALID,
          ("a directory must end with a slash; use %s, or add --prefix to match all paths"
              + " that start with %s")
              .formatted(HumanFormat.shellQuote(prefix + "/"), HumanFormat.shellQuote(prefix)));
    }
    var rule =
        options.remove()
            ? DirectoryRule.inherited(prefix, rules)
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
        files.setRule(rule);
      }
      return new Outcome("/" + prefix + ": " + FileDescriptions.of(rule), rule);
    };
  }
}
