package io.lumeo.s3;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.files.VersionedFileStore;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.files.BucketQuota;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.FileListingQuery.Scope;
import io.lumeo.cluster.protocol.files.LifecycleConfig;
import io.lumeo.cluster.protocol.files.MultipartUpload;
import io.lumeo.cluster.protocol.files.ObjectLockConfig;
import io.lumeo.cluster.protocol.files.PublicPrefixes;
import io.lumeo.cluster.protocol.files.S3PropertyKeys;
import io.lumeo.s3.S3Exception.Code;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Manages buckets, which are the cluster's top-level directories with valid bucket names. A bucket
/// exists while it contains files or is registered by a property. It is versioned if its directory
/// rule keeps versions.
public final class BucketManager {
  public static final String NAME_RULE =
      "a bucket name must consist of 3 to 63 lowercase letters, digits, dots and hyphens,"
          + " have a letter or digit at both ends and next to each dot, and not be an IP address";

  private static final Pattern NAME =
      Pattern.compile(
          "(?!.*(\\.\\.|\\.-|-\\.))(?!\\d+(\\.\\d+){3}$)[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]");

  private final VersionedFileStore files;
  private final InstantSource clock;

  public BucketManager(VersionedFileStore files, InstantSource clock) {
    this.files = files;
    this.clock = clock;
  }

  public static boolean isValidName(String name) {
    return NAME.matcher(name).matches();
  }

  /// Returns all buckets with their creation times; the epoch for a directory never modified
  /// through S3.
  public SortedMap<String, Instant> all() throws IOException {
    var buckets = new TreeMap<String, Instant>();
    for (var query = FileListingQuery.of(Scope.CURRENT, "", "/"); query != null; ) {
      var page = files.list(query);
      page.directories().stream()
          .map(directory -> directory.substring(0, directory.length() - 1))
          .filter(BucketManager::isValidName)
          .forEach(name -> buckets.put(name, Instant.EPOCH));
      query = page.next();
    }
    files
        .properties(S3PropertyKeys.BUCKET)
        .forEach((key, time) ->
            buckets.put(key.substring(S3PropertyKeys.BUCKET.length()), Instant.parse(time)));
    return buckets;
  }

  /// Creates a bucket for a caller outside the S3 protocol.
  ///
  /// @throws StorageException.InvalidArgument if the name is not valid
  /// @throws StorageException.AlreadyExists if the bucket exists
  public void add(String bucket) throws IOException {
    if (!isValidName(bucket)) {
      throw new StorageException.InvalidArgument(NAME_RULE);
    }
    if (exists(bucket)) {
      throw new StorageException.AlreadyExists("bucket '%s' already exists".formatted(bucket));
    }
    create(bucket);
  }

  /// Deletes an empty bucket for a caller outside the S3 protocol.
  ///
  /// @throws StorageException.Busy if it is not empty
  /// @throws StorageException.NotFound if it does not exist
  public void remove(String bucket) throws IOException {
    try {
      delete(bucket);
    } catch (S3Exception error) {
      var text = "cannot delete bucket '%s': %s".formatted(bucket, error.getMessage());
      throw error.code() == Code.NO_SUCH_BUCKET
          ? new StorageException.NotFound(text)
          : new StorageException.Busy(text);
    }
  }

  /// Whether a bucket exists.
  public boolean exists(String bucket) throws IOException {
    return isValidName(bucket) && (isRegistered(bucket) || hasFiles(bucket));
  }

  /// Returns the quota of a bucket, if it has one.
  public Optional<BucketQuota> quota(String bucket) throws IOException {
    return files
        .property(S3PropertyKeys.QUOTA + bucket)
        .map(value -> S3PropertyKeys.decode(value, BucketQuota.class));
  }

  /// Limits the size of a bucket, and returns when its files are counted. Can be repeated after an
  /// interruption.
  ///
  /// @param limitBytes 0 to remove the quota
  public void setQuota(String bucket, long limitBytes) throws IOException {
    requireAndRegister(bucket);
    do {
      files.apply(new ClusterFileChange.SetBucketQuota(bucket, limitBytes));
    } while (quota(bucket).filter(it -> it.countedThrough() != null).isPresent());
  }

  /// Returns the prefixes whose objects anyone may download.
  public PublicPrefixes publicPrefixes(String bucket) throws IOException {
    return files
        .property(S3PropertyKeys.PUBLIC + bucket)
        .map(value -> S3PropertyKeys.decode(value, PublicPrefixes.class))
        .orElse(PublicPrefixes.NONE);
  }

  /// Replaces the public prefixes. The bucket is registered, so that they end with its deletion.
  public void setPublicPrefixes(String bucket, List<String> prefixes) throws IOException {
    requireAndRegister(bucket);
    files.apply(new ClusterFileChange.SetPublicPrefixes(bucket, prefixes));
  }

  /// Throws `NoSuchBucket` if the bucket does not exist.
  void require(String bucket) throws IOException {
    if (!isRegistered(bucket)) {
      requireFiles(bucket);
    }
  }

  /// Also registers the bucket before a write, so that it survives the deletion of its last file.
  void requireAndRegister(String bucket) throws IOException {
    if (!isRegistered(bucket)) {
      requireFiles(bucket);
      try {
        create(bucket);
      } catch (ClusterException e) {
        // Deletions must work when the masters are out of memory; they reject other writes anyway.
        if (e.code() != ClusterException.Code.NO_SPACE) {
          throw e;
        }
      }
    }
  }

  /// Creates the bucket unless it already exists.
  void create(String bucket) throws IOException {
    try {
      files.setProperty(S3PropertyKeys.BUCKET + bucket, null, clock.instant().toString());
    } catch (ClusterException e) {
      if (e.code() != ClusterException.Code.STALE) {
        throw e;
      }
    }
  }

  /// Can be repeated after an interruption. Object Lock cannot be disabled, so this does not enable
  /// it for a bucket that is already in use.
  void createWithObjectLock(String bucket) throws IOException {
    if (objectLock(bucket).isPresent()) {
      return;
    }
    if (hasFiles(bucket)) {
      throw Code.BUCKET_ALREADY_OWNED_BY_YOU.exception(
          "the bucket exists without Object Lock; enable it with PutObjectLockConfiguration");
    }
    create(bucket);
    setVersioning(bucket, true);
    configureObjectLock(bucket, ObjectLockConfig.NO_DEFAULT_RETENTION);
  }

  /// A file written concurrently is not lost: it implicitly recreates the bucket.
  void delete(String bucket) throws IOException {
    var kept = files.property(S3PropertyKeys.BUCKET + bucket);
    if (hasFiles(bucket)) {
      throw Code.BUCKET_NOT_EMPTY.exception(
          "the bucket contains objects, versions or delete markers");
    }
    if (kept.isEmpty()) {
      throw noSuchBucket();
    }
    requireNoHiddenVersions(bucket);
    abortUploads(bucket);
    configureCors(bucket, null);
    files.endVersioning(bucket);
    var switches = files.property(S3PropertyKeys.VERSIONING + bucket);
    if (switches.isPresent()) {
      files.setProperty(S3PropertyKeys.VERSIONING + bucket, switches.get(), null);
    }
    files.setProperty(S3PropertyKeys.BUCKET + bucket, kept.get(), null);
  }

  BucketVersioning versioning(String bucket) throws IOException {
    return keepsVersions(bucket) ? versioningHistory(bucket) : BucketVersioning.OFF;
  }

  /// Returns the versioning state, assuming that the directory rule keeps versions.
  BucketVersioning versioningHistory(String bucket) throws IOException {
    return versioning(files.property(S3PropertyKeys.VERSIONING + bucket));
  }

  /// Enables or suspends versioning. In both cases the directory rule keeps versions from now on;
  /// an existing retention period is preserved. If this is interrupted, versions get numeric IDs
  /// instead of `null`, so none is lost.
  void setVersioning(String bucket, boolean enabled) throws IOException {
    var stored = files.property(S3PropertyKeys.VERSIONING + bucket);
    var old = keepsVersions(bucket) ? versioning(stored) : BucketVersioning.OFF;
    if (enabled ? old.isEnabled() : old.isSuspended()) {
      return;
    }
    if (enabled) {
      requireNoRuleHidesVersioning(bucket);
    }
    var changed = old.withTransition(files.enableVersioning(bucket), enabled);
    try {
      files.setProperty(S3PropertyKeys.VERSIONING + bucket, stored.orElse(null), changed.text());
    } catch (ClusterException e) {
      throw e.code() == ClusterException.Code.STALE
          ? Code.OPERATION_ABORTED.exception(
              "another request changed the versioning state; try again")
          : e;
    }
  }

  /// Empty if the bucket does not have Object Lock.
  Optional<ObjectLockConfig> objectLock(String bucket) throws IOException {
    return files
        .property(S3PropertyKeys.OBJECT_LOCK + bucket)
        .map(value -> S3PropertyKeys.decode(value, ObjectLockConfig.class));
  }

  void configureObjectLock(String bucket, ObjectLockConfig config) throws IOException {
    Code.INVALID_BUCKET_STATE.ifRefused(
        () -> files.apply(new ClusterFileChange.ConfigureObjectLock(bucket, config)));
  }

  LifecycleConfig lifecycle(String bucket) throws IOException {
    return files
        .property(S3PropertyKeys.LIFECYCLE + bucket)
        .map(value -> S3PropertyKeys.decode(value, LifecycleConfig.class))
        .orElse(LifecycleConfig.NONE);
  }

  void configureLifecycle(String bucket, LifecycleConfig config) throws IOException {
    files.apply(new ClusterFileChange.ConfigureLifecycle(bucket, config));
  }

  Optional<CorsConfig> cors(String bucket) throws IOException {
    var stored = files.property(S3PropertyKeys.CORS + bucket);
    return stored.isPresent() ? Optional.of(CorsConfig.decode(stored.get())) : Optional.empty();
  }

  /// @param config null to remove it
  void configureCors(String bucket, @Nullable CorsConfig config) throws IOException {
    var stored = files.property(S3PropertyKeys.CORS + bucket);
    if (stored.isPresent() || config != null) {
      files.setProperty(
          S3PropertyKeys.CORS + bucket,
          stored.orElse(null),
          config == null ? null : config.encode());
    }
  }

  private static BucketVersioning versioning(Optional<String> stored) {
    return stored.map(BucketVersioning::parse).orElse(BucketVersioning.ALWAYS);
  }

  /// Whether replaced and deleted objects are kept as versions.
  public boolean keepsVersions(String bucket) throws IOException {
    return files.rule(bucket + "/").keepVersions().isPositive();
  }

  /// Leftover uploads would use space for a week and reappear in a new bucket of the same name.
  private void abortUploads(String bucket) throws IOException {
    List<MultipartUpload> page;
    do {
      page = files.uploads(bucket + "/", "", 0, FileListingQuery.MAX_LIMIT);
      for (var upload : page) {
        files.abortUpload(upload.id());
      }
    } while (page.size() == FileListingQuery.MAX_LIMIT);
  }

  private boolean isRegistered(String bucket) throws IOException {
    return files.property(S3PropertyKeys.BUCKET + bucket).isPresent();
  }

  private void requireFiles(String bucket) throws IOException {
    if (!hasFiles(bucket)) {
      throw noSuchBucket();
    }
  }

  private boolean hasFiles(String bucket) throws IOException {
    return hasFiles(bucket + "/", keepsVersions(bucket) ? Scope.VERSIONS : Scope.CURRENT);
  }

  private boolean hasFiles(String prefix, Scope scope) throws IOException {
    for (var query = new FileListingQuery(scope, prefix, "", "", 0, 1).excludingTrash();
        query != null; ) {
      var page = files.list(query);
      if (!page.files().isEmpty()) {
        return true;
      }
      query = page.next();
    }
    return false;
  }

  static S3Exception noSuchBucket() {
    return Code.NO_SUCH_BUCKET.exception("the bucket does not exist");
  }

  /// The next owner of the name could read the versions that a subdirectory's rule has kept.
  private void requireNoHiddenVersions(String bucket) throws IOException {
    for (var rule : rulesInside(bucket)) {
      if (rule.keepVersions().isPositive() && hasFiles(rule.prefix(), Scope.VERSIONS)) {
        throw Code.BUCKET_NOT_EMPTY.exception(
            "the directory rule for /%s keeps old versions; enable versioning to list and delete them"
                .formatted(rule.prefix()));
      }
    }
  }

  private void requireNoRuleHidesVersioning(String bucket) throws IOException {
    for (var rule : rulesInside(bucket)) {
      if (rule.mayHideVersioning()) {
        throw Code.INVALID_REQUEST.exception(
            "the directory rule for /%s, from an earlier release, would keep no versions; the cluster's administrator must remove it and set it again"
                .formatted(rule.prefix()));
      }
    }
  }

  private List<DirectoryStorageRule> rulesInside(String bucket) throws IOException {
    return files.rules().stream().filter(it -> it.prefix().startsWith(bucket + "/")).toList();
  }
}
