package io.lumeo.block;

import static io.lumeo.block.FileDevice.Access.READ_WRITE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import org.junit.jupiter.api.Test;

/// Giving files to other users takes root.
class TrustedFolderTest extends TrustedFolderTestBase {

  @Test
  void whatIsWrittenIsReadUntilItIsDeleted() throws IOException {
    try (var folder = TrustedFolder.around(file)) {
      folder.write("file", "text".getBytes(UTF_8), TrustedFolder.PRIVATE);

      assertThat(folder.read("file", 4)).asString(UTF_8).isEqualTo("text");
      assertThatThrownBy(() -> folder.read("file", 3)).hasMessageContaining("more than 3 bytes");
      try (var device = folder.openDevice("file", READ_WRITE)) {
        assertThat(device.sizeBytes()).isEqualTo(4);
        assertThat(device.path()).isEqualTo(file);
      }
      folder.delete("file");
      assertThat(folder.has("file")).isFalse();
      assertThatThrownBy(() -> folder.read("file", 4))
          .isInstanceOf(NoSuchFileException.class)
          .hasMessage(file.toString());
      assertThatThrownBy(() -> folder.read("../other/file", 9))
          .isInstanceOf(IllegalArgumentException.class);
    }
    assertThat(pool).isEmptyDirectory();
  }

  @Test
  void namesAreListedInOrderAndLinksAmongThem() throws IOException {
    Files.createSymbolicLink(pool.resolve("link"), secret);
    try (var folder = TrustedFolder.open(pool)) {
      folder.write("z", new byte[1], TrustedFolder.PRIVATE);
      folder.write("a", new byte[1], TrustedFolder.PRIVATE);
      assertThat(folder.names()).containsExactly("a", "link", "z");
    }
  }

  @Test
  void aThreadThatIsInterruptedCanStillTidyUp() throws IOException {
    Thread.currentThread().interrupt();
    try (var folder = TrustedFolder.open(pool)) {
      folder.write("file", new byte[1], TrustedFolder.READABLE);
      assertThat(folder.read("file", 1)).hasSize(1);
    } finally {
      assertThat(Thread.interrupted()).isTrue();
    }
  }

  @Test
  void aLinkIsNeitherReadNorWrittenThrough() throws IOException {
    Files.createSymbolicLink(file, secret);
    Files.createSymbolicLink(pool.resolve("file.new"), secret);
    assertFileIsRefused("is a link");

    try (var folder = TrustedFolder.open(pool)) {
      folder.write("file", "text".getBytes(UTF_8), TrustedFolder.READABLE);
    }
    assertThat(file).hasContent("text");
    assertThat(secret).hasContent("secret");
  }

  @Test
  void onlyRegularFilesAreUsed() throws IOException {
    Files.createDirectory(file);
    assertFileIsRefused("is not a regular file");
    try (var folder = TrustedFolder.open(pool)) {
      assertThatThrownBy(() -> folder.write("file", new byte[1], TrustedFolder.READABLE))
          .isInstanceOf(FileSystemException.class)
          .hasMessageStartingWith(file.toString());
      assertThat(folder.has("file.new")).isFalse();
    }
    assertThatThrownBy(() -> TrustedFolder.open(secret)).hasMessageContaining("is not a folder");
  }

  @Test
  void aFolderThatAllCanWriteIsOnesOwnOnlyIfItIsSticky() throws IOException {
    Files.setAttribute(pool, "unix:mode", 01777);
    try (var folder = TrustedFolder.open(pool)) {
      folder.requireOwn();
      Files.setAttribute(pool, "unix:mode", 0777);
      assertDenied(folder::requireOwn, "every user can replace the files in " + pool);
    }
  }

  @Test
  void anExclusiveFolderIsNotEvenTheGroups() throws IOException {
    try (var folder = TrustedFolder.open(pool)) {
      folder.makeFolder("inner", "rwx------");
      folder.makeFolder("inner", "rwxrwxrwx");
      var record = Files.setAttribute(Files.createFile(pool.resolve("inner/r")), "unix:mode", 0664);
      try (var inner = folder.openExclusive("inner")) {
        assertDenied(() -> inner.read("r", 0), record + " can be written by others");
      }
      Files.createFile(file);
      assertDenied(() -> folder.openExclusive("file"), file + " is not a folder");
    }
  }

  @Test
  void replacingTheFolderAfterItWasOpenedGainsNothing() throws IOException {
    Files.writeString(file, "text");
    try (var folder = TrustedFolder.open(pool)) {
      Files.move(pool, scratch.resolve("away"));
      Files.createSymbolicLink(pool, scratch.resolve("other"));

      assertThat(folder.read("file", 9)).asString(UTF_8).isEqualTo("text");
      assertDenied(() -> folder.openDevice("file", READ_WRITE), file + " was replaced");
      folder.write("file", new byte[0], TrustedFolder.READABLE);
    }
    assertThat(secret).hasContent("secret");
  }
}
