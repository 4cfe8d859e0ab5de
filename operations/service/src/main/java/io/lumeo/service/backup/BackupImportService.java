package io.lumeo.service.backup;

import io.lumeo.block.StorageException;
import io.lumeo.changes.JobActionResult;
import io.lumeo.copies.backup.ChunkedBucketImporter;
import io.lumeo.copies.objects.ObjectStore;
import io.lumeo.copies.objects.ObjectStores;
import io.lumeo.copies.objects.RateLimiter;
import io.lumeo.service.OperationResult;
import io.lumeo.service.ProgressActivity;
import io.lumeo.service.ServiceContext;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Imports the backups that release 0.1.0 wrote to a bucket. A damaged one does not keep the others
/// from being imported. Not for remote callers, who may not name addresses.
///
/// @param source the bucket, or a directory with a copy of its objects
public record BackupImportService(ServiceContext context, String source) {
  private interface Import {
    /// Returns a description of the result.
    String run(String backup) throws IOException;
  }

  /// Adds the backups of volumes to a repository, which is created if needed.
  ///
  /// @throws StorageException.NotFound if the source has none
  public List<OperationResult> importVolumes(RepositoryOptions target) throws IOException {
    try (var store = openSource();
        var session = target.open(context, "");
        var progress = context.progress(ProgressActivity.TRANSFER)) {
      var importer = new ChunkedBucketImporter(store, progress);
      var backups = require(importer.volumeBackups(), "volumes; for those of a cluster, add");
      session.catalog().requireExpected(session.store());
      BackupService.openOrCreate(context, session);
      return importAll(
          backups,
          key -> {
            var backup = importer.importVolume(key, session.repository());
            return "imported as %s (%s)".formatted(backup.name(), backup.shortId());
          });
    }
  }

  /// Writes the data backups of a cluster to a directory.
  ///
  /// @throws StorageException.NotFound if the source has none
  public List<OperationResult> importCluster(String directory) throws IOException {
    if (ObjectStores.isRemote(directory)) {
      throw new StorageException.InvalidArgument(
          "a cluster's backups are imported into a directory; specify one instead of a server");
    }
    try (var store = openSource();
        var progress = context.progress(ProgressActivity.STEPS)) {
      var importer = new ChunkedBucketImporter(store, progress);
      return importAll(
          require(importer.clusterBackups(), "a cluster; for those of volumes, omit"),
          name -> "imported as " + importer.importCluster(name, Path.of(directory)));
    }
  }

  private ObjectStore openSource() throws IOException {
    return ObjectStores.open(source, context.secrets()::variable, RateLimiter.unlimited());
  }

  private List<String> require(List<String> backups, String kind) throws StorageException.NotFound {
    if (backups.isEmpty()) {
      throw new StorageException.NotFound(
          "%s has no backups from release 0.1.0 of %s --cluster".formatted(source, kind));
    }
    return backups;
  }

  private List<OperationResult> importAll(List<String> backups, Import action) throws IOException {
    var results = new ArrayList<OperationResult>();
    for (var backup : backups) {
      try {
        results.add(
            context.dryRun()
                ? OperationResult.dryRun(source, backup, "import it")
                : OperationResult.done(source, backup, action.run(backup)));
      } catch (StorageException.Damaged damage) {
        results.add(OperationResult.of(source, backup, new JobActionResult.Failed(damage)));
      }
    }
    return results;
  }
}
