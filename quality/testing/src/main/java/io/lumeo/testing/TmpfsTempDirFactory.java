package io.lumeo.testing;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDirFactory;

/// Temporary directories on the memory file system where there is one, for tests that make much
/// durable: a disk takes milliseconds for each time. A module whose tests are all of that sort says
/// so in its POM (`tempdir.factory`).
public final class TmpfsTempDirFactory implements TempDirFactory {
  private static final Path SHARED_MEMORY = Path.of("/dev/shm");

  /// Made by JUnit.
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
