package io.lumeo.filesystem;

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

  /// The copy is private until its privileges are gone. It is reached through the working
  /// directory, because the target's owner can replace any path. Any chown(2) clears file
  /// capabilities, even one that changes nothing.
  private static final String SCRIPT =
      """
      set -e
      case $1 in /*) source=$1 ;; *) source=$PWD/$1 ;; esac
      staging=$(mktemp -d "${2%/*}/.lumeo-restore-XXXXXX")
      cd "$staging"
      if [ -n "$(ls -A)$(find . -maxdepth 0 '(' ! -user "$(id -u)" -o -perm /077 ')')" ] && [ "$3" = false ]; then
        echo "cannot create a private directory in ${2%/*}" >&2
        exit 1
      fi
      trap 'rm -rf copy; rmdir -- "$staging"' EXIT
      cp -aT -- "$source" copy
      if [ "$3" = false ]; then
        dropped=$(find . '(' -type b -o -type c -o -type f -perm /6000 ')' -printf dropped -quit)
        find . '(' -type b -o -type c ')' -delete
        find . -type f -exec chown : {} + -perm /6000 -exec chmod ug-s {} +
      fi
      mv -T copy "$2"
      printf %s "${dropped-}"
      """;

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
