package io.lumeo.filesystem;

import java.util.ArrayList;
import java.util.List;

/// Runs a program while file systems are frozen.
public final class FileSystemFreeze {
  /// Arguments: a mount point, then the program.
  ///
  /// A process in a session of its own thaws the file system when the program ends or is killed.
  /// After a minute it thaws it regardless, and the script fails. A file system that a hook has
  /// already frozen, or that does not support freezing, is only synchronized.
  public static final String SCRIPT =
      """
      m=$1; shift; fsfreeze -f "$m" || { sync -f "$m" && exec "$@"; exit 1; }; \
      { "$@" >&2; echo $?; } | setsid -w sh -c 'trap "" HUP INT TERM; \
      s=$(timeout -s KILL 60 head -n 1); fsfreeze -u "$1" && exit "${s:-124}"' sh "$m"\
      """;

  private FileSystemFreeze() {}

  /// The argument vector that runs `program` while the file systems at these mount points are
  /// frozen.
  public static List<String> wrap(List<String> mountPoints, List<String> program) {
    var arguments = new ArrayList<String>();
    mountPoints.forEach(path -> arguments.addAll(List.of("sh", "-c", SCRIPT, "sh", path)));
    arguments.addAll(program);
    return arguments;
  }
}
