package io.lumeo.lvm.plan;

import io.lumeo.common.text.Words;
import io.lumeo.storage.StorageFailure.Refused;
import java.util.regex.Pattern;

/// Validates volume names, tags and paths, after lvm(8) and its sources. It refuses what LVM would
/// refuse, or would take for an option or another group's volume.
public final class Names {
  private static final Pattern FORM = Pattern.compile("[a-zA-Z0-9+_.][a-zA-Z0-9+_.-]*");

  /// The form of a device path.
  private static final Pattern DEVICE = Pattern.compile("/dev/[A-Za-z0-9+_.:@/-]+");

  private static final int LONGEST_TAG = 1024;
  private static final int LONGEST_KEY_PATH = 1000;

  /// lvm(8): the characters of a tag; a leading `@` would be taken away.
  private static final Pattern TAG = Pattern.compile("[A-Za-z0-9_+./=!:#&-]+");

  private Names() {}

  static void checkTag(String tag) throws Refused {
    if (tag.length() > LONGEST_TAG || !TAG.matcher(tag).matches()) {
      throw new Refused(
          "'%s' cannot be a tag: LVM takes letters, digits and _+.-/=!:#&, at most %d of them"
              .formatted(Words.printable(tag), LONGEST_TAG));
    }
  }

  /// Checks the name of a new volume in that group.
  ///
  /// @param longest what its device's name may take: one of the limits of [LvmNameRules]
  static void checkVolume(String group, String name, int longest) throws Refused {
    if (name.isEmpty()) {
      throw new Refused("a volume needs a name");
    }
    if (!FORM.matcher(name).matches() || name.equals(".") || name.equals("..")) {
      throw new Refused(
          "'%s' cannot be a volume's name: LVM takes letters, digits and +_.- and no - in front"
              .formatted(Words.printable(name)));
    }
    for (var beginning : LvmNameRules.RESERVED_BEGINNINGS) {
      if (name.startsWith(beginning)) {
        throw new Refused(
            "'%s' cannot be a volume's name: LVM keeps names that begin with %s for itself"
                .formatted(Words.printable(name), beginning));
      }
    }
    for (var part : LvmNameRules.RESERVED_PARTS) {
      if (name.contains(part)) {
        throw new Refused(
            "'%s' cannot be a volume's name: LVM keeps names with %s in them for itself"
                .formatted(Words.printable(name), part));
      }
    }
    int length = LvmNameRules.deviceName(group, name).length();
    if (length > longest) {
      throw new Refused(
          "'%s' is too long a name: with its group it takes %d characters in the kernel, of %d"
              .formatted(Words.printable(name), length, longest));
    }
  }

  /// Checks the path of a device.
  public static void checkDevice(String path) throws Refused {
    if (!DEVICE.matcher(path).matches() || path.contains("/../") || path.contains("//")) {
      throw new Refused(
          "'%s' is not the path of a device; name it as /dev/…".formatted(Words.printable(path)));
    }
  }

  /// Checks the path of a key file, which is stored in a tag.
  public static void checkKeyFile(String path) throws Refused {
    if (!path.startsWith("/")
        || !TAG.matcher(path).matches()
        || path.length() > LONGEST_KEY_PATH
        || path.contains("/../")) {
      throw new Refused(
          "'%s' cannot be where a key is: name the file with its whole path, of letters, digits and _+.-/=!:#&"
              .formatted(Words.printable(path)));
    }
  }

  /// Checks the file name of a backup or profile.
  public static void checkFile(String name) throws Refused {
    if (!FORM.matcher(name).matches() || name.startsWith(".")) {
      throw new Refused(
          "'%s' is not the name of a file in the store".formatted(Words.printable(name)));
    }
  }
}
