package io.lumeo.service.cluster;

import io.lumeo.agent.backup.RepositorySession;
import io.lumeo.block.StorageException;
import io.lumeo.cluster.backup.ClusterBackupKind;
import io.lumeo.cluster.backup.ClusterBackupLocation;
import io.lumeo.cluster.backup.ClusterBackupSummary;
import io.lumeo.cluster.driver.ExtentView;
import io.lumeo.cluster.files.ClusterFileRecovery;
import io.lumeo.cluster.protocol.status.MasterRestoreReport;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.common.text.UnitFormat;
import io.lumeo.copies.backup.BackupCatalog;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.ProgressActivity;
import io.lumeo.service.local.ResolvedStorageSystem;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Backs up a cluster, and recovers it after a restore or a loss of replicas.
public record ClusterRecoveryService(SelectedCluster cluster) {
  /// The result of salvaging a volume.
  ///
  /// @param extents the extents without a replica
  /// @param summary describes the effect, even if there are none
  public record SalvageResult(List<ExtentView> extents, String summary) {}

  /// Takes a backup, and then deletes expired ones.
  ///
  /// @param location a restic repository: a configured name, a directory or `s3://BUCKET/PREFIX`
  /// @param credentials the directory that selected the cluster, if no configuration did
  /// @param data whether to include volumes and files
  /// @param keep null to delete none
  /// @param adopt whether `keep` also applies to the backups that another installation wrote
  /// @param done receives the backup before older ones are deleted
  public void backUp(
      String location,
      @Nullable Path credentials,
      boolean data,
      @Nullable Duration keep,
      boolean adopt,
      Consumer<ClusterBackupSummary> done)
      throws IOException {

    var kind = data ? ClusterBackupKind.DATA : ClusterBackupKind.METADATA;

    var configuration = cluster.target().flatMap(ResolvedStorageSystem::loadedConfiguration);
    var state = credentials != null ? credentials : configuration.orElseThrow().state();
    var repository =
        configuration.stream()
            .flatMap(all -> all.repositories().stream())
            .filter(named -> named.name().equals(location))
            .findFirst()
            .orElse(RepositorySession.settingsAt(location));
    try (var place =
            ClusterBackupLocation.of(
                repository.address(),
                RepositorySession.environment(repository, cluster.context().secrets()));
        var retries = cluster.context().progress(ProgressActivity.STEPS)) {
      place.reportRetriesTo(retries);
      place.prepare(new BackupCatalog(state, cluster.context()::warn), cluster.context()::warn);
      var expiry = keep == null ? "" : ", and delete those older than " + UnitFormat.format(keep);
      ClusterBackupSummary taken;
      try (var bar = cluster.context().progress(ProgressActivity.STEPS)) {
        taken =
            cluster.change(
                "cluster.backup",
                "cluster",
                "back up to " + place + expiry,
                () -> cluster.administration().backUp(place, kind, bar));
      }
      done.accept(taken);
      if (keep != null) {
        try (var bar = cluster.context().progress(ProgressActivity.STEPS)) {
          int others = place.expire(kind, expiryTime(taken.takenAt()).minus(keep), adopt, bar);
          if (others > 0) {
            cluster
                .context()
                .warn(
                    "%s has %s from another writer, which will not expire; if that one is gone, add --adopt once"
                        .formatted(place, HumanFormat.count(others, "backup")));
          }
        }
      }
    }
  }

  /// Makes a volume usable without the extents that have no replica, after confirmation.
  ///
  /// @param discard whether those extents read as zeroes instead of failing, which marks the volume
  ///   as salvaged
  public SalvageResult salvage(StorageAddress volume, boolean discard) throws IOException {
    var uuid = cluster.uuidOf(volume.path());
    var lost = cluster.administration().unreadable(uuid);
    if (lost.isEmpty()) {
      return new SalvageResult(
          lost, "every extent of %s has a replica; nothing was changed".formatted(volume));
    }
    var description =
        "%s of %s %s"
            .formatted(
                HumanFormat.count(lost.size(), "extent"),
                volume,
                discard
                    ? "will be permanently lost and read as zeroes"
                    : "will be unavailable until a replica returns");
    var nodes =
        lost.stream().flatMap(extent -> extent.located().stream()).distinct().sorted().toList();
    cluster
        .context()
        .confirm(
            "%s; %s must be stopped or have lost the data, not merely be unreachable"
                .formatted(description, String.join(", ", nodes)));
    cluster.change(
        "cluster.salvage",
        "volumes/" + uuid,
        description,
        () -> cluster.administration().salvage(uuid, lost, discard));
    if (discard) {
      var mark =
          new Change.SetTags(uuid, new TreeSet<>(List.of(VolumeTags.SALVAGED)), new TreeSet<>());
      var context = cluster.context();
      var target = cluster.target().orElse(null);
      context
          .changes(target == null ? Optional.empty() : target.configured().configuration())
          .change(cluster.system(), context.author(), mark);
    }
    return new SalvageResult(lost, description);
  }

  /// Lets a restore proceed without these datanodes, after confirmation.
  public void restoreWithout(List<String> excluded) throws IOException {
    var names = String.join(", ", excluded);
    cluster
        .context()
        .confirm(
            ("data stored only on %s will be left out of the restore, and volumes may"
                    + " silently revert to older data")
                .formatted(names));
    cluster.change(
        "cluster.restore",
        "cluster",
        "restore without " + names,
        () -> cluster.administration().restore(excluded));
  }

  /// The state of a restore.
  public MasterRestoreReport restore(List<String> excluded) throws StorageException {
    return cluster.administration().restore(excluded);
  }

  /// Creates a volume from orphan extents, and returns its UUID.
  ///
  /// @param baseSnapshot the snapshot that it was cloned from, or null
  public String adopt(String found, String name, @Nullable String baseSnapshot) throws IOException {
    var base = baseSnapshot == null ? null : cluster.uuidOf(baseSnapshot);
    return cluster.change(
        "cluster.adopt",
        "cluster",
        "create volume %s from %s".formatted(name, found),
        () -> cluster.administration().adopt(found, name, base));
  }

  /// Recovers the files that were written after the backup. In place, it needs confirmation.
  public ClusterFileRecovery.Result recoverFiles(String directory, boolean inPlace)
      throws IOException {
    boolean dryRun = cluster.context().dryRun();
    if (inPlace) {
      cluster.context().confirm("files from the backup will be replaced by newer uploads");
    }
    var options =
        new ClusterFileRecovery.Options(directory.replaceFirst("/?$", "/"), inPlace, dryRun);

    try (var bar = cluster.context().progress(ProgressActivity.STEPS)) {
      var administration = cluster.administration();
      return dryRun
          ? administration.recoverFiles(options, bar)
          : cluster.change(
              "cluster.recover-files",
              "cluster",
              "recover files " + (inPlace ? "in place" : "into " + options.directory()),
              () -> administration.recoverFiles(options, bar));
    }
  }

  /// Deletes the segments that files were recovered from, after confirmation.
  public void discardSegments(ClusterFileRecovery.Result result) throws IOException {
    cluster
        .context()
        .confirm(
            "%s will be discarded, including any data that was not recovered"
                .formatted(HumanFormat.count(result.segments().size(), "segment")));
    for (var segment : result.segments()) {
      discard(cluster, segment);
    }
  }

  /// Ends the pause of expiry after a restore, after confirmation.
  ///
  /// @throws StorageException if the cluster is unreachable or was not restored
  public MasterRestoreReport resumeExpiry() throws IOException {
    var report = restore(List.of());
    if (!Boolean.TRUE.equals(report.expiryPaused())) {
      return report;
    }
    cluster
        .context()
        .confirm(
            "expired files, versions, snapshots and volumes will be permanently deleted, unless you have repeated the changes that protected them after the backup");
    return cluster.change(
        "cluster.resume-expiry",
        "cluster",
        "resume expiry",
        () -> cluster.administration().resumeExpiry());
  }

  /// Deletes orphan extents, after confirmation.
  public MasterRestoreReport discard(String found) throws IOException {
    var report = restore(List.of());
    cluster
        .context()
        .confirm(
            describeLoss(report, found)
                + (report.lostSegments().isEmpty()
                    ? ""
                    : "; it may hold the data of missing files that have not been relinked"));
    return discard(cluster, found);
  }

  private static MasterRestoreReport discard(SelectedCluster cluster, String found)
      throws IOException {
    return cluster.change(
        "cluster.discard",
        "cluster",
        "discard " + found,
        () -> cluster.administration().discard(found));
  }

  /// Describes the data lost by discarding an item.
  ///
  /// @throws StorageException.NotFound if the report does not list it
  private static String describeLoss(MasterRestoreReport report, String id)
      throws StorageException {
    if (report.staleDatanodes().contains(id)) {
      return ("all replicas on %s will be deleted, including any that are newer than the"
              + " cluster's data")
          .formatted(id);
    }
    if (report.heldSegments().contains(id)) {
      return "files written to %s since the backup will no longer be recoverable".formatted(id);
    }
    return report.orphans().stream()
        .filter(found -> found.id().equals(id))
        .map(found ->
            "%s of %s will be deleted"
                .formatted(HumanFormat.bytes(found.mappedBytes()), describeOrphan(found)))
        .findAny()
        .orElseThrow(() ->
            new StorageException.NotFound(
                "orphan extent group %s does not exist".formatted(id),
                RemedyAction.SHOW_RESTORE
                    .of()
                    .withInstruction("show the report with '{command}'")));
  }

  /// Describes the origin of orphan extents.
  public static String describeOrphan(MasterRestoreReport.OrphanGroup found) {
    return switch (found.kind()) {
      case NEW_VOLUME -> "a volume or files created after the backup";
      case FRAGMENTS -> "fragments of files erasure-coded after the backup";
      case EARLIER_CONTENT -> "earlier content of " + found.volume();
      case ROLLED_BACK -> "data written to %s after a rollback".formatted(found.volume());
    };
  }

  /// Returns the time from which the age of backups is measured, so that a clock that is ahead,
  /// here or on the whole cluster, deletes none early.
  private Instant expiryTime(Instant local) throws StorageException {
    var earliest = cluster.administration().time().earliest();
    return earliest.isBefore(local) ? earliest : local;
  }
}
