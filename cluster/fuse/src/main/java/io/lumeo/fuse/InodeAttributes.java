package io.lumeo.fuse;

import io.lumeo.cluster.protocol.files.FileVersion;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The attributes of a file or directory. They are stored in its metadata in the format of rclone
/// and s3fs: `mode` in octal, `uid` and `gid` in decimal, `mtime` and `atime` in seconds since the
/// epoch.
///
/// @param accessedAt null until it is set; reading does not change it
/// @param user unsigned; null until it is set, and until then that of the mount applies
/// @param group like `user`
record InodeAttributes(
    int permissions,
    Instant modifiedAt,
    @Nullable Instant accessedAt,
    @Nullable Integer user,
    @Nullable Integer group) {
  static final int DEFAULT_FILE_MODE = 0644;
  static final int DEFAULT_DIRECTORY_MODE = 0755;

  /// Set-user-ID and set-group-ID. No file has them: whoever may write its metadata could give it
  /// to root, and `nosuid` does not protect a copy that `cp -a` makes.
  static final int SET_ID_BITS = 06000;

  private static final int PERMISSION_BITS = 07777;

  /// The next one is `(uid_t) -1`, which the kernel rejects.
  private static final long MAX_ID = 0xffff_fffeL;

  private static final Pattern MODE = Pattern.compile("[0-7]{1,7}");
  private static final Pattern ID = Pattern.compile("\\d{1,10}");
  private static final Pattern TIME = Pattern.compile("-?\\d{1,12}(\\.\\d{1,9})?");

  InodeAttributes {
    permissions &= PERMISSION_BITS;
  }

  InodeAttributes(int permissions, Instant modifiedAt) {
    this(permissions, modifiedAt, null, null, null);
  }

  /// Missing or invalid values fall back to defaults.
  static InodeAttributes of(FileVersion file) {
    var metadata = file.metadata();
    var mode = metadata.getOrDefault("mode", "");
    boolean isDirectory = file.path().endsWith("/");
    int defaultMode = isDirectory ? DEFAULT_DIRECTORY_MODE : DEFAULT_FILE_MODE;
    int permissions = MODE.matcher(mode).matches() ? Integer.parseInt(mode, 8) : defaultMode;
    return new InodeAttributes(
        isDirectory ? permissions : permissions & ~SET_ID_BITS,
        Objects.requireNonNullElse(
            parseTime(metadata.getOrDefault("mtime", "")), file.modifiedAt()),
        parseTime(metadata.getOrDefault("atime", "")),
        parseId(metadata.getOrDefault("uid", "")),
        parseId(metadata.getOrDefault("gid", "")));
  }

  InodeAttributes withModifiedAt(Instant time) {
    return new InodeAttributes(permissions, time, accessedAt, user, group);
  }

  Map<String, String> mergeInto(Map<String, String> metadata) {
    var all = new TreeMap<>(metadata);
    all.put("mode", Integer.toOctalString(permissions));
    all.put("mtime", formatTime(modifiedAt));
    if (accessedAt != null) {
      all.put("atime", formatTime(accessedAt));
    }
    if (user != null) {
      all.put("uid", Integer.toUnsignedString(user));
    }
    if (group != null) {
      all.put("gid", Integer.toUnsignedString(group));
    }
    return all;
  }

  private static String formatTime(Instant time) {
    return BigDecimal.valueOf(time.getEpochSecond())
        .add(BigDecimal.valueOf(time.getNano(), 9))
        .toPlainString();
  }

  private static @Nullable Instant parseTime(String text) {
    if (!TIME.matcher(text).matches()) {
      return null;
    }
    var seconds = new BigDecimal(text);
    return Instant.ofEpochSecond(
        seconds.longValue(), seconds.remainder(BigDecimal.ONE).movePointRight(9).longValue());
  }

  private static @Nullable Integer parseId(String text) {
    return ID.matcher(text).matches() && Long.parseLong(text) <= MAX_ID
        ? Integer.parseUnsignedInt(text)
        : null;
  }
}
