package io.lumeo.service.cluster;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.driver.ClusterAdmin;
import io.lumeo.cluster.files.ClusterFileStore;
import io.lumeo.cluster.files.DamagedFileRange;
import io.lumeo.cluster.files.VersionedFileStore;
import io.lumeo.cluster.protocol.files.ClusterFileStats;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.FileListingQuery.Scope;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.fuse.FuseMount;
import io.lumeo.problem.RemedyAction;
import io.lumeo.s3.BucketManager;
import io.lumeo.service.ProgressActivity;
import io.lumeo.service.StopSignal;
import io.lumeo.storage.health.HealthStatus;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Uploads, downloads, deletes, verifies and mounts the files of a cluster. A file is named by its
/// path or by the ID of a version.
public record ClusterFileService(SelectedCluster cluster) {

  /// The cluster's health and file totals.
  ///
  /// @param files null if the masters have no quorum
  public record FileStoreStatus(
      HealthStatus.State health, String healthReason, @Nullable ClusterFileStats files) {}

  /// The result of verifying a file.
  ///
  /// @param rewritten the defects that were repaired by rewriting the data
  public record FileVerificationResult(
      FileVersion file,
      List<DamagedFileRange> flaws,
      List<DamagedFileRange> rewritten,
      List<UnrepairedSegment> unrepaired) {}

  /// A corrupt segment that could not be repaired.
  public record UnrepairedSegment(long segment, String reason) {}

  /// The result of a file change, as a message and as a record for JSON output.
  public record FileChangeResult(String message, Record result) {}

  /// Returns the health and file totals.
  public FileStoreStatus status() throws IOException {
    var health = cluster.administration().status();
    var files = health.stale() ? null : withFiles("count the files", ClusterFileStore::totals);
    return new FileStoreStatus(health.health(), health.healthReason(), files);
  }

  /// Lists files.
  public List<FileListRequest.FileListRow> list(FileListRequest listing) throws IOException {
    return listing.rows(cluster.administration(), cluster.context());
  }

  /// Stores a local file atomically. Replacing one whose versions are not kept needs confirmation.
  public FileVersion upload(
      Path source, String target, Map<String, String> metadata, boolean resumable)
      throws IOException {
    cluster.context().requireNoDryRun("an upload");
    return withFiles(
        "upload " + source,
        files -> {
          var path = FileNameResolver.target(files, source, target);
          var precondition = new FileChangePlanner(files, cluster).confirmReplace(path);
          warnIfHiddenFromS3(files, path);
          try (var bar = cluster.context().progress(ProgressActivity.STEPS);
              var transfer = new FileTransfer(files, bar, stop())) {
            return resumable
                ? transfer.uploadInParts(source, path, metadata, precondition)
                : transfer.upload(source, path, metadata, precondition);
          }
        });
  }

  /// Stores the files of a local directory tree that the cluster does not have yet.
  ///
  /// @param target the directory's new path; if it is empty or ends with a slash, its parent
  public FileChangeResult uploadDirectory(
      Path source, String target, Map<String, String> metadata, boolean resumable)
      throws IOException {
    cluster.context().requireNoDryRun("an upload");
    return withFiles(
        "upload " + source,
        files -> {
          var directory = FileNameResolver.targetDirectory(source, target);
          warnIfHiddenFromS3(files, directory);
          try (var bar = cluster.context().progress(ProgressActivity.STEPS);
              var transfer = new FileTransfer(files, ProgressMonitor.none(), stop())) {
            return new DirectoryUpload(files, transfer, cluster.context(), bar, metadata, resumable)
                .run(source, directory);
          }
        });
  }

  /// Warns of a new top-level directory that is no bucket. It serves the commands and the mount.
  private void warnIfHiddenFromS3(VersionedFileStore files, String path) throws IOException {
    var top = path.substring(0, Math.max(0, path.indexOf('/')));
    if (!top.isEmpty()
        && !BucketManager.isValidName(top)
        && FileNameResolver.directory(files, "/" + top, FileListingQuery.Scope.CURRENT).isEmpty()) {
      cluster
          .context()
          .warn(
              "S3 clients will not see the new directory '%s': %s"
                  .formatted(HumanFormat.sanitize(top), BucketManager.NAME_RULE));
    }
  }

  /// Fetches a file into a local file or directory. Overwriting needs confirmation.
  public FileVersion download(String name, Path target) throws IOException {
    cluster.context().requireNoDryRun("a download");
    return withFiles(
        "download " + name,
        files -> {
          var found = toDownload(files, name);
          var local = FileNameResolver.local(found, target);
          if (FileNameResolver.holdsData(local)) {
            cluster.context().confirm(local + " will be overwritten");
          }
          try (var bar = cluster.context().progress(ProgressActivity.STEPS);
              var transfer = new FileTransfer(files, bar, stop())) {
            transfer.download(found, local);
          }
          return found;
        });
  }

  /// Writes a file's content to a stream.
  public void download(String name, OutputStream out) throws IOException {
    withFiles(
        "download " + name,
        files -> {
          var found = toDownload(files, name);
          try (var in = files.read(found, 0, found.sizeBytes())) {
            return in.transferTo(out);
          }
        });
    out.flush();
  }

  /// Moves a file to the trash, or with `now` deletes it permanently.
  public FileChangeResult delete(String name, boolean now, boolean recursive) throws IOException {
    return change(
        "file.delete",
        "delete " + name,
        (changes, bar) -> changes.delete(name, now, recursive, bar));
  }

  /// Restores a file from the trash, or makes an old version the latest.
  public FileChangeResult restore(String name, boolean recursive) throws IOException {
    return change(
        "file.restore", "restore " + name, (changes, bar) -> changes.restore(name, recursive, bar));
  }

  /// Deletes an unfinished upload.
  public FileChangeResult abort(long id) throws IOException {
    return change("file.abort", "abort upload " + id, (changes, _) -> changes.abort(id));
  }

  /// Verifies every replica or fragment of a file, and repairs damaged ones.
  public FileVerificationResult verify(String name) throws IOException {
    return withFiles(
        "verify " + name,
        files -> {
          FileNameResolver.requireNoDirectory(
              files,
              name,
              Scope.CURRENT,
              it ->
                  cluster.remedy(
                      RemedyAction.LIST_DIRECTORY,
                      it,
                      "run '%s' to check all disks, or specify one of its files: {command}"
                          .formatted(RemedyAction.SCRUB_CLUSTER.of().command())));
          var file = FileNameResolver.file(files, name);
          try (var bar = cluster.context().progress(ProgressActivity.STEPS)) {
            var flaws = files.verify(file, done -> bar.report(name, done, file.sizeBytes()));
            var repair =
                files.repair(file, flaws, (done, all) -> bar.report("repairing", done, all));
            var unrepaired =
                repair.failures().entrySet().stream()
                    .map(it -> new UnrepairedSegment(it.getKey(), it.getValue()))
                    .toList();
            return new FileVerificationResult(file, flaws, repair.repaired(), unrepaired);
          }
        });
  }

  /// Mounts a directory of the cluster with FUSE, and returns when it is unmounted or stopped.
  ///
  /// @param allowOther whether other users may enter it
  /// @param mounted receives the normalized prefix
  public void mount(
      Path directory,
      String remoteDirectory,
      boolean readOnly,
      boolean allowOther,
      Consumer<String> mounted)
      throws IOException {
    var prefix = FileNameResolver.asDirectory(remoteDirectory);
    withFiles(
        "mount the files",
        files -> {
          stop().arm();
          var capacity =
              new MountCapacityCache(
                  cluster.administration(), files.rule(prefix).redundancy().replicas());
          var options = new FuseMount.Options(readOnly, allowOther, capacity);
          try (var mount =
              FuseMount.open(files, prefix, directory, options, cluster.context()::warn)) {
            mounted.accept(prefix);
            serveUntilStopped(mount);
          }
          return directory;
        });
  }

  /// Lists the directory rules.
  public List<DirectoryStorageRule> rules() throws IOException {
    var rules = withFiles("list the rules", ClusterFileStore::rules);
    for (var rule : rules) {
      if (rule.inherits() == null
          && !rule.prefix().isEmpty()
          && (rule.mayHideVersioning()
              || rule.keepsLessThan(DirectoryStorageRule.inherited(rule.prefix(), rules)))) {
        cluster
            .context()
            .warn(
                "the rule for /%s ignores its parent's versioning and trash settings, because an earlier release copied them; remove it and set it again to inherit them"
                    .formatted(rule.prefix()));
      }
    }
    return rules;
  }

  /// Changes a rule. Shortening a retention time needs confirmation.
  public FileChangeResult rule(DirectoryRuleRequest request) throws IOException {
    var outcome = change("file.rule", request.description(), (changes, _) -> changes.rule(request));
    if (outcome.result() instanceof DirectoryStorageRule rule
        && rule.redundancy().erasureCoding() != null) {
      cluster
          .administration()
          .shortage(rule.redundancy().erasureCoding())
          .ifPresent(cluster.context()::warn);
    }
    return outcome;
  }

  /// Permanently deletes the files in the trash, after confirmation.
  public FileChangeResult emptyTrash() throws IOException {
    return change(
        "file.delete",
        "empty the trash",
        (changes, bar) ->
            RecursiveFileOperation.ofTrash(changes.files(), bar)
                .purge(cluster.context(), "trashed file"));
  }

  /// Frees the space of deleted files now. Fails if the cluster is still full afterwards.
  public ClusterFileStats collectGarbage() throws IOException {
    return withFiles(
        "collect garbage",
        files -> {
          try (var bar = cluster.context().progress(ProgressActivity.STEPS)) {
            return files.collect((done, total) -> bar.report("compacting", done, total));
          }
        });
  }

  private FileVersion toDownload(VersionedFileStore files, String name) throws IOException {
    FileNameResolver.requireNoDirectory(
        files,
        name,
        Scope.CURRENT,
        it ->
            cluster.remedy(
                RemedyAction.MOUNT_DIRECTORY,
                it,
                "specify one of its files, or mount the directory to copy all files: {command}"));
    return FileNameResolver.file(files, name);
  }

  private StopSignal stop() {
    return cluster.context().requester().stop();
  }

  /// Prepares a change and requests confirmation of any data loss.
  private interface ChangePreparer {
    FileChangePlanner.ConfirmedFileChange of(FileChangePlanner changes, ProgressMonitor progress)
        throws IOException;
  }

  private FileChangeResult change(String verb, String action, ChangePreparer preparation)
      throws IOException {
    return withFiles(
        action,
        files -> {
          try (var bar = cluster.context().progress(ProgressActivity.STEPS)) {
            var confirmed = preparation.of(new FileChangePlanner(files, cluster), bar);
            return cluster.change(verb, "files", action, () -> apply(action, confirmed));
          }
        });
  }

  private static FileChangeResult apply(String action, FileChangePlanner.ConfirmedFileChange change)
      throws StorageException {
    try {
      return change.apply();
    } catch (IOException e) {
      throw ClusterAdmin.failure(action, e);
    }
  }

  private <T> T withFiles(String action, ClusterAdmin.FileTask<T> work) throws IOException {
    return cluster.administration().withFiles(action, work);
  }

  private void serveUntilStopped(FuseMount mount) throws IOException {
    var watcher =
        Thread.ofPlatform()
            .daemon()
            .start(() -> {
              stop().await();
              if (stop().isRequested()) {
                mount.stop();
              }
            });
    try {
      mount.serve();
    } finally {
      watcher.interrupt();
    }
  }
}
