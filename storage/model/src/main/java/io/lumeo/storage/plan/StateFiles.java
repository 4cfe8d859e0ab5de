package io.lumeo.storage.plan;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.TrustedDirectory;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.file.Path;

/// Writes in a state directory, which root's commands share with a server that is not root. No link
/// of that user is followed, and the directories that root makes there become that user's.
public final class StateFiles {
  private StateFiles() {}

  /// Makes a directory with its parents, or checks the way to it.
  public static void makeDirectory(Path directory) throws IOException {
    TrustedDirectory.makeForOwner(directory).close();
  }

  /// Makes a small file anew, with its directory. It is not flushed.
  public static void write(Path file, String text) throws IOException {
    try (var directory = TrustedDirectory.makeForOwner(file.toAbsolutePath().resolveSibling(""));
        var channel =
            directory.create(String.valueOf(file.getFileName()), TrustedDirectory.READABLE)) {
      Channels.newOutputStream(channel).write(text.getBytes(UTF_8));
    }
  }
}
