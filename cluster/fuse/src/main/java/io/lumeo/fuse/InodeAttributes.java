package io.lumeo.fuse;

import io.lumeo.cluster.protocol.files.FileVersion;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/// The permissions and modification time of a file or directory. They are stored in its metadata in
/// rclone's format: `mode` in octal, `mtime` in seconds since the epoch.
record InodeAttributes(int permissions, Instant modifiedAt) {
  static final int DEFAULT_FILE_MODE = 0644;
  static final int DEFAULT_DIRECTORY_MODE = 0755;

  private static final int PERMISSION_BITS = 0777;
  private static final Pattern MODE = Pattern.compile("[0-7]{1,7}");
  private static final Pattern TIME = Pattern.compile("-?\\d{1,12}(\\.\\d{1,9})?");

  /// Metadata is untrusted, so special bits such as set-user-ID are cleared.
  InodeAttributes {
    permissions &= PERMISSION_BITS;
  }

  /// Missing or invalid values fall back to defaults.
  static InodeAttributes of(FileVersion file) {
    var mode = file.metadata().getOrDefault("mode", "");
    var time = file.metadata().getOrDefault("mtime", "");
    int defaultMode = file.path().endsWith("/") ? DEFAULT_DIRECTORY_MODE : DEFAULT_FILE_MODE;
    return new InodeAttributes(
        MODE.matcher(mode).matches() ? Integer.parseInt(mode, 8) : defaultMode,
        TIME.matcher(time).matches() ? instant(new BigDecimal(time)) : file.modifiedAt());
  }

  InodeAttributes withModifiedAt(Instant time) {
    return new InodeAttributes(permissions, time);
  }

  Map<String, String> mergeInto(Map<String, String> metadata) {
    var seconds =
        BigDecimal.valueOf(modifiedAt.getEpochSecond())
            .add(BigDecimal.valueOf(modifiedAt.getNano(), 9));
    var all = new TreeMap<>(metadata);
    all.put("mode", Integer.toOctalString(permissions));
    all.put("mtime", seconds.toPlainString());
    return all;
  }

  private static Instant instant(BigDecimal seconds) {
    return Instant.ofEpochSecond(
        seconds.longValue(), seconds.remainder(BigDecimal.ONE).movePointRight(9).longValue());
  }
}
