package io.lumeo.filesystem;

import io.lumeo.commands.ShellScripts;
import java.nio.file.Path;
import java.util.List;

/// Builds the command that copies files out of a volume, whose writer chose their owners and modes.
///
/// Like a mount with `nosuid,nodev`, the copy gives nobody privileges: it has no setuid or setgid
/// programs, file capabilities or device nodes. It keeps owners, hard links, holes, ACLs and other
/// extended attributes.
public final class UntrustedFileCopy {
  /// The notice for a copy that differs from its source.
  public static final String DROPPED =
      "without setuid bits, setgid bits and device nodes (--keep-privileges keeps them)";

  private static final String SCRIPT =
      ShellScripts.read(UntrustedFileCopy.class.getResourceAsStream("copy-untrusted.sh"));

  private UntrustedFileCopy() {}

  /// Returns the command. Symbolic links stay links. It has output only if [#DROPPED] applies.
  ///
  /// @param target the absolute path of the copy, which must not exist
  /// @param keepsPrivileges whether to make an exact copy instead
  public static List<String> command(String source, Path target, boolean keepsPrivileges) {
    return List.of(
        "sh", "-c", SCRIPT, "restore", source, target.toString(), String.valueOf(keepsPrivileges));
  }
}
