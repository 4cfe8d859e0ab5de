package io.lumeo.filesystem;

import io.lumeo.commands.ShellScripts;
import io.lumeo.common.text.HumanFormat;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;

/// Builds the command that copies files out of a volume, whose writer chose their owners and modes.
///
/// Like a mount with `nosuid,nodev`, the copy gives nobody privileges: it has no setuid or setgid
/// programs, file capabilities or device nodes. It keeps owners, hard links, holes, ACLs and other
/// extended attributes.
public final class UntrustedFileCopy {
  private static final String SCRIPT =
      ShellScripts.read(UntrustedFileCopy.class.getResourceAsStream("copy-untrusted.sh"));

  private UntrustedFileCopy() {}

  /// Returns the command. Symbolic links stay links. Its output is for [#describeDropped].
  ///
  /// @param target the absolute path of the copy, which must not exist
  /// @param keepsPrivileges whether to make an exact copy instead
  public static List<String> command(String source, Path target, boolean keepsPrivileges) {
    return List.of(
        "sh", "-c", SCRIPT, "restore", source, target.toString(), String.valueOf(keepsPrivileges));
  }

  /// Names what a copy lacks, to follow the word "restored"; empty if it is exact.
  ///
  /// @param output that of the [#command]
  /// @param name the file name of the copy
  public static Optional<String> describeDropped(String output, String name) {
    var dropped =
        output
            .lines()
            .map(line -> line.replaceFirst(" copy\\b", Matcher.quoteReplacement(" " + name)))
            .map(HumanFormat::sanitize)
            .toList();
    return dropped.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "without %s (--keep-privileges keeps them)".formatted(String.join(", ", dropped)));
  }
}
