package io.lumeo.filesystem;

import io.lumeo.commands.ShellScripts;
import java.util.ArrayList;
import java.util.List;

/// Runs a program while file systems are frozen.
public final class FileSystemFreeze {
  /// The one script that freezes file systems, on any host.
  public static final String SCRIPT =
      ShellScripts.read(FileSystemFreeze.class.getResourceAsStream("freeze.sh"));

  private FileSystemFreeze() {}

  /// The argument vector that runs `program` while the file systems at these mount points are
  /// frozen.
  public static List<String> wrap(List<String> mountPoints, List<String> program) {
    var arguments = new ArrayList<String>();
    mountPoints.forEach(
        path -> arguments.addAll(List.of("setsid", "-f", "-w", "sh", "-c", SCRIPT, "sh", path)));
    arguments.addAll(program);
    return arguments;
  }
}
