package io.lumeo.commands;

import java.nio.charset.Charset;
import java.util.List;

/// Checks that the JVM can encode a program's arguments. In the `C` locale, non-ASCII letters would
/// silently become question marks and name another file.
final class ArgumentEncoding {
  private static final Charset NATIVE =
      Charset.forName(System.getProperty("sun.jnu.encoding", "UTF-8"));

  private ArgumentEncoding() {}

  static void check(List<String> arguments) throws CommandFailure {
    check(arguments, NATIVE);
  }

  static void check(List<String> arguments, Charset charset) throws CommandFailure {
    for (var argument : arguments) {
      if (!charset.newEncoder().canEncode(argument)) {
        throw new CommandFailure.NotStarted(
            "cannot run %s: argument %s cannot be encoded in %s; start Lumeo with LC_ALL=C.UTF-8"
                .formatted(arguments.getFirst(), ShellQuoting.readable(argument), charset.name()));
      }
    }
  }
}
