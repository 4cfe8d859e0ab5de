package io.lumeo.common.text;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/// Checks the text with which this process was started. Thread-safe.
///
/// The JVM silently replaces the bytes that it cannot decode with U+FFFD. That is also a valid
/// character, so text that contains it is compared with the original bytes in `/proc`.
public final class ProcessText {
  private ProcessText() {}

  /// Returns whether the JVM uses UTF-8 for file names, arguments and variables. That depends on
  /// the locale at its start; no option changes it.
  private static boolean isUtf8() {
    return UTF_8.name().equals(System.getProperty("sun.jnu.encoding"));
  }

  /// Checks the arguments of `main` and the working directory.
  ///
  /// @throws UndecodableTextException if the JVM has lost bytes of one
  public static void requireDecoded(String[] arguments) {
    for (int i = 0; i < arguments.length; i++) {
      if (Utf8Text.hasReplacement(arguments[i])) {
        var all = read("cmdline");
        var original = all.get(Math.max(0, all.size() - arguments.length + i));
        if (!Arrays.equals(original, arguments[i].getBytes(UTF_8))) {
          throw undecodable(
              "the argument '%s'".formatted(Utf8Text.display(original)),
              "rename the file, or convert the text with iconv");
        }
      }
    }
    if (Utf8Text.hasReplacement(System.getProperty("user.dir", ""))) {
      requireDecodedWorkingDirectory();
    }
  }

  /// Returns the value of an environment variable, if it is set.
  ///
  /// @throws UndecodableTextException if it is not UTF-8
  public static Optional<String> variable(String name) {
    var value = System.getenv(name);
    if (value == null || !Utf8Text.hasReplacement(value)) {
      return Optional.ofNullable(value);
    }
    var prefix = name + "=";
    return Optional.of(
        read("environ").stream()
            .filter(entry -> new String(entry, UTF_8).startsWith(prefix))
            .findFirst()
            .flatMap(Utf8Text::decode)
            .orElseThrow(
                () -> undecodable("the environment variable " + name, "convert it with iconv"))
            .substring(prefix.length()));
  }

  /// The JVM would resolve relative paths against the directory with the replaced name.
  private static void requireDecodedWorkingDirectory() {
    try {
      var original = Files.readSymbolicLink(Path.of("/proc/self/cwd"));
      if (!original.equals(Path.of("").toAbsolutePath())) {
        throw undecodable(
            "the working directory " + Utf8Text.display(original),
            "rename it, or change to another one");
      }
    } catch (IOException e) {
      throw unverifiable(e);
    }
  }

  /// Reads a list of strings that end with NUL.
  private static List<byte[]> read(String file) {
    try {
      var entries = Files.readString(Path.of("/proc/self", file), ISO_8859_1).split("\0", -1);
      return Arrays.stream(entries, 0, entries.length - 1)
          .map(entry -> entry.getBytes(ISO_8859_1))
          .toList();
    } catch (IOException e) {
      throw unverifiable(e);
    }
  }

  private static UndecodableTextException undecodable(String what, String remedy) {
    return new UndecodableTextException(
        isUtf8()
            ? "%s is not valid UTF-8; %s".formatted(what, remedy)
            : "cannot decode %s, because the locale C.UTF-8 is missing or not set; install the package libc-bin or glibc-common, and set LC_ALL=C.UTF-8"
                .formatted(what));
  }

  private static UndecodableTextException unverifiable(IOException cause) {
    return new UndecodableTextException(
        "cannot check that the command is valid UTF-8, because %s is unreadable; mount /proc"
            .formatted(cause.getMessage()));
  }
}
