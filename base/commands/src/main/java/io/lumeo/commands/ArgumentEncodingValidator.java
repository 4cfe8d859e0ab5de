package io.lumeo.commands;

import java.nio.charset.Charset;
import java.util.List;

/// Checks that the JVM can encode a program's arguments. Without a UTF-8 locale, non-ASCII letters
/// would silently become question marks and name another file.
final class ArgumentEncodingValidator {
  private static final Charset NATIVE =
      Charset.forName(System.getProperty("sun.jnu.encoding", "UTF-8"));

  private ArgumentEncodingValidator() {}

  static void check(List<String> arguments) throws HostCommandException {
    check(arguments, NATIVE);
  }

  static void check(List<String> arguments, Charset charset) throws HostCommandException {
    for (var argument : arguments) {
      if (!charset.newEncoder().canEncode(argument)) {
        throw new HostCommandException.NotStarted(
            "cannot run %s: argument %s cannot be encoded in %s; install the locale C.UTF-8"
                .formatted(
                    arguments.getFirst(), ShellQuoter.quoteIfNeeded(argument), charset.name()));
      }
    }
  }
}
