package io.lumeo.filesystem;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Runs a program with a mount or a loop device that only its own process holds. The kernel removes
/// both when the process ends, however it ends, so nothing is left to clean up.
///
/// A mount namespace can also be held by a file. But the kernel allows that only if the new
/// namespace has a higher id than the caller's, and some kernels hand out ids per processor: in a
/// container it fails at random.
///
/// The two scripts are constants. Whatever varies is an argument, which the shell does not parse.
public final class MountSandbox {
  /// The exit status when the file system could not be mounted.
  public static final int NOT_MOUNTED = 32;

  /// The exit status when no loop device could be set up.
  public static final int NO_LOOP_DEVICE = 33;

  /// The path of the loop device, for a program that runs [#onRange].
  public static final String RANGE = "/proc/self/fd/3";

  /// The script of [#inMount]. Linux before 5.10 silently ignores `nosymfollow`, hence the check.
  public static final String MOUNT_SCRIPT =
      """
      mount -t "$1" -o "$2" "$3" "$4" || exit %1$d; \
      case $2 in *nosymfollow*) findmnt -O +nosymfollow "$4" >/dev/null || exit %1$d;; esac; \
      cd "$4" && shift 4 && exec "$@"\
      """
          .formatted(NOT_MOUNTED);

  /// The script of [#onRange]. A loop device that is detached while open stays until it is closed.
  public static final String RANGE_SCRIPT =
      """
      trap "" HUP INT TERM; case $1 in rw) mode=;; *) mode=--read-only;; esac; \
      loop=$(losetup --find --show $mode --offset "$2" --sizelimit "$3" "$4") || exit %1$d; \
      exec 3<"$loop"; losetup --detach "$loop" || exit %1$d; \
      trap - HUP INT TERM; shift 4; exec "$@"\
      """
          .formatted(NO_LOOP_DEVICE);

  /// Enters the mount point `$1`, and checks that it is on the device `$2`. After an unmount the
  /// path is on the parent file system, often the root, and the owner of a parent directory can
  /// redirect it.
  static final String ENTER_SCRIPT =
      """
      cd "$1" || exit
      d=$(stat -c %d .) || exit
      [ "$((d >> 8 & 4095)):$((d & 255 | d >> 12 & 1048320))" = "$2" ] ||
        { echo "$1 is not a mount of its device"; exit 1; }
      """;

  private MountSandbox() {}

  /// The arguments that run `program` in a new mount namespace, in which an existing mount is also
  /// at a directory that no other user can redirect.
  static List<String> atTrustedPath(MountEntry mount, Path directory, List<String> program) {
    var script = ENTER_SCRIPT + "mount --bind --no-canonicalize . \"$3\" && shift 3 && exec \"$@\"";
    var all = new ArrayList<>(List.of("unshare", "--mount", "--propagation", "slave"));
    all.addAll(
        List.of("sh", "-c", script, "sh", mount.target(), mount.device(), directory.toString()));
    all.addAll(program);
    return all;
  }

  /// The arguments that run `program` in a new mount namespace, with the root of a file system as
  /// its working directory. Unmounts on the host propagate into the namespace.
  ///
  /// @param options as for `mount -o`
  /// @param mountPoint an existing directory, which stays empty for other processes
  public static List<String> inMount(
      String type, String options, String device, Path mountPoint, List<String> program) {
    var all = new ArrayList<>(List.of("unshare", "--mount", "--propagation", "slave"));
    all.addAll(
        List.of("sh", "-c", MOUNT_SCRIPT, "sh", type, options, device, mountPoint.toString()));
    all.addAll(program);
    return all;
  }

  /// The arguments that run `program` with a range of `device` as the block device [#RANGE].
  ///
  /// @param sizeBytes more than 0
  public static List<String> onRange(
      String device, long offsetBytes, long sizeBytes, boolean writable, List<String> program) {
    var all = new ArrayList<>(List.of("sh", "-c", RANGE_SCRIPT, "sh", writable ? "rw" : "ro"));
    all.addAll(List.of(Long.toString(offsetBytes), Long.toString(sizeBytes), device));
    all.addAll(program);
    return all;
  }
}
