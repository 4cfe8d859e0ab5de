package io.lumeo.copies.restic;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Cancelled;
import io.lumeo.block.StorageException.CommandFailed;
import io.lumeo.block.StorageException.InvalidArgument;
import io.lumeo.common.text.EditedText;
import io.lumeo.common.text.UndecodableTextException;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Finds a repository's password as restic does. No message contains the password.
public final class RepositoryPassword {
  private static final int MAX_BYTES = 16 << 10;
  private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(5);

  private RepositoryPassword() {}

  /// Reads the password from the first source that is set: the command, the file,
  /// `RESTIC_PASSWORD_COMMAND`, `RESTIC_PASSWORD_FILE` or `RESTIC_PASSWORD`. White space around the
  /// content of a file or the output of a command is ignored.
  ///
  /// @param command a shell command that prints the password
  /// @throws StorageException if there is no source, it fails, or the password is empty
  public static String read(
      @Nullable Path file, @Nullable String command, Function<String, Optional<String>> environment)
      throws StorageException {
    if (command != null) {
      return fromCommand(command);
    }
    if (file != null) {
      return fromFile(file);
    }
    try {
      return fromEnvironment(environment);
    } catch (UndecodableTextException e) {
      throw new InvalidArgument(
          e.getMessage()
              + "; for an existing repository, see 'Passwords that are not ASCII' in the manual");
    }
  }

  /// Whether [#read] has a source.
  public static boolean hasSource(
      @Nullable Path file,
      @Nullable String command,
      Function<String, Optional<String>> environment) {
    return file != null
        || command != null
        || Stream.of("RESTIC_PASSWORD_COMMAND", "RESTIC_PASSWORD_FILE", "RESTIC_PASSWORD")
            .anyMatch(name -> environment.apply(name).isPresent());
  }

  /// Returns the passwords that release 0.3.0 may have derived from this one, because it decoded
  /// variables and arguments in the locale's character set. Empty for ASCII.
  static List<String> mangledForms(String password) {
    var bytes = password.getBytes(UTF_8);
    var ascii = new String(bytes, US_ASCII);
    return Stream.of(
            ascii,
            ascii.replace('\uFFFD', '?'), // as part of a password command
            new String(bytes, ISO_8859_1),
            new String(bytes, Charset.forName("GBK")))
        .filter(form -> !form.equals(password))
        .toList();
  }

  private static String fromEnvironment(Function<String, Optional<String>> environment)
      throws StorageException {
    var namedCommand = environment.apply("RESTIC_PASSWORD_COMMAND");
    var namedFile = environment.apply("RESTIC_PASSWORD_FILE");
    if (namedCommand.isPresent() || namedFile.isPresent()) {
      return read(namedFile.map(Path::of).orElse(null), namedCommand.orElse(null), environment);
    }
    return environment
        .apply("RESTIC_PASSWORD")
        .orElseThrow(() ->
            new InvalidArgument(
                "the repository needs a password; set RESTIC_PASSWORD_FILE, RESTIC_PASSWORD_COMMAND or RESTIC_PASSWORD, a policy's passwordFile, or --password-file if the command has that option"));
  }

  private static String fromFile(Path file) throws StorageException {
    try (var in = Files.newInputStream(file)) {
      return decode(in.readNBytes(MAX_BYTES + 1), "password file " + file);
    } catch (IOException e) {
      throw StorageException.from("read the password file", e);
    }
  }

  /// The command may prompt on the terminal. Its output fits into the pipe.
  private static String fromCommand(String command) throws StorageException {
    try {
      var process =
          new ProcessBuilder("sh", "-c", command)
              .inheritIO()
              .redirectOutput(ProcessBuilder.Redirect.PIPE)
              .start();
      try (var output = process.getInputStream()) {
        if (!process.waitFor(COMMAND_TIMEOUT) || process.exitValue() != 0) {
          throw new CommandFailed(
              "the password command failed or timed out; run it manually to see why");
        }
        return decode(
            output.readNBytes(Math.min(output.available(), MAX_BYTES + 1)),
            "output of the password command");
      } finally {
        process.destroyForcibly();
      }
    } catch (IOException e) {
      throw StorageException.from("run the password command", e);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new Cancelled("the password command was interrupted");
    }
  }

  /// Binary content is rejected: decoding would replace its bytes, and restic would derive another
  /// key.
  private static String decode(byte[] content, String source) throws InvalidArgument {
    String password;
    try {
      password = EditedText.decode(Path.of("password"), content).strip();
    } catch (IOException _) {
      password = ""; // reported below, like other unusable content
    }
    if (password.isEmpty() || content.length > MAX_BYTES) {
      throw new InvalidArgument("the %s is empty, too long, or not UTF-8 text".formatted(source));
    }
    return password;
  }
}
