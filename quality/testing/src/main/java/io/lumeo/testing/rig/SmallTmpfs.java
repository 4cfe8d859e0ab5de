package io.lumeo.testing.rig;

import io.lumeo.testing.ExternalTool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/// A tmpfs that a test fills to its last byte. Needs root.
///
/// @param directory where it is mounted
public record SmallTmpfs(Path directory) implements AutoCloseable {
  /// Makes the directory and mounts one there.
  public static SmallTmpfs mount(Path directory, int mebibytes) throws IOException {
    Files.createDirectories(directory);
    ExternalTool.named("mount")
        .run("-t", "tmpfs", "-o", "mode=755,size=" + mebibytes + "m", "lumeo-test", directory)
        .expectSuccess();
    return new SmallTmpfs(directory);
  }

  /// Takes all that is free now.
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

  /// Gives back what [#fill] took.
  public void free() throws IOException {
    Files.delete(directory.resolve("filler"));
  }

  @Override
  public void close() {
    ExternalTool.named("umount").run("--lazy", directory).expectSuccess();
  }
}
