package io.lumeo.testing.rig;

import io.lumeo.testing.ExternalTool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/// A tmpfs that a test can fill completely. Needs root.
///
/// @param directory the mount point
public record SmallTmpfs(Path directory) implements AutoCloseable {
  /// Creates the directory and mounts a tmpfs on it.
  public static SmallTmpfs mount(Path directory, int mebibytes) throws IOException {
    Files.createDirectories(directory);
    ExternalTool.named("mount")
        .run("-t", "tmpfs", "-o", "mode=755,size=" + mebibytes + "m", "lumeo-test", directory)
        .expectSuccess();
    return new SmallTmpfs(directory);
  }

  /// Consumes all free space.
  public void fill() throws IOException {
    try (var out =
        Files.newOutputStream(
            directory.resolve("filler"), StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
      var block = new byte[64 << 10];
      while (true) {
        out.write(block);
      }
    } catch (IOException e) {
      if (!String.valueOf(e.getMessage()).contains("No space left")) {
        throw e;
      }
    }
  }

  /// Frees the space consumed by [#fill].
  public void free() throws IOException {
    Files.delete(directory.resolve("filler"));
  }

  @Override
  public void close() {
    ExternalTool.named("umount").run("--lazy", directory).expectSuccess();
  }
}
