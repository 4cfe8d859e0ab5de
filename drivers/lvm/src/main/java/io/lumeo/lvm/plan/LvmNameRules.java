package io.lumeo.lvm.plan;

import io.lumeo.storage.naming.SnapshotNamingRules;
import java.util.List;
import java.util.stream.Stream;

/// LVM's rules for volume names besides the alphabet, from lvm(8) and its sources.
public final class LvmNameRules {
  /// No name may begin with one of these.
  static final List<String> RESERVED_PREFIXES = List.of("snapshot", "pvmove");

  /// No name may contain one of these.
  static final List<String> RESERVED_PARTS =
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

  /// The maximum length of a [#deviceName]: the kernel's 127 characters, minus LVM's suffixes such
  /// as `_tdata_rimage_12-real`.
  static final int MAX_DEVICE_NAME_LENGTH = 127 - 22;

  /// The maximum for a snapshot or thin clone, which has no sub-volumes. Its longest suffix is
  /// `-crypt`.
  static final int MAX_SNAPSHOT_DEVICE_NAME_LENGTH = 127 - 6;

  /// Proxmox VE takes every thin volume named `vm-ID-…` for a disk of that guest, and may delete it
  /// with the guest.
  private static final List<String> AVOIDED_PREFIXES =
      Stream.concat(Stream.of("(?:snap_)?(?:vm|base)-\\d+-"), RESERVED_PREFIXES.stream()).toList();

  /// Up to this length of a group's name, snapshot names keep to the limit of all volumes.
  private static final int MAX_SHORT_GROUP_LENGTH = 68;

  /// With this length, a snapshot name of only a hash and a time just fits.
  private static final int MAX_GROUP_LENGTH = 89;

  private LvmNameRules() {}

  /// Returns the snapshot naming rules for a volume group.
  public static SnapshotNamingRules snapshotNames(String group) {
    int length = deviceName(group, "").length() - 1;
    int limit =
        length <= MAX_SHORT_GROUP_LENGTH ? MAX_DEVICE_NAME_LENGTH : MAX_SNAPSHOT_DEVICE_NAME_LENGTH;
    var tooLongReason =
        length <= MAX_GROUP_LENGTH
            ? null
            : ("the volume group name is too long for snapshot names: %d characters"
                    + " (dashes count twice), maximum %d")
                .formatted(length, MAX_GROUP_LENGTH);
    return new SnapshotNamingRules(
        limit - length - 1, true, AVOIDED_PREFIXES, RESERVED_PARTS, tooLongReason);
  }

  /// The kernel's name of a volume's device. Dashes are doubled, as a single one separates its
  /// parts.
  public static String deviceName(String group, String volume) {
    return group.replace("-", "--") + "-" + volume.replace("-", "--");
  }
}
