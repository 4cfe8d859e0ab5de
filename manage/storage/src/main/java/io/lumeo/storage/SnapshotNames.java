package io.lumeo.storage;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Makes the names that Lumeo chooses for snapshots safe in one pool. A safe name stays as it is.
///
/// - One that is too long loses its middle to a hash. A time at its end stays and is not hashed, so
///   the snapshots of one volume and policy still sort by time. At worst only these two are left.
/// - One with a part that LVM reserves gets dots for its underscores, and the hash.
/// - One that begins as LVM's own or Proxmox VE's do gets `lumeo-` in front. Proxmox takes every
///   thin volume named `vm-ID-…` for a disk of that guest, and may delete it with the guest.
///
/// Immutable.
public final class SnapshotNames {
  private static final Pattern OF_PROXMOX = Pattern.compile("(?:snap_)?(?:vm|base)-\\d+-");
  private static final Pattern TIME = Pattern.compile("-\\d{8}T\\d{6}Z$");
  private static final int LONGEST_IN_OWN_POOL = 127;

  /// Room for what tells equal names apart: the id of an installation, the number of a copy.
  private static final String LONGEST_SUFFIX = "-0000";

  /// Up to this length of a group's name, names keep to the limit of all volumes.
  private static final int LONGEST_USUAL_GROUP = 68;

  /// With this length, the hash and the time just fit.
  private static final int LONGEST_GROUP = 89;

  /// The volume group; null in a pool of Lumeo's own.
  private final @Nullable String group;

  SnapshotNames(@Nullable String group) {
    this.group = group;
  }

  /// Why no snapshot can be named in a volume group of that name; empty if there is room.
  public static Optional<String> whyNoRoomIn(String group) {
    int length = lengthOf(group);
    return length <= LONGEST_GROUP
        ? Optional.empty()
        : Optional.of(
            "the group's name leaves no room for the names of snapshots, as it takes %d characters (dashes count twice) of at most %d"
                .formatted(length, LONGEST_GROUP));
  }

  /// Why no snapshot can be named here; empty if there is room.
  public Optional<String> whyNoRoom() {
    return group == null ? Optional.empty() : whyNoRoomIn(group);
  }

  private static int lengthOf(String group) {
    return LvmNameRules.deviceNameLength(group, "") - 1;
  }

  /// The name to use in place of `wanted`, always the same one. It fits unless there is [no
  /// room][#whyNoRoom].
  ///
  /// @param wanted of letters, digits and `+_.-`
  public String safe(String wanted) {
    var name = needsPrefix(wanted) ? "lumeo-" + wanted : wanted;
    return fits(name) && !hasReservedPart(name) ? name : hashed(name);
  }

  private boolean needsPrefix(String name) {
    return group != null
        && (OF_PROXMOX.matcher(name).lookingAt()
            || LvmNameRules.RESERVED_BEGINNINGS.stream().anyMatch(name::startsWith));
  }

  private boolean hasReservedPart(String name) {
    return group != null && LvmNameRules.RESERVED_PARTS.stream().anyMatch(name::contains);
  }

  private boolean fits(String name) {
    var longest = name + LONGEST_SUFFIX;
    if (group == null) {
      return longest.length() <= LONGEST_IN_OWN_POOL;
    }
    return LvmNameRules.deviceNameLength(group, longest)
        <= (lengthOf(group) <= LONGEST_USUAL_GROUP
            ? LvmNameRules.LONGEST_DEVICE_NAME
            : LvmNameRules.LONGEST_SNAPSHOT_DEVICE_NAME);
  }

  private String hashed(String name) {
    var stem = TIME.matcher(name).replaceFirst("");
    var time = name.substring(stem.length());
    var hash = "." + UUID.nameUUIDFromBytes(stem.getBytes(UTF_8)).toString().substring(0, 8);
    var plain = hasReservedPart(stem) ? stem.replace('_', '.') : stem;
    var result = plain + hash + time;
    for (int kept = plain.length() / 2; kept > 0 && !fits(result); kept--) {
      result =
          plain.substring(0, kept) + hash + "." + plain.substring(plain.length() - kept) + time;
    }
    return fits(result) ? result : hash.substring(1) + time.replace('-', '.');
  }
}
