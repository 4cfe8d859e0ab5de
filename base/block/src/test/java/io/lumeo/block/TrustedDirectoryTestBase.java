package io.lumeo.block;

import static io.lumeo.block.FileDevice.AccessMode.READ_WRITE;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/// Set-up shared by [TrustedDirectoryTest] and [TrustedDirectoryIT].
abstract class TrustedDirectoryTestBase {

  @TempDir Path scratch;

  Path pool;
  Path file;
  Path secret;

  @BeforeEach
  void makeADirectory() throws IOException {
    pool = scratch.resolve("pool");
    TrustedDirectory.openOrCreate(pool).close();
    Files.setAttribute(pool, "unix:mode", 0755);
    file = pool.resolve("file");
    secret =
        Files.writeString(
            Files.createDirectory(scratch.resolve("other")).resolve("file"), "secret");
  }

  void assertFileIsRefused(String reason) throws IOException {
    var message = file + " " + reason;
    try (var directory = TrustedDirectory.open(pool)) {
      assertDenied(() -> directory.read("file", 9), message);
      assertDenied(() -> directory.openFile("file", StandardOpenOption.WRITE), message);
      assertDenied(() -> directory.openDevice("file", READ_WRITE), message);
    }
  }

  static void assertDenied(ThrowingCallable call, String message) {
    assertThatThrownBy(call)
        .isInstanceOf(StorageException.Denied.class)
        .hasMessageContaining(message);
  }
}
