package io.lumeo.cli.cluster;

import io.lumeo.cli.Console;
import io.lumeo.cluster.files.FileStore;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.FileQuery;
import io.lumeo.cluster.protocol.FileQuery.Scope;
import io.lumeo.cluster.protocol.FileVersion;
import io.lumeo.cluster.protocol.FolderRule;
import io.lumeo.cluster.protocol.Precondition;
import io.lumeo.cluster.protocol.Upload;
import io.lumeo.storage.Progress;
import io.lumeo.storage.Words;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The changes of `lumeo client`. Each first asks, if it would lose something.
///
/// @param yes whether that was agreed to beforehand
record FileChanges(FileStore files, Console console, ClusterOptions options, boolean yes) {
  /// A change that needs no further question.
  interface Agreed {
    Outcome make() throws IOException;
  }

  /// A sentence for people, and a result for programs.
  record Outcome(String sentence, Record result) {}

  /// What keeps an upload to this path from replacing more than was agreed to.
  Precondition mayReplace(String path) throws IOException {
    if (yes || !FolderRule.of(path, files.rules()).keepVersions().isZero()) {
      return Precondition.NONE;
    }
    var old = files.head(path).filter(file -> !file.deleteMarker()).orElse(null);
    if (old == null) {
      return new Precondition.Absent();
    }
    console.requireConsent(false, FileText.of(old) + " will be replaced for good");
    return new Precondition.HasEtag(old.etag());
  }

  /// @param progress is told of the files of a folder
  Agreed delete(String name, boolean now, boolean recursive, Progress progress) throws IOException {
    // A script's "$DIR/" comes to this when the variable is not set.
    if (name.equals("/")) {
      throw new ClusterException(
          ClusterException.Code.INVALID,
          "that is the root, which holds all files and is never deleted; name a folder in it");
    }
    var scope = now ? Scope.VERSIONS : Scope.CURRENT;
    var folder = recursive ? FileNames.folder(files, name, scope) : Optional.<String>empty();
    if (folder.isPresent()) {
      var changes = new FolderChanges(files, folder.get(), progress);
      return now ? changes.purge(console, yes) : changes.delete(console, yes);
    }
    FileNames.requireNoFolder(
        files,
        name,
        scope,
        it ->
            "to delete all files in it: "
                + (now
                    ? options.command("client", "delete", "-r", "--now", it)
                    : options.command("client", "delete", "-r", it)));
    var file = now ? FileNames.version(files, name) : FileNames.file(files, name);
    if (now || !file.latest()) {
      return purge(file, FileNames.isId(name) ? List.of(file) : versions(file.path()));
    }
    var keep = FolderRule.of(file.path(), files.rules()).keepDeleted();
    if (keep.isZero()) {
      console.requireConsent(yes, FileText.of(file) + " will be lost: its folder has no trash");
    }
    return () -> {
      var _ = files.delete(file.path(), new Precondition.HasEtag(file.etag()));
      var how = keep.isZero() ? " for good" : "; the trash keeps it " + FileText.time(keep);
      return new Outcome("deleted " + FileText.of(file) + how, file);
    };
  }

  /// The oldest first, so that none becomes the latest on the way.
  private Agreed purge(FileVersion named, List<FileVersion> versions) throws IOException {
    long count = versions.stream().filter(version -> !version.deleteMarker()).count();
    var what = "%s of %s".formatted(FileText.count(count, "version"), named.path());
    console.requireConsent(yes, what + " will be lost");
    return () -> {
      for (var version : versions.reversed()) {
        files.purge(version.id());
      }
      return new Outcome("deleted " + what + " for good", named);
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

  /// @param progress is told of the files of a folder
  Agreed restore(String name, boolean recursive, Progress progress) throws IOException {
    var folder = recursive ? FileNames.folder(files, name, Scope.TRASH) : Optional.<String>empty();
    if (folder.isPresent()) {
      return new FolderChanges(files, folder.get(), progress).restore();
    }
    FileNames.requireNoFolder(
        files,
        name,
        Scope.TRASH,
        it ->
            "to restore all its files from the trash: "
                + options.command("client", "restore", "-r", it));
    var named = FileNames.version(files, name);
    if (named.deleteMarker() || named.latest()) {
      return () -> restored(files.restore(named.path()));
    }
    var precondition = mayReplace(named.path());
    return () -> restored(files.copy(named.id(), named.path(), null, precondition));
  }

  private static Outcome restored(FileVersion file) {
    return new Outcome("restored " + FileText.of(file), file);
  }

  Agreed abort(long id) throws IOException {
    var upload = files.upload(id).orElseThrow(() -> Upload.notFound(id));
    return () -> {
      files.abortUpload(id);
      return new Outcome("aborted the upload of " + upload.path(), upload);
    };
  }

  Agreed rule(RuleOptions options) throws IOException {
    var prefix = options.prefix();
    var rules = files.rules();
    var old = FolderRule.of(prefix, rules);
    if (!options.anyPrefix
        && !prefix.equals(FileNames.asFolder(options.folder))
        && !prefix.equals(old.prefix())) {
      throw new ClusterException(
          ClusterException.Code.INVALID,
          "a folder ends with a slash; write %s, or say --prefix for all paths that begin with %s"
              .formatted(Words.quoted(prefix + "/"), Words.quoted(prefix)));
    }
    var rule = options.remove ? FolderRule.inherited(prefix, rules) : options.applyTo(old);
    if (rule.keepsLessThan(old)) {
      console.requireConsent(
          yes, "old versions and deleted files in /" + prefix + " will be lost sooner");
    }
    return () -> {
      if (options.remove) {
        files.removeRule(prefix);
      } else {
        files.setRule(rule);
      }
      return new Outcome("/" + prefix + ": " + FileText.of(rule), rule);
    };
  }
}
