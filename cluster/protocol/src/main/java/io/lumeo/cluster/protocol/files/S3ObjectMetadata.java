package io.lumeo.cluster.protocol.files;

import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Reads and writes the entries of a file's metadata that store its S3 tags and Object Lock
/// settings. The lock entries have the names and values of their S3 headers, and take effect only
/// in a bucket with Object Lock. No method modifies its argument.
public final class S3ObjectMetadata {
  public static final String LOCK_MODE = "x-amz-object-lock-mode";
  public static final String RETAIN_UNTIL = "x-amz-object-lock-retain-until-date";

  /// Its value is `ON` or `OFF`.
  public static final String LEGAL_HOLD = "x-amz-object-lock-legal-hold";

  public static final Set<String> LOCK_KEYS = Set.of(LOCK_MODE, RETAIN_UNTIL, LEGAL_HOLD);

  /// The prefix of a tag's entry, followed by the tag's key.
  public static final String TAG = "x-amz-tag-";

  /// The part sizes of a multipart object, run-length encoded: `3*5242880,1*1024`.
  public static final String PART_SIZES = "x-amz-mp-parts";

  /// Where rclone and s3cmd store the MD5 with which they verify a download.
  private static final Set<String> CLIENT_CHECKSUM_KEYS = Set.of("md5chksum", "s3cmd-attrs");

  private S3ObjectMetadata() {}

  /// Returns the [#PART_SIZES] in bytes; empty if they are absent or invalid, as clients other than
  /// S3 can store any metadata.
  public static Optional<List<Long>> partSizes(FileVersion file) {
    var bytes = new ArrayList<Long>();
    for (var run : file.metadata().getOrDefault(PART_SIZES, "").split(",", -1)) {
      if (!run.matches("\\d{1,5}\\*\\d{1,13}") || bytes.size() > MultipartUpload.MAX_PARTS) {
        return Optional.empty();
      }
      var sides = run.split("\\*", 2);
      bytes.addAll(Collections.nCopies(Integer.parseInt(sides[0]), Long.valueOf(sides[1])));
    }
    return bytes.stream().mapToLong(Long::longValue).sum() == file.sizeBytes()
        ? Optional.of(bytes)
        : Optional.empty();
  }

  /// Returns the retention, even if it has ended.
  public static Optional<ObjectRetention> retention(Map<String, String> metadata) {
    var mode = metadata.get(LOCK_MODE);
    var until = metadata.get(RETAIN_UNTIL);
    try {
      return mode == null || until == null
          ? Optional.empty()
          : Optional.of(
              new ObjectRetention(ObjectRetention.Mode.valueOf(mode), Instant.parse(until)));
    } catch (IllegalArgumentException | DateTimeParseException _) {
      return Optional.empty(); // clients other than S3 can store any metadata
    }
  }

  /// Replaces the retention, or removes it if `retention` is null.
  public static SortedMap<String, String> withRetention(
      Map<String, String> metadata, @Nullable ObjectRetention retention) {
    var changed = new TreeMap<>(metadata);
    if (retention == null) {
      changed.remove(LOCK_MODE);
      changed.remove(RETAIN_UNTIL);
    } else {
      changed.put(LOCK_MODE, retention.mode().name());
      changed.put(RETAIN_UNTIL, retention.until().toString());
    }
    return changed;
  }

  public static boolean hasLegalHold(Map<String, String> metadata) {
    return "ON".equals(metadata.get(LEGAL_HOLD));
  }

  public static SortedMap<String, String> withLegalHold(Map<String, String> metadata, boolean on) {
    var changed = new TreeMap<>(metadata);
    changed.put(LEGAL_HOLD, on ? "ON" : "OFF");
    return changed;
  }

  /// Removes the retention and the legal hold.
  public static SortedMap<String, String> withoutLock(Map<String, String> metadata) {
    var changed = new TreeMap<>(metadata);
    changed.keySet().removeAll(LOCK_KEYS);
    return changed;
  }

  /// Returns the entries that a file keeps when its content is edited: standard headers, user
  /// metadata and tags. The others, such as checksums, part sizes and the lock, apply to one
  /// version or its bytes.
  public static SortedMap<String, String> keptOnEdit(Map<String, String> metadata) {
    var kept = new TreeMap<>(metadata);
    kept.keySet()
        .removeIf(key ->
            key.startsWith("x-amz-") && !key.startsWith(TAG) && !key.startsWith("x-amz-meta-"));
    kept.keySet().removeAll(CLIENT_CHECKSUM_KEYS);
    return kept;
  }

  public static SortedMap<String, String> tags(Map<String, String> metadata) {
    var tags = new TreeMap<String, String>();
    metadata.forEach((key, value) -> {
      if (key.startsWith(TAG)) {
        tags.put(key.substring(TAG.length()), value);
      }
    });
    return tags;
  }

  /// Replaces all tags.
  public static SortedMap<String, String> withTags(
      Map<String, String> metadata, Map<String, String> tags) {
    var changed = new TreeMap<>(metadata);
    changed.keySet().removeIf(key -> key.startsWith(TAG));
    tags.forEach((key, value) -> changed.put(TAG + key, value));
    return changed;
  }
}
