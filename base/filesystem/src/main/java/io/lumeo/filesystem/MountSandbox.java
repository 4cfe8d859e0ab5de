package io.lumeo.filesystem;

import io.lumeo.commands.ShellScripts;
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
/// The scripts are constants. Whatever varies is an argument, which the shell does not parse.
public final class MountSandbox {
  /// The exit status when the file system could not be mounted.
  public static final int NOT_MOUNTED = 32;

  /// The exit status when no loop device could be set up.
  public static final int NO_LOOP_DEVICE = 33;

  /// The path of the loop device, for a program that runs [#onRange].
  public static final String RANGE = "/proc/self/fd/3";

  /// The script of [#inMount].
  public static final String MOUNT_SCRIPT =
      ShellScripts.read(MountSandbox.class.getResourceAsStream("in-mount.sh"));

  /// The script of [#onRange].
  public static final String RANGE_SCRIPT =
      ShellScripts.read(MountSandbox.class.getResourceAsStream("on-range.sh"));

  private static final String BIND_SCRIPT =
      ShellScripts.read(MountSandbox.class.getResourceAsStream("at-trusted-path.sh"));

  private MountSandbox() {}

  /// The arguments that run `program` in a new mount namespace, in which an existing mount is also
  /// at a directory that no other user can redirect.
  static List<String> atTrustedPath(MountEntry mount, Path directory, List<String> program) {
    var all = new ArrayList<>(List.of("unshare", "--mount", "--propagation", "slave"));
    all.addAll(
        List.of(
            "sh", "-c", BIND_SCRIPT, "sh", mount.target(), mount.device(), directory.toString()));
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
