package io.lumeo.block;

import static io.lumeo.block.FileDevice.Access.READ_WRITE;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/// Set-up shared by [TrustedFolderTest] and [TrustedFolderIT].
abstract class TrustedFolderTestBase {

  @TempDir Path scratch;

  Path pool;
  Path file;
  Path secret;

  @BeforeEach
  void makeAFolder() throws IOException {
    pool = scratch.resolve("pool");
    TrustedFolder.make(pool).close();
    Files.setAttribute(pool, "unix:mode", 0755);
    file = pool.resolve("file");
    secret =
        Files.writeString(
            Files.createDirectory(scratch.resolve("other")).resolve("file"), "secret");
  }

  void assertFileIsRefused(String reason) throws IOException {
    var message = file + " " + reason;
    try (var folder = TrustedFolder.open(pool)) {
      assertDenied(() -> folder.read("file", 9), message);
      assertDenied(() -> folder.openFile("file", StandardOpenOption.WRITE), message);
      assertDenied(() -> folder.openDevice("file", READ_WRITE), message);
    }
  }

  static void assertDenied(ThrowingCallable call, String message) {
    assertThatThrownBy(call)
        .isInstanceOf(StorageException.Denied.class)
        .hasMessageContaining(message);
  }
}
