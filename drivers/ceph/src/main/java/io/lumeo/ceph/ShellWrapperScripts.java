package io.lumeo.ceph;

import io.lumeo.commands.ShellScripts;
import io.lumeo.storage.content.PaddedDigest;
import java.util.List;

/// Shell scripts that wrap a command, as argument prefixes. The scripts are constant; all variable
/// input is passed as arguments.
final class ShellWrapperScripts {
  private static final String AFTER_RESIZE =
      ShellScripts.read(ShellWrapperScripts.class.getResourceAsStream("after-resize.sh"));
  private static final String CHECKSUM =
      ShellScripts.read(ShellWrapperScripts.class.getResourceAsStream("checksum.sh"));

  private ShellWrapperScripts() {}

  /// Runs a command once a device has grown. The kernel sees a new size shortly after `rbd` sets
  /// it.
  static List<String> afterResize(String device, long sizeBytes) {
    return List.of("sh", "-c", AFTER_RESIZE, "grown", device, Long.toString(sizeBytes));
  }

  /// Prints the [PaddedDigest] of the object ranges on standard input, fetched with the wrapped
  /// `rados` command. A failed fetch causes a checksum mismatch.
  static List<String> checksum() {
    return List.of(
        "sh",
        "-c",
        CHECKSUM,
        "checksum",
        "" + PaddedDigest.LEADING_PAD_BYTES,
        "" + PaddedDigest.TRAILING_PAD_BYTES);
  }
}
