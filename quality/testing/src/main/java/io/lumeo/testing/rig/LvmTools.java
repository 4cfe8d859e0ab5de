package io.lumeo.testing.rig;

import java.nio.file.Files;
import java.nio.file.Path;

/// Locates Debian 13's LVM tools for [UserModeLinuxGuest#commands(Path)].
public final class LvmTools {
  private LvmTools() {}

  /// The directory of its programs, where `quality/rig/fetch-tools` put them: `lvm/bin` in
  /// `$LUMEO_TOOLS`, else in `~/.cache/lumeo/tools`.
  public static Path ofDebian13() {
    var directory = ThinTools.directory().resolve("lvm").resolve("bin");
    if (!Files.isExecutable(directory.resolve("lvm"))) {
      throw new AssertionError(
          "Debian 13's LVM is missing in %s; run quality/rig/fetch-tools".formatted(directory));
    }
    return directory;
  }
}
