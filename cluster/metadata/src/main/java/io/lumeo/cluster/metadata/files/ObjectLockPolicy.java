package io.lumeo.cluster.metadata.files;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.files.ObjectLockConfig;
import io.lumeo.cluster.protocol.files.ObjectRetention;
import io.lumeo.cluster.protocol.files.S3ObjectMetadata;
import io.lumeo.cluster.protocol.files.S3PropertyKeys;
import java.time.Instant;
import java.util.Optional;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/// Decides what S3 Object Lock allows at one point in time. Every change that removes a version
/// must consult it.
final class ObjectLockPolicy {
  private final FileMetadataTables files;
  private final Instant now;
  private final boolean isExpiryPaused;

  ObjectLockPolicy(FileMetadataTables files, Instant now, boolean isExpiryPaused) {
    this.isExpiryPaused = isExpiryPaused;
    this.files = files;
    this.now = now;
  }

  /// Whether a path is in a bucket with Object Lock.
  boolean isEnabled(String path) {
    return files.properties.containsKey(configKey(path));
  }

  /// When the legal hold or retention of a version ends.
  static Instant lockedUntil(FileMetadataTables files, FileVersionRow row) {
    if (!files.properties.containsKey(configKey(row.path()))) {
      return Instant.MIN;
    }
    var metadata = row.metadata();
    return S3ObjectMetadata.hasLegalHold(metadata)
        ? Instant.MAX
        : S3ObjectMetadata.retention(metadata).map(ObjectRetention::until).orElse(Instant.MIN);
  }

  void requireRemovable(FileVersionRow row, boolean bypassGovernance) throws ClusterException {
    var protection = protection(row, bypassGovernance);
    if (protection.isPresent()) {
      throw refused("delete", row, protection.get());
    }
  }

  /// Adds the bucket's default retention to the metadata of a new version, unless it has its own.
  SortedMap<String, String> withDefaultRetention(String path, SortedMap<String, String> metadata) {
    var config = files.properties.get(configKey(path));
    if (config == null) {
      return metadata;
    }
    var retention =
        activeRetention(metadata)
            .or(() -> S3PropertyKeys.decode(config, ObjectLockConfig.class).defaultRetention(now))
            // It may only appear to have ended, if the clock is ahead.
            .or(() -> S3ObjectMetadata.retention(metadata))
            .orElse(null);
    return S3ObjectMetadata.withRetention(metadata, retention);
  }

  /// An active retention can only be extended, unless it is bypassed.
  void requireRetentionChange(
      FileVersionRow row, @Nullable ObjectRetention wanted, boolean bypassGovernance)
      throws ClusterException {
    requireEnabled(row);
    var old = bindingRetention(row.metadata(), bypassGovernance).orElse(null);
    if (old != null
        && (wanted == null
            || wanted.mode() != old.mode()
            || wanted.until().isBefore(old.until()))) {
      throw refused("shorten the retention or change the mode of", row, describe(old));
    }
  }

  void requireEnabled(FileVersionRow row) throws ClusterException {
    if (!isEnabled(row.path())) {
      throw new ClusterException(
          Code.INVALID, "file %s is not in a bucket with Object Lock".formatted(row.path()));
    }
  }

  private Optional<String> protection(FileVersionRow row, boolean bypassGovernance) {
    if (!isEnabled(row.path())) {
      return Optional.empty();
    }
    var metadata = row.metadata();
    return S3ObjectMetadata.hasLegalHold(metadata)
        ? Optional.of("it is under a legal hold")
        : bindingRetention(metadata, bypassGovernance).map(this::describe);
  }

  /// No retention ends while expiry is paused: it may have been extended after the backup.
  private Optional<ObjectRetention> bindingRetention(
      SortedMap<String, String> metadata, boolean bypassGovernance) {
    return S3ObjectMetadata.retention(metadata)
        .filter(it -> isExpiryPaused || it.isActive(now))
        .filter(it -> !bypassGovernance || it.mode() != ObjectRetention.Mode.GOVERNANCE);
  }

  private Optional<ObjectRetention> activeRetention(SortedMap<String, String> metadata) {
    return S3ObjectMetadata.retention(metadata).filter(it -> it.isActive(now));
  }

  static String configKey(String path) {
    return S3PropertyKeys.OBJECT_LOCK + ClusterFilePaths.bucket(path);
  }

  private String describe(ObjectRetention retention) {
    return "Object Lock retains it in %s mode until %s%s"
        .formatted(
            retention.mode(),
            retention.until(),
            isExpiryPaused ? ", and while expiry is paused after a restore" : "");
  }

  private static ClusterException refused(String action, FileVersionRow row, String reason) {
    return new ClusterException(
        Code.REFUSED,
        "cannot %s version %d of %s: %s".formatted(action, row.id(), row.path(), reason));
  }
}
