package io.lumeo.storage;

import java.util.List;

/// What LVM demands of a volume's name besides its alphabet, from lvm(8) and its sources.
public final class LvmNameRules {
  /// No name may begin with one of these.
  public static final List<String> RESERVED_BEGINNINGS = List.of("snapshot", "pvmove");

  /// No name may contain one of these.
  public static final List<String> RESERVED_PARTS =
      List.of(
          "_cdata",
          "_cmeta",
          "_corig",
          "_cpool",
          "_cvol",
          "_imeta",
          "_iorig",
          "_mimage",
          "_mlog",
          "_pmspare",
          "_rimage",
          "_rmeta",
          "_tdata",
          "_tmeta",
          "_vdata",
          "_vorigin",
          "_wcorig");

  /// The most that [#deviceNameLength] may be: the kernel's 127 characters, less room for what LVM
  /// appends, such as `_tdata_rimage_12-real`.
  public static final int LONGEST_DEVICE_NAME = 127 - 22;

  /// The same for a snapshot or a thin clone, which has no parts. The most that is appended to its
  /// name is `-crypt`.
  public static final int LONGEST_SNAPSHOT_DEVICE_NAME = 127 - 6;

  private LvmNameRules() {}

  /// The characters in the name of a volume's mapped device, where dashes are doubled.
  public static int deviceNameLength(String group, String volume) {
    return (group + volume).replace("-", "--").length() + 1;
  }
}
