package io.lumeo.thin.volume;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.problem.Message;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.metadata.DataBlockSize;
import java.util.Collections;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Validates volume names, tags, sizes and quotas.
public final class VolumeValidator {
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9+_.][A-Za-z0-9+_.-]{0,126}");
  private static final Pattern TAG = Pattern.compile("[A-Za-z0-9+_.:/=@-]{1,255}");
  private static final Pattern DEFAULT_NAME = Pattern.compile("thin-(0|[1-9][0-9]{0,7})");

  /// Leaves a margin of one maximum-size data block, so that the end of a volume's last block fits
  /// in a `long`.
  private static final long MAX_BYTES =
      Long.MAX_VALUE - (long) DataBlockSize.MAX_SECTORS * BlockDevice.SECTOR_BYTES + 1;

  private VolumeValidator() {}

  static void checkName(String name) throws StorageException {
    if (!NAME.matcher(name).matches() || name.equals(".") || name.equals("..")) {
      throw new StorageException.InvalidArgument(
          Message.of(
              "invalid volume name '%s': expected 1 to 127 letters, digits, '+', '_', '.' or"
                  + " '-', not starting with '-'",
              printable(name)));
    }
  }

  static void checkNewName(String name) throws StorageException {
    checkName(name);
    if (isDefaultName(name)) {
      throw new StorageException.InvalidArgument(
          Message.of(
              "names like '%s' are reserved for devices created outside Lumeo; choose another",
              name));
    }
  }

  /// Returns the name of a device created by another program.
  public static String defaultName(ThinDeviceId id) {
    return "thin-" + id;
  }

  static boolean isDefaultName(String name) {
    return name.startsWith("thin-") && DEFAULT_NAME.matcher(name).matches();
  }

  static String printable(String name) {
    var text = new StringBuilder();
    name.codePoints()
        .limit(140)
        .forEach(c -> text.appendCodePoint(Character.isISOControl(c) ? '?' : c));
    return text.toString();
  }

  static SortedSet<String> validateTags(Set<String> tags) throws StorageException {
    for (var tag : tags) {
      if (!TAG.matcher(tag).matches()) {
        throw new StorageException.InvalidArgument(
            Message.of(
                "invalid tag '%s': expected 1 to 255 letters, digits or '+_.:/=@-'",
                printable(tag)));
      }
    }
    return Collections.unmodifiableSortedSet(new TreeSet<>(tags));
  }

  static void checkSize(long sizeBytes) throws StorageException {
    if (sizeBytes <= 0 || sizeBytes % BlockDevice.SECTOR_BYTES != 0) {
      throw new StorageException.InvalidArgument(
          Message.of(
              "invalid volume size of %d bytes: expected a positive multiple of 512 bytes",
              sizeBytes));
    }
    if (sizeBytes > MAX_BYTES) {
      throw new StorageException.InvalidArgument(
          Message.of("a volume of %d bytes is too large; the maximum is %d", sizeBytes, MAX_BYTES));
    }
  }

  static void checkQuota(@Nullable Long quotaBytes) throws StorageException {
    if (quotaBytes != null && quotaBytes < 0) {
      throw new StorageException.InvalidArgument(
          Message.of("invalid quota of %d bytes: must not be negative", quotaBytes));
    }
  }
}
