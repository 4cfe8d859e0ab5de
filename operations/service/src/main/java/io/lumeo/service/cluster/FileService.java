package io.lumeo.service.cluster;

import io.lumeo.cluster.driver.ClusterAdministration;
import io.lumeo.cluster.files.ClusterFiles;
import io.lumeo.cluster.files.FileStore;
import io.lumeo.cluster.files.Flaw;
import io.lumeo.cluster.protocol.files.DirectoryRule;
import io.lumeo.cluster.protocol.files.FileQuery.Scope;
import io.lumeo.cluster.protocol.files.FileTotals;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.common.Progress;
import io.lumeo.fuse.DirectoryMount;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.Activity;
import io.lumeo.service.StopSignal;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.health.Health;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Uploads, downloads, deletes, verifies and mounts the files of a cluster. A file is named by its
/// path or by the ID of a version.
public record FileService(ChosenCluster cluster) {

  /// The health of the cluster and the totals of its files.
  ///
  /// @param files null without a majority of masters
  public record Status(Health.State health, String healthReason, @Nullable FileTotals files) {}

  /// The result of verifying a file.
  ///
  /// @param rewritten the flaws that are gone because their bytes were written anew
  public record Verified(
      FileVersion file, List<Flaw> flaws, List<Flaw> rewritten, List<NotMended> notMended) {}

  /// A segment with wrong bytes that could not be written anew.
  public record NotMended(long segment, String reason) {}

  /// A sentence for people, and a result for programs.
  public record Outcome(String sentence, Record result) {}

  public Status status() throws StorageFailure, IOException {
    var health = cluster.administration().status();
    var files = health.stale() ? null : withFiles("count the files", ClusterFiles::totals);
    return new Status(health.health(), health.healthReason(), files);
  }

  public List<FileListing.Row> list(FileListing listing) throws StorageFailure, IOException {
    return listing.rows(cluster.administration(), cluster.context());
  }

  /// Stores a local file atomically. Replacing one whose versions are not kept needs confirmation.
  public FileVersion upload(
      Path source, String target, Map<String, String> given, boolean resumable)
      throws StorageFailure, IOException {
    cluster.context().requireNoDryRun("an upload");
    return withFiles(
        "upload " + source,
        files -> {
          var path = FileNames.target(files, source, target);
          var precondition = new FileChanges(files, cluster).mayReplace(path);
          try (var transfer = transfer(files)) {
            return resumable
                ? transfer.uploadInParts(source, path, given, precondition)
                : transfer.upload(source, path, given, precondition);
          }
        });
  }

  /// Fetches a file into a local file or directory. Overwriting needs confirmation.
  public FileVersion download(String name, Path target) throws StorageFailure, IOException {
    cluster.context().requireNoDryRun("a download");
    return withFiles(
        "download " + name,
        files -> {
          var found = toDownload(files, name);
          var local = FileNames.local(found, target);
          if (FileNames.holdsData(local)) {
            cluster.context().confirm(local + " will be overwritten");
          }
          try (var transfer = transfer(files)) {
            transfer.download(found, local);
          }
          return found;
        });
  }

  public void download(String name, OutputStream out) throws StorageFailure, IOException {
    withFiles(
        "download " + name,
        files -> {
          var found = toDownload(files, name);
          return files.read(found, 0, found.sizeBytes()).transferTo(out);
        });
    out.flush();
  }

  /// Moves a file to the trash, or with `now` deletes it permanently.
  public Outcome delete(String name, boolean now, boolean recursive)
      throws StorageFailure, IOException {
    return change(
        "file.delete",
        "delete " + name,
        (changes, bar) -> changes.delete(name, now, recursive, bar));
  }

  /// Restores a file from the trash, or makes an old version the latest.
  public Outcome restore(String name, boolean recursive) throws StorageFailure, IOException {
    return change(
        "file.restore", "restore " + name, (changes, bar) -> changes.restore(name, recursive, bar));
  }

  /// Deletes an unfinished upload.
  public Outcome abort(long id) throws StorageFailure, IOException {
    return change("file.abort", "abort upload " + id, (changes, _) -> changes.abort(id));
  }

  /// Verifies every replica or fragment of a file, and repairs damaged ones.
  public Verified verify(String name) throws StorageFailure, IOException {
    return withFiles(
        "verify " + name,
        files -> {
          FileNames.requireNoDirectory(
              files,
              name,
              Scope.CURRENT,
              it ->
                  cluster.remedy(
                      RemedyAction.LIST_DIRECTORY,
                      it,
                      "'%s' checks all disks, or name one of its files: {command}"
                          .formatted(RemedyAction.SCRUB_CLUSTER.of().command())));
          var file = FileNames.file(files, name);
          try (var bar = cluster.context().progress(Activity.STEPS)) {
            var flaws = files.verify(file, done -> bar.report(name, done, file.sizeBytes()));
            var mending = files.mend(file, flaws, (done, all) -> bar.report("mending", done, all));
            var notMended =
                mending.failures().entrySet().stream()
                    .map(it -> new NotMended(it.getKey(), it.getValue()))
                    .toList();
            return new Verified(file, flaws, mending.gone(), notMended);
          }
        });
  }

  /// Mounts a directory of the cluster with FUSE, and returns when it is unmounted or stopped.
  ///
  /// @param mounted receives the normalized prefix
  public void mount(Path directory, String shown, boolean readOnly, Consumer<String> mounted)
      throws StorageFailure, IOException {
    var prefix = FileNames.asDirectory(shown);
    withFiles(
        "mount the files",
        files -> {
          stop().arm();
          try (var mount =
              DirectoryMount.open(files, prefix, directory, readOnly, cluster.context()::warn)) {
            mounted.accept(prefix);
            serveUntilStopped(mount);
          }
          return directory;
        });
  }

  public List<DirectoryRule> rules() throws StorageFailure, IOException {
    return withFiles("list the rules", ClusterFiles::rules);
  }

  /// Changes a rule. Shortening a retention time needs confirmation.
  public Outcome rule(RuleRequest request) throws StorageFailure, IOException {
    var outcome = change("file.rule", request.what(), (changes, _) -> changes.rule(request));
    if (outcome.result() instanceof DirectoryRule rule && rule.redundancy().coding() != null) {
      cluster
          .administration()
          .shortage(rule.redundancy().coding())
          .ifPresent(cluster.context()::warn);
    }
    return outcome;
  }

  /// Frees the space of deleted files now.
  public FileTotals collectGarbage() throws StorageFailure, IOException {
    return withFiles(
        "collect garbage",
        files -> {
          try (var bar = cluster.context().progress(Activity.STEPS)) {
            return files.collect((done, total) -> bar.report("compacting", done, total));
          }
        });
  }

  private FileVersion toDownload(FileStore files, String name) throws IOException {
    FileNames.requireNoDirectory(
        files,
        name,
        Scope.CURRENT,
        it ->
            cluster.remedy(
                RemedyAction.MOUNT_DIRECTORY,
                it,
                "name one of its files, or copy all from a mount: {command}"));
    return FileNames.file(files, name);
  }

  private StopSignal stop() {
    return cluster.context().requester().stop();
  }

  /// Looks at what a change would lose, and asks.
  private interface Preparation {
    FileChanges.Agreed of(FileChanges changes, Progress progress) throws IOException;
  }

  private Outcome change(String verb, String what, Preparation preparation)
      throws StorageFailure, IOException {
    return withFiles(
        what,
        files -> {
          try (var bar = cluster.context().progress(Activity.STEPS)) {
            var agreed = preparation.of(new FileChanges(files, cluster), bar);
            return cluster.change(verb, "files", what, () -> make(what, agreed));
          }
        });
  }

  private static Outcome make(String what, FileChanges.Agreed change) throws StorageFailure {
    try {
      return change.make();
    } catch (IOException e) {
      throw ClusterAdministration.failure(what, e);
    }
  }

  private <T> T withFiles(String what, ClusterAdministration.FileWork<T> work)
      throws StorageFailure, IOException {
    return cluster.administration().withFiles(what, work);
  }

  private void serveUntilStopped(DirectoryMount mount) throws IOException {
    var watcher =
        Thread.ofVirtual()
            .start(() -> {
              stop().await();
              if (stop().isAsked()) {
                mount.stop();
              }
            });
    try {
      mount.serve();
    } finally {
      watcher.interrupt();
    }
  }

  private Transfer transfer(FileStore files) {
    return new Transfer(files, cluster.context().progress(Activity.STEPS), stop());
  }
}
