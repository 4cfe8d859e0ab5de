package io.lumeo.service.cluster;

import io.lumeo.cluster.backup.BackupKind;
import io.lumeo.cluster.backup.BackupPlace;
import io.lumeo.cluster.backup.BackupSummary;
import io.lumeo.cluster.driver.ExtentView;
import io.lumeo.cluster.files.FileRecovery;
import io.lumeo.cluster.protocol.status.RestoreReport;
import io.lumeo.common.text.Units;
import io.lumeo.common.text.Words;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.Activity;
import io.lumeo.service.local.Variables;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.naming.Address;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Backs up a cluster, and recovers it after a restore or a loss of replicas.
public record ClusterRecoveryService(ChosenCluster cluster) {
  /// The extents that a volume goes on without.
  ///
  /// @param summary what that means; also if there are none
  public record Salvaged(List<ExtentView> extents, String summary) {}

  /// Takes a backup, and then deletes expired ones.
  ///
  /// @param where a directory or `s3://BUCKET/PREFIX`
  /// @param data whether to include volumes and files
  /// @param keep null to delete none
  /// @param done receives the backup before older ones are deleted
  public void backUp(
      String where,
      Variables variables,
      boolean data,
      @Nullable Duration keep,
      Consumer<BackupSummary> done)
      throws StorageFailure, IOException {

    var kind = data ? BackupKind.DATA : BackupKind.METADATA;
    try (var place = BackupPlace.of(where, variables::get)) {
      var expiry = keep == null ? "" : ", and delete those older than " + Units.text(keep);
      BackupSummary taken;
      try (var bar = cluster.context().progress(Activity.STEPS)) {
        taken =
            cluster.change(
                "cluster.backup",
                "cluster",
                "take a backup into " + place + expiry,
                () -> cluster.administration().backUp(place, kind, bar));
      }
      done.accept(taken);
      if (keep != null) {
        try (var bar = cluster.context().progress(Activity.STEPS)) {
          place.expire(kind, taken.takenAt().minus(keep), bar);
        }
      }
    }
  }

  /// Lets a volume go on without extents that have no replica, after confirmation.
  ///
  /// @param discard whether they read as zeroes from now on, instead of failing
  public Salvaged salvage(Address volume, boolean discard) throws StorageFailure, IOException {
    var uuid = cluster.uuidOf(volume.path());
    var lost = cluster.administration().unreadable(uuid);
    if (lost.isEmpty()) {
      return new Salvaged(
          lost, "every extent of %s has a replica; nothing is changed".formatted(volume));
    }
    var what =
        "%d extents of %s %s"
            .formatted(
                lost.size(),
                volume,
                discard
                    ? "are lost for good, and read as zeroes"
                    : "cannot be used until a replica is back");
    var nodes =
        lost.stream().flatMap(extent -> extent.located().stream()).distinct().sorted().toList();
    cluster
        .context()
        .confirm(
            "%s; %s must be stopped or have lost them, not just be cut off"
                .formatted(what, String.join(", ", nodes)));
    cluster.change(
        "cluster.salvage",
        "volumes/" + uuid,
        what,
        () -> cluster.administration().salvage(uuid, lost, discard));
    return new Salvaged(lost, what);
  }

  /// Lets a restore proceed without these datanodes, after confirmation.
  public void restoreWithout(List<String> leftOut) throws StorageFailure, IOException {
    var names = String.join(", ", leftOut);
    cluster
        .context()
        .confirm(
            "what only %s holds is left out, and volumes may silently have older data instead"
                .formatted(names));
    cluster.change(
        "cluster.restore",
        "cluster",
        "restore without " + names,
        () -> cluster.administration().restore(leftOut));
  }

  /// The state of a restore.
  public RestoreReport restore(List<String> leftOut) throws StorageFailure {
    return cluster.administration().restore(leftOut);
  }

  /// Creates a volume from orphan extents, and returns its UUID.
  ///
  /// @param over the snapshot that it was cloned from, or null
  public String adopt(String found, String name, @Nullable String over)
      throws StorageFailure, IOException {
    var base = over == null ? null : cluster.uuidOf(over);
    return cluster.change(
        "cluster.adopt",
        "cluster",
        "make the volume %s of %s".formatted(name, found),
        () -> cluster.administration().adopt(found, name, base));
  }

  /// Recovers the files that were written after the backup. In place, it needs confirmation.
  public FileRecovery.Result recoverFiles(String directory, boolean inPlace)
      throws StorageFailure, IOException {
    boolean dryRun = cluster.context().dryRun();
    if (inPlace) {
      cluster.context().confirm("files of the backup are replaced by what was uploaded since");
    }
    var order = new FileRecovery.Order(directory.replaceFirst("/?$", "/"), inPlace, dryRun);

    try (var bar = cluster.context().progress(Activity.STEPS)) {
      var administration = cluster.administration();
      return dryRun
          ? administration.recoverFiles(order, bar)
          : cluster.change(
              "cluster.recover-files",
              "cluster",
              "recover files " + (inPlace ? "in place" : "into " + order.directory()),
              () -> administration.recoverFiles(order, bar));
    }
  }

  /// Deletes the segments that files were recovered from, after confirmation.
  public void discardSegments(FileRecovery.Result result) throws StorageFailure, IOException {
    cluster
        .context()
        .confirm(
            "%d segments are given up, with all that was not recovered from them"
                .formatted(result.segments().size()));
    for (var segment : result.segments()) {
      discard(cluster, segment);
    }
  }

  /// Deletes orphan extents, after confirmation.
  public RestoreReport discard(String found) throws StorageFailure, IOException {
    cluster.context().confirm(loss(restore(List.of()), found));
    return discard(cluster, found);
  }

  private static RestoreReport discard(ChosenCluster cluster, String found)
      throws StorageFailure, IOException {
    return cluster.change(
        "cluster.discard",
        "cluster",
        "discard " + found,
        () -> cluster.administration().discard(found));
  }

  /// What is lost if this is discarded.
  ///
  /// @throws StorageFailure.NotFound if the report does not list it
  private static String loss(RestoreReport report, String id) throws StorageFailure {
    if (report.latecomers().contains(id)) {
      return "all replicas on %s are deleted, also those that are newer than the cluster's"
          .formatted(id);
    }
    if (report.heldSegments().contains(id)) {
      return "the files that %s has got since the backup can no longer be recovered".formatted(id);
    }
    return report.found().stream()
        .filter(found -> found.id().equals(id))
        .map(found ->
            "%s of %s are deleted".formatted(Words.roughBytes(found.mappedBytes()), meaning(found)))
        .findAny()
        .orElseThrow(() ->
            new StorageFailure.NotFound(
                "nothing was found that is called %s".formatted(id),
                RemedyAction.SHOW_RESTORE.of().withInstruction("'{command}' lists what was")));
  }

  /// Describes what orphan extents were.
  public static String meaning(RestoreReport.Found found) {
    return switch (found.kind()) {
      case NEW_VOLUME -> "a volume, or files, made after the backup";
      case FRAGMENTS -> "fragments of files coded after the backup";
      case EARLIER_CONTENT -> "earlier content of " + found.volume();
      case ROLLED_BACK -> "what was written to %s after a rollback".formatted(found.volume());
    };
  }
}
