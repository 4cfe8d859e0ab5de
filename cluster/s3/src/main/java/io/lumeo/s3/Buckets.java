package io.lumeo.s3;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.files.FileStore;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.files.DirectoryRule;
import io.lumeo.cluster.protocol.files.FileQuery;
import io.lumeo.cluster.protocol.files.FileQuery.Scope;
import io.lumeo.cluster.protocol.files.S3Properties;
import io.lumeo.cluster.protocol.files.Upload;
import io.lumeo.s3.S3Exception.Code;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/// The buckets of a cluster: its top directories, if their names are fit. A bucket exists while it
/// has files, or a property that keeps it when it is empty. It is versioned if its directory's rule
/// keeps versions.
public final class Buckets {
  public static final String NAME_RULE =
      "the name of a bucket has 3 to 63 small letters, digits, dots and hyphens, with a letter or digit at both ends and beside each dot, and is no IP address";

  private static final Pattern NAME =
      Pattern.compile(
          "(?!.*(\\.\\.|\\.-|-\\.))(?!\\d+(\\.\\d+){3}$)[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]");

  private final FileStore files;
  private final InstantSource clock;

  public Buckets(FileStore files, InstantSource clock) {
    this.files = files;
    this.clock = clock;
  }

  public static boolean isName(String name) {
    return NAME.matcher(name).matches();
  }

  /// With the time of their making; the epoch for a directory that S3 has never changed.
  public SortedMap<String, Instant> all() throws IOException {
    var buckets = new TreeMap<String, Instant>();
    for (var query = FileQuery.of(Scope.CURRENT, "", "/"); query != null; ) {
      var page = files.list(query);
      page.directories().stream()
          .map(directory -> directory.substring(0, directory.length() - 1))
          .filter(Buckets::isName)
          .forEach(name -> buckets.put(name, Instant.EPOCH));
      query = page.next();
    }
    files
        .properties(S3Properties.BUCKET)
        .forEach((key, time) ->
            buckets.put(key.substring(S3Properties.BUCKET.length()), Instant.parse(time)));
    return buckets;
  }

  /// Creates a bucket for a caller outside the S3 protocol.
  ///
  /// @throws StorageException.InvalidArgument if the name is not valid
  /// @throws StorageException.AlreadyExists if the bucket exists
  public void add(String bucket) throws IOException {
    if (!isName(bucket)) {
      throw new StorageException.InvalidArgument(NAME_RULE);
    }
    if (isKept(bucket) || hasFiles(bucket)) {
      throw new StorageException.AlreadyExists("bucket '%s' exists already".formatted(bucket));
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
    } catch (S3Exception refusal) {
      var text = "cannot delete bucket '%s': %s".formatted(bucket, refusal.getMessage());
      throw refusal.code() == Code.NO_SUCH_BUCKET
          ? new StorageException.NotFound(text)
          : new StorageException.Busy(text);
    }
  }

  /// Refuses a bucket that does not exist.
  void require(String bucket) throws IOException {
    if (!isKept(bucket)) {
      requireFiles(bucket);
    }
  }

  /// The same before a change, which must not make the bucket vanish with its last file.
  void requireAndKeep(String bucket) throws IOException {
    if (!isKept(bucket)) {
      requireFiles(bucket);
      try {
        create(bucket);
      } catch (ClusterException e) {
        // Masters without memory must still take deletions; what else follows, they refuse too.
        if (e.code() != ClusterException.Code.NO_SPACE) {
          throw e;
        }
      }
    }
  }

  /// It is no error if it exists.
  void create(String bucket) throws IOException {
    try {
      files.setProperty(S3Properties.BUCKET + bucket, null, clock.instant().toString());
    } catch (ClusterException e) {
      if (e.code() != ClusterException.Code.STALE) {
        throw e;
      }
    }
  }

  /// A file that arrives meanwhile is not lost: with it the bucket exists again.
  void delete(String bucket) throws IOException {
    var kept = files.property(S3Properties.BUCKET + bucket);
    if (hasFiles(bucket)) {
      throw Code.BUCKET_NOT_EMPTY.because("the bucket has objects, versions or delete markers");
    }
    if (kept.isEmpty()) {
      throw missing();
    }
    abortUploads(bucket);
    files.endVersioning(bucket);
    var switches = files.property(S3Properties.VERSIONING + bucket);
    if (switches.isPresent()) {
      files.setProperty(S3Properties.VERSIONING + bucket, switches.get(), null);
    }
    files.setProperty(S3Properties.BUCKET + bucket, kept.get(), null);
  }

  Versioning versioning(String bucket) throws IOException {
    return keepsVersions(bucket) ? switches(bucket) : Versioning.OFF;
  }

  /// What the versioning is if the directory's rule keeps versions.
  Versioning switches(String bucket) throws IOException {
    return versioning(files.property(S3Properties.VERSIONING + bucket));
  }

  /// Either way the rule keeps versions from now on; one that does so for a limited time stays as
  /// it is. If this ends halfway, versions have numbers in place of `null`, and so none is lost.
  void setVersioning(String bucket, boolean enabled) throws IOException {
    var stored = files.property(S3Properties.VERSIONING + bucket);
    var old = keepsVersions(bucket) ? versioning(stored) : Versioning.OFF;
    if (enabled ? old.isEnabled() : old.isSuspended()) {
      return;
    }
    var changed = old.switchedAfter(files.enableVersioning(bucket), enabled);
    try {
      files.setProperty(S3Properties.VERSIONING + bucket, stored.orElse(null), changed.text());
    } catch (ClusterException e) {
      throw e.code() == ClusterException.Code.STALE
          ? Code.OPERATION_ABORTED.because("another request has set the versioning; try again")
          : e;
    }
  }

  private static Versioning versioning(Optional<String> stored) {
    return stored.map(Versioning::parse).orElse(Versioning.ALWAYS);
  }

  /// Whether replaced and deleted objects are kept as versions.
  public boolean keepsVersions(String bucket) throws IOException {
    return DirectoryRule.of(bucket + "/", files.rules()).keepVersions().isPositive();
  }

  /// Else they would hold space for a week, and turn up in the next bucket of that name.
  private void abortUploads(String bucket) throws IOException {
    List<Upload> page;
    do {
      page = files.uploads(bucket + "/", "", 0, FileQuery.MAX_LIMIT);
      for (var upload : page) {
        files.abortUpload(upload.id());
      }
    } while (page.size() == FileQuery.MAX_LIMIT);
  }

  private boolean isKept(String bucket) throws IOException {
    return files.property(S3Properties.BUCKET + bucket).isPresent();
  }

  private void requireFiles(String bucket) throws IOException {
    if (!hasFiles(bucket)) {
      throw missing();
    }
  }

  private boolean hasFiles(String bucket) throws IOException {
    var scope = keepsVersions(bucket) ? Scope.VERSIONS : Scope.CURRENT;
    return !files.list(new FileQuery(scope, bucket + "/", "", "", 0, 1)).files().isEmpty();
  }

  static S3Exception missing() {
    return Code.NO_SUCH_BUCKET.because("there is no such bucket");
  }
}
