package io.lumeo.testing;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDirFactory;

/// Creates temporary directories on tmpfs, if available, for tests that sync often; each disk sync
/// takes milliseconds. A module can make it the default with `tempdir.factory` in its POM.
public final class TmpfsTempDirFactory implements TempDirFactory {
  private static final Path SHARED_MEMORY = Path.of("/dev/shm");
  private static final long MIN_FREE_BYTES = 6L << 30;

  /// Called by JUnit.
  public TmpfsTempDirFactory() {}

  @Override
  public Path createTempDirectory(
      AnnotatedElementContext elementContext, ExtensionContext extensionContext)
      throws IOException {
    return create();
  }

  /// Creates a directory, which the caller must delete.
  public static Path create() throws IOException {
    return isUsable()
        ? Files.createTempDirectory(SHARED_MEMORY, "lumeo-test-")
        : Files.createTempDirectory("lumeo-test-");
  }

  /// Containers mount 64 MiB with `noexec`, which is too little for pools and forbids stub
  /// programs.
  private static boolean isUsable() throws IOException {
    if (!Files.isWritable(SHARED_MEMORY)
        || SHARED_MEMORY.toFile().getUsableSpace() < MIN_FREE_BYTES) {
      return false;
    }
    var probe = Files.createTempFile(SHARED_MEMORY, "lumeo-probe-", null);
    try {
      return probe.toFile().setExecutable(true) && Files.isExecutable(probe);
    } finally {
      Files.delete(probe);
    }
  }
}
