package io.lumeo.service.backup;

import io.lumeo.agent.change.AuditIntent;
import io.lumeo.agent.change.ChangeService;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.configuration.Configuration;
import io.lumeo.copies.buckets.BackupListing;
import io.lumeo.copies.buckets.BackupRepository;
import io.lumeo.copies.buckets.BucketUrl;
import io.lumeo.copies.buckets.S3ObjectStore;
import io.lumeo.copies.buckets.SnapshotBackup;
import io.lumeo.service.ProgressActivity;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.storage.StorageSystemException;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/// Lists, verifies, deletes and restores the backups in a bucket. A bucket has no audit log, so
/// changes go into that of the selected configuration.
public final class BackupBucketService implements AutoCloseable {
  private static final String GARBAGE = "unreferenced chunks";

  private final LocalServiceContext context;
  private final S3ObjectStore store;
  private final BackupRepository bucket;

  private BackupBucketService(LocalServiceContext context, S3ObjectStore store) {
    this.context = context;
    this.store = store;
    this.bucket = new BackupRepository(store, context.time(), context.random());
  }

  /// Permanently deleted backups.
  ///
  /// @param description their names
  public record DeletedBackups(String description, BackupRepository.FreedSpace freed) {}

  /// Opens a bucket.
  ///
  /// @param url `s3://BUCKET/PREFIX`
  /// @throws StorageSystemException if the URL or the credentials are invalid
  public static BackupBucketService open(LocalServiceContext context, String url)
      throws StorageSystemException {
    return new BackupBucketService(
        context, S3ObjectStore.open(BucketUrl.parse(url), context.environment().environment()));
  }

  /// The normalized URL.
  public String name() {
    return bucket.name();
  }

  /// Lists the backups.
  ///
  /// @throws StorageSystemException if the bucket is inaccessible
  public BackupListing contents() throws StorageSystemException {
    return bucket.contents();
  }

  /// Reads a backup and verifies its checksums.
  ///
  /// @throws StorageSystemException if the backup is missing, unreadable or damaged
  public SnapshotBackup verify(String name) throws StorageSystemException {
    try (var progress = context.progress(ProgressActivity.TRANSFER)) {
      return bucket.verify(name, progress);
    }
  }

  /// Moves backups to the bucket's trash.
  ///
  /// @throws StorageSystemException if the bucket is inaccessible or a backup does not exist
  /// @throws IOException if the audit log cannot be written
  public List<SnapshotBackup> trash(List<String> names) throws StorageSystemException, IOException {
    var contents = bucket.contents();
    var chosen = new LinkedHashMap<String, SnapshotBackup>();
    for (var name : names) {
      if (contents.unreadable().containsKey(name)) {
        throw new StorageSystemException.Refused(
            "cannot move %s to the trash because it is unreadable; delete it with --now"
                .formatted(name));
      }
      var copy = contents.find(name);
      chosen.put(copy.id(), copy);
    }
    var copies = List.copyOf(chosen.values());
    if (context.dryRun()) {
      return copies;
    }
    return runAudited(
        "bucket.trash",
        "move to the trash",
        namesById(copies),
        () -> {
          for (var copy : copies) {
            bucket.trash(copy);
          }
          return copies;
        });
  }

  /// Restores a backup from the trash.
  ///
  /// @throws StorageSystemException if the bucket is inaccessible or a backup does not exist
  /// @throws IOException if the audit log cannot be written
  public SnapshotBackup restore(String name) throws StorageSystemException, IOException {
    var copy = bucket.contents().findInTrash(name);
    var description = copy.manifest().name();

    if (context.dryRun()) {
      return copy;
    }
    return runAudited(
        "bucket.restore",
        "restore from the trash",
        Map.of(copy.id(), description),
        () -> {
          bucket.restore(copy);
          return copy;
        });
  }

  /// Deletes backups permanently, after confirmation.
  ///
  /// @throws StorageSystemException if the bucket is inaccessible or a backup does not exist
  /// @throws IOException if the caller declines or the audit log cannot be written
  public DeletedBackups delete(List<String> names) throws StorageSystemException, IOException {
    var contents = bucket.contents();
    var chosen = new LinkedHashMap<String, String>();
    for (var name : names) {
      if (contents.unreadable().containsKey(name)) {
        chosen.put(name, name);
      } else {
        var copy = contents.findAnywhere(name);
        chosen.put(copy.id(), copy.manifest().name());
      }
    }
    return free("bucket.delete", chosen, progress -> bucket.delete(chosen.keySet(), progress));
  }

  /// Deletes expired backups and unreferenced chunks, after confirmation.
  ///
  /// @throws StorageSystemException if the bucket is inaccessible or a backup does not exist
  /// @throws IOException if the caller declines or the audit log cannot be written
  public DeletedBackups prune() throws StorageSystemException, IOException {
    var expired = namesById(bucket.contents().expired(context.now()));
    return free("bucket.prune", expired, progress -> bucket.prune(expired.keySet(), progress));
  }

  @Override
  public void close() {
    store.close();
  }

  BackupRepository bucket() {
    return bucket;
  }

  private interface DeleteOperation {
    BackupRepository.FreedSpace run(ProgressMonitor progress) throws StorageSystemException;
  }

  private DeletedBackups free(String verb, Map<String, String> copies, DeleteOperation operation)
      throws StorageSystemException, IOException {

    var description = copies.isEmpty() ? GARBAGE : String.join(", ", copies.values());
    if (context.dryRun()) {
      return new DeletedBackups(description, bucket.previewDelete(copies.keySet()));
    }
    context.confirm("%s in %s will be permanently deleted".formatted(description, bucket.name()));

    try (var progress = context.progress(ProgressActivity.TRANSFER)) {
      return new DeletedBackups(
          description,
          runAudited(verb, "permanently delete", copies, () -> operation.run(progress)));
    }
  }

  private static Map<String, String> namesById(List<SnapshotBackup> copies) {
    var names = new LinkedHashMap<String, String>();
    copies.forEach(copy -> names.put(copy.id(), copy.manifest().name()));
    return names;
  }

  /// @param copies backup names by ID
  private <T> T runAudited(
      String verb,
      String action,
      Map<String, String> copies,
      ChangeService.UnplannedChange<T> change)
      throws StorageSystemException, IOException {
    var changes = context.changes(configuration());
    var author = context.author();
    var description =
        copies.entrySet().stream()
            .map(copy -> "%s, id %s".formatted(copy.getValue(), copy.getKey()))
            .collect(Collectors.joining("; "));
    return changes.perform(
        new AuditIntent(author.actor(), author.source(), verb, bucket.name(), List.of()),
        "%s: %s %s".formatted(author.reason(), action, copies.isEmpty() ? GARBAGE : description),
        change);
  }

  /// The configuration of the selected pool or cluster, otherwise the default one.
  private Optional<Configuration> configuration() throws StorageSystemException, IOException {
    var environment = context.environment();
    var named = context.selector().configuration();
    return ConfigurationFile.selectedPool(named, context.selector().directory(), environment)
            .isPresent()
        ? context.locator().locate("").configured().configuration()
        : ConfigurationFile.readIfPresent(named, environment);
  }
}
