package io.lumeo.lvm.plan;

import io.lumeo.block.StorageException.Refused;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.Message;
import java.util.regex.Pattern;

/// Validates volume names, tags and paths according to lvm(8) and its sources. Rejects values that
/// LVM would reject, or would parse as an option or as another group's volume.
public final class LvmNameValidator {
  private static final Pattern NAME_PATTERN = Pattern.compile("[a-zA-Z0-9+_.][a-zA-Z0-9+_.-]*");

  private static final Pattern DEVICE = Pattern.compile("/dev/[A-Za-z0-9+_.:@/-]+");

  private static final int MAX_TAG_LENGTH = 1024;
  private static final int MAX_KEY_PATH_LENGTH = 1000;

  /// The characters of a tag, from lvm(8). LVM would strip a leading `@`.
  private static final Pattern TAG = Pattern.compile("[A-Za-z0-9_+./=!:#&-]+");

  private LvmNameValidator() {}

  static void checkTag(String tag) throws Refused {
    if (tag.length() > MAX_TAG_LENGTH || !TAG.matcher(tag).matches()) {
      throw new Refused(
          Message.of(
              "invalid tag '%s': expected at most %d letters, digits or _+.-/=!:#&",
              HumanFormat.sanitize(tag), MAX_TAG_LENGTH));
    }
  }

  /// Validates the name of a new volume.
  ///
  /// @param maxLength the maximum device name length, from [LvmNameRules]
  static void checkVolume(String group, String name, int maxLength) throws Refused {
    if (name.isEmpty()) {
      throw new Refused(Message.of("the volume name must not be empty"));
    }
    if (!NAME_PATTERN.matcher(name).matches() || name.equals(".") || name.equals("..")) {
      throw new Refused(
          Message.of(
              "invalid volume name '%s': expected letters, digits or +_.- with no leading -",
              HumanFormat.sanitize(name)));
    }
    for (var prefix : LvmNameRules.RESERVED_PREFIXES) {
      if (name.startsWith(prefix)) {
        throw new Refused(
            Message.of(
                "invalid volume name '%s': LVM reserves names that begin with %s",
                HumanFormat.sanitize(name), prefix));
      }
    }
    for (var part : LvmNameRules.RESERVED_PARTS) {
      if (name.contains(part)) {
        throw new Refused(
            Message.of(
                "invalid volume name '%s': LVM reserves names that contain %s",
                HumanFormat.sanitize(name), part));
      }
    }
    int length = LvmNameRules.deviceName(group, name).length();
    if (length > maxLength) {
      throw new Refused(
          Message.of(
              "volume name '%s' is too long: its device name would have %d characters, maximum %d",
              HumanFormat.sanitize(name), length, maxLength));
    }
  }

  /// Checks the path of a device.
  ///
  /// @throws Refused if it is not a normalized path under `/dev`
  public static void checkDevice(String path) throws Refused {
    if (!DEVICE.matcher(path).matches() || path.contains("/../") || path.contains("//")) {
      throw new Refused(
          Message.of("invalid device path '%s': expected /dev/…", HumanFormat.sanitize(path)));
    }
  }

  /// Checks the path of a key file, which is stored in a tag.
  ///
  /// @throws Refused if it is relative, too long or not valid in a tag
  public static void checkKeyFile(String path) throws Refused {
    if (!path.startsWith("/")
        || !TAG.matcher(path).matches()
        || path.length() > MAX_KEY_PATH_LENGTH
        || path.contains("/../")) {
      throw new Refused(
          Message.of(
              "invalid key file '%s': expected an absolute path of letters, digits or _+.-/=!:#&",
              HumanFormat.sanitize(path)));
    }
  }

  /// Checks the file name of a backup or profile.
  ///
  /// @throws Refused if it is not a plain file name
  public static void checkFile(String name) throws Refused {
    if (!NAME_PATTERN.matcher(name).matches() || name.startsWith(".")) {
      throw new Refused(Message.of("invalid file name '%s'", HumanFormat.sanitize(name)));
    }
  }
}
