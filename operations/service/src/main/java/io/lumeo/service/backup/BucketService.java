package io.lumeo.service.backup;

import io.lumeo.agent.change.ChangeService;
import io.lumeo.agent.change.Intent;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.configuration.Configuration;
import io.lumeo.copies.buckets.Bucket;
import io.lumeo.copies.buckets.BucketContents;
import io.lumeo.copies.buckets.BucketUrl;
import io.lumeo.copies.buckets.S3Store;
import io.lumeo.copies.buckets.StoredCopy;
import io.lumeo.service.Activity;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.service.local.LocalContext;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/// Lists, verifies, deletes and restores the backups in a bucket. A bucket has no audit log, so
/// changes go into that of the selected configuration.
public final class BucketService implements AutoCloseable {
  private static final String GARBAGE = "unreferenced chunks";

  private final LocalContext context;
  private final S3Store store;
  private final Bucket bucket;

  private BucketService(LocalContext context, S3Store store) {
    this.context = context;
    this.store = store;
    this.bucket = new Bucket(store, context.time(), context.random());
  }

  /// Permanently deleted backups.
  ///
  /// @param what their names
  public record Deleted(String what, Bucket.Freed freed) {}

  /// Opens a bucket.
  ///
  /// @param url `s3://BUCKET/PREFIX`
  /// @throws StorageFailure if the URL or the credentials are invalid
  public static BucketService open(LocalContext context, String url) throws StorageFailure {
    return new BucketService(
        context, S3Store.open(BucketUrl.parse(url), context.environment().environment()));
  }

  /// The normalized URL.
  public String name() {
    return bucket.name();
  }

  /// Lists the backups.
  ///
  /// @throws StorageFailure if the bucket is inaccessible
  public BucketContents contents() throws StorageFailure {
    return bucket.contents();
  }

  /// Reads a backup and verifies its checksums.
  ///
  /// @throws StorageFailure if the backup is missing, unreadable or damaged
  public StoredCopy verify(String name) throws StorageFailure {
    try (var progress = context.progress(Activity.TRANSFER)) {
      return bucket.verify(name, progress);
    }
  }

  /// Moves backups to the bucket's trash.
  ///
  /// @throws StorageFailure if the bucket is inaccessible or a backup does not exist
  /// @throws IOException if the audit log cannot be written
  public List<StoredCopy> trash(List<String> names) throws StorageFailure, IOException {
    var contents = bucket.contents();
    var chosen = new LinkedHashMap<String, StoredCopy>();
    for (var name : names) {
      if (contents.unreadable().containsKey(name)) {
        throw new StorageFailure.Refused(
            "cannot move %s to the trash because it is unreadable; delete it with --now".formatted(name));
      }
      var copy = contents.find(name);
      chosen.put(copy.id(), copy);
    }
    var copies = List.copyOf(chosen.values());
    if (context.dryRun()) {
      return copies;
    }
    return recorded(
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
  /// @throws StorageFailure if the bucket is inaccessible or a backup does not exist
  /// @throws IOException if the audit log cannot be written
  public StoredCopy restore(String name) throws StorageFailure, IOException {
    var copy = bucket.contents().findInTrash(name);
    var what = copy.manifest().name();

    if (context.dryRun()) {
      return copy;
    }
    return recorded(
        "bucket.restore",
        "restore from the trash",
        Map.of(copy.id(), what),
        () -> {
          bucket.restore(copy);
          return copy;
        });
  }

  /// Deletes backups permanently, after confirmation.
  ///
  /// @throws StorageFailure if the bucket is inaccessible or a backup does not exist
  /// @throws IOException if the caller declines or the audit log cannot be written
  public Deleted delete(List<String> names) throws StorageFailure, IOException {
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
  /// @throws StorageFailure if the bucket is inaccessible or a backup does not exist
  /// @throws IOException if the caller declines or the audit log cannot be written
  public Deleted prune() throws StorageFailure, IOException {
    var expired = namesById(bucket.contents().expired(context.now()));
    return free("bucket.prune", expired, progress -> bucket.prune(expired.keySet(), progress));
  }

  @Override
  public void close() {
    store.close();
  }

  Bucket bucket() {
    return bucket;
  }

  private interface Freeing {
    Bucket.Freed run(ProgressMonitor progress) throws StorageFailure;
  }

  private Deleted free(String verb, Map<String, String> copies, Freeing freeing)
      throws StorageFailure, IOException {

    var what = copies.isEmpty() ? GARBAGE : String.join(", ", copies.values());
    if (context.dryRun()) {
      return new Deleted(what, bucket.wouldFree(copies.keySet()));
    }
    context.confirm("%s in %s will be permanently deleted".formatted(what, bucket.name()));

    try (var progress = context.progress(Activity.TRANSFER)) {
      return new Deleted(
          what, recorded(verb, "permanently delete", copies, () -> freeing.run(progress)));
    }
  }

  private static Map<String, String> namesById(List<StoredCopy> copies) {
    var names = new LinkedHashMap<String, String>();
    copies.forEach(copy -> names.put(copy.id(), copy.manifest().name()));
    return names;
  }

  /// @param copies backup names by ID
  private <T> T recorded(
      String verb, String action, Map<String, String> copies, ChangeService.Unplanned<T> change)
      throws StorageFailure, IOException {
    var changes = context.changes(configuration());
    var author = context.author();
    var what =
        copies.entrySet().stream()
            .map(copy -> "%s, id %s".formatted(copy.getValue(), copy.getKey()))
            .collect(Collectors.joining("; "));
    return changes.perform(
        new Intent(author.actor(), author.source(), verb, bucket.name(), List.of()),
        "%s: %s %s".formatted(author.reason(), action, copies.isEmpty() ? GARBAGE : what),
        change);
  }

  /// The configuration of the selected pool or cluster, otherwise the default one.
  private Optional<Configuration> configuration() throws StorageFailure, IOException {
    var environment = context.environment();
    var named = context.selector().configuration();
    return ConfigurationFile.chosenPool(named, context.selector().directory(), environment)
            .isPresent()
        ? context.locator().locate("").configured().configuration()
        : ConfigurationFile.ifThere(named, environment);
  }
}
