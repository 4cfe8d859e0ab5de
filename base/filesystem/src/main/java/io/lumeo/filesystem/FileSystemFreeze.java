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
    return wrap("required", mountPoints, program);
  }

  /// As [#wrap(List, List)], but a file system that does not support freezing is only flushed.
  public static List<String> wrapIfSupported(List<String> mountPoints, List<String> program) {
    return wrap("optional", mountPoints, program);
  }

  private static List<String> wrap(String mode, List<String> mountPoints, List<String> program) {
    var arguments = new ArrayList<String>();
    mountPoints.forEach(path -> arguments.addAll(List.of("sh", "-c", SCRIPT, mode, path)));
    arguments.addAll(program);
    return arguments;
  }
}
