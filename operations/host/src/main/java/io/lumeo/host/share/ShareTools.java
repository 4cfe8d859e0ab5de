package io.lumeo.host.share;

import io.lumeo.block.StorageException;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.commands.LocalCommandRunner;
import io.lumeo.filesystem.ExternalToolRunner;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Runs the programs of the servers, and writes their files.
final class ShareTools {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private ShareTools() {}

  static boolean isInstalled(String program) {
    return new ExternalToolRunner().canRun(program);
  }

  static void requireInstalled(String debianPackage, String program) throws StorageException {
    if (!isInstalled(program)) {
      throw new StorageException.Unsupported(
          "%s is missing; install the package %s".formatted(program, debianPackage));
    }
  }

  /// Runs a program with a timeout, and returns its standard output.
  ///
  /// @throws StorageException.Unavailable if it reports a failure
  static String run(List<String> command) throws IOException {
    try {
      var result = LocalCommandRunner.direct().run(HostCommand.of(command).withTimeout(TIMEOUT));
      if (!result.succeeded()) {
        throw new StorageException.Unavailable(
            "%s failed: %s".formatted(command.getFirst(), result.errorLine()));
      }
      return result.stdout();
    } catch (HostCommandException e) {
      throw new IOException(e.getMessage(), e);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    }
  }

  static String run(String... command) throws IOException {
    return run(List.of(command));
  }

  /// The content of a file; empty if it does not exist.
  static Optional<String> read(Path file) throws IOException {
    try {
      return Optional.of(Files.readString(file));
    } catch (NoSuchFileException _) {
      return Optional.empty();
    }
  }

  /// Replaces a file atomically, and makes it readable regardless of the umask.
  ///
  /// @return false if it had this content already
  static boolean write(Path file, String content) throws IOException {
    if (read(file).filter(content::equals).isPresent()) {
      return false;
    }
    var draft = Files.writeString(Path.of(file + ".new"), content);
    Files.setPosixFilePermissions(draft, PosixFilePermissions.fromString("rw-r--r--"));
    Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
    return true;
  }

  /// The files of a directory that match a glob, sorted. The directory need not exist.
  static List<Path> list(Path directory, String glob) throws IOException {
    var matcher = directory.getFileSystem().getPathMatcher("glob:" + glob);
    try (var files = Files.list(directory)) {
      return files.filter(file -> matcher.matches(file.getFileName())).sorted().toList();
    } catch (NoSuchFileException _) {
      return List.of();
    }
  }
}
