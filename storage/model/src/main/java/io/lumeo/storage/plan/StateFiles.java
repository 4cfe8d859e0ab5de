package io.lumeo.storage.plan;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.TrustedFolder;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.file.Path;

/// Writes in a state folder, which root's commands share with a server that is not root. No link of
/// that user is followed, and the folders that root makes there become that user's.
public final class StateFiles {
  private StateFiles() {}

  /// Makes a folder with its parents, or checks the way to it.
  public static void makeFolder(Path folder) throws IOException {
    TrustedFolder.makeForOwner(folder).close();
  }

  /// Makes a small file anew, with its folder. It is not flushed.
  public static void write(Path file, String text) throws IOException {
    try (var folder = TrustedFolder.makeForOwner(file.toAbsolutePath().resolveSibling(""));
        var channel = folder.create(String.valueOf(file.getFileName()), TrustedFolder.READABLE)) {
      Channels.newOutputStream(channel).write(text.getBytes(UTF_8));
    }
  }
}
