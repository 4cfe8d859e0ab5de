package io.lumeo.storage.plan;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.TrustedDirectory;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.file.Path;

/// Writes files in a state directory that root's commands share with an unprivileged server. That
/// user's links are not followed, and directories that root creates there get that user as owner.
public final class StateFileWriter {
  private StateFileWriter() {}

  /// Creates a directory with its parents, or validates an existing path.
  ///
  /// @throws IOException if it is untrusted or cannot be created
  public static void createDirectory(Path directory) throws IOException {
    TrustedDirectory.openOrCreateForOwner(directory).close();
  }

  /// Creates or replaces a small file, creating its directory if needed. Does not sync. Other users
  /// can read it only if they share that directory.
  ///
  /// @throws IOException if the directory is untrusted or the file cannot be written
  public static void write(Path file, String text) throws IOException {
    try (var directory =
            TrustedDirectory.openOrCreateForOwner(file.toAbsolutePath().resolveSibling(""));
        var channel =
            directory.create(
                String.valueOf(file.getFileName()),
                directory.isShared() ? TrustedDirectory.READABLE : TrustedDirectory.PRIVATE)) {
      Channels.newOutputStream(channel).write(text.getBytes(UTF_8));
    }
  }

  /// Creates or replaces a file atomically and durably. It belongs to the owner of its directory,
  /// and no one else can read it.
  ///
  /// @throws IOException if the directory is untrusted or the file cannot be written
  public static void writePrivate(Path file, byte[] content) throws IOException {
    var name = String.valueOf(file.getFileName());
    var scratch = name + ".next";
    try (var directory =
        TrustedDirectory.openOrCreateForOwner(file.toAbsolutePath().resolveSibling(""))) {
      directory.write(scratch, content, TrustedDirectory.PRIVATE);
      directory.chownToOwner(scratch);
      directory.rename(scratch, name);
      directory.flush();
    }
  }
}
