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

  /// Called by JUnit.
  public TmpfsTempDirFactory() {}

  @Override
  public Path createTempDirectory(
      AnnotatedElementContext elementContext, ExtensionContext extensionContext)
      throws IOException {
    return Files.isWritable(SHARED_MEMORY)
        ? Files.createTempDirectory(SHARED_MEMORY, "lumeo-test-")
        : Files.createTempDirectory("lumeo-test-");
  }
}
