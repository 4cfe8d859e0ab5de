package io.lumeo.block;

import static io.lumeo.block.FileDevice.AccessMode.READ_WRITE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests without other users, since changing a file's owner requires root.
class TrustedDirectoryTest extends TrustedDirectoryTestBase {

  @Test
  void pinnedFileIsUnaffectedByALinkInItsPlace() throws IOException {
    try (var directory = TrustedDirectory.open(pool);
        var created = directory.createPinned("file");
        var existing = TrustedDirectory.pin(file)) {
      Files.delete(file);
      Files.createSymbolicLink(file, secret);

      Files.writeString(created.path(), "image");

      assertThat(existing.path()).hasContent("image");
      assertThat(secret).hasContent("secret");
      assertThatThrownBy(() -> directory.createPinned("file"))
          .isInstanceOf(StorageException.AlreadyExists.class);
    }
  }

  @Test
  void writesReadsAndDeletes() throws IOException {
    try (var directory = TrustedDirectory.openParentOf(file)) {
      directory.write("file", "text".getBytes(UTF_8), TrustedDirectory.PRIVATE);

      assertThat(directory.read("file", 4)).asString(UTF_8).isEqualTo("text");
      assertThatThrownBy(() -> directory.read("file", 3))
          .hasMessageContaining("larger than 3 bytes");
      try (var device = directory.openDevice("file", READ_WRITE)) {
        assertThat(device.sizeBytes()).isEqualTo(4);
        assertThat(device.path()).isEqualTo(file);
      }
      directory.delete("file");
      assertThat(directory.exists("file")).isFalse();
      assertThatThrownBy(() -> directory.read("file", 4))
          .isInstanceOf(NoSuchFileException.class)
          .hasMessage(file.toString());
      assertThatThrownBy(() -> directory.read("../other/file", 9))
          .isInstanceOf(IllegalArgumentException.class);
    }
    assertThat(pool).isEmptyDirectory();
  }

  @Test
  void socketPermissionsAreNotSetThroughALinkOrOnAFile() throws IOException {
    var socket = pool.resolve("socket");
    try (var listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      listener.bind(UnixDomainSocketAddress.of(socket));
    }
    TrustedDirectory.setSocketPermissions(socket, "rw-rw-rw-");
    for (var other : List.of(Files.createSymbolicLink(pool.resolve("link"), socket), secret)) {
      assertThatThrownBy(() -> TrustedDirectory.setSocketPermissions(other, "rwxrwxrwx"))
          .isInstanceOf(StorageException.Denied.class);
    }
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(socket)))
        .isEqualTo("rw-rw-rw-");
  }

  @Test
  void listsNamesSortedIncludingLinks() throws IOException {
    Files.createSymbolicLink(pool.resolve("link"), secret);
    try (var directory = TrustedDirectory.open(pool)) {
      directory.write("z", new byte[1], TrustedDirectory.PRIVATE);
      directory.write("a", new byte[1], TrustedDirectory.PRIVATE);
      assertThat(directory.list()).containsExactly("a", "link", "z");
    }
  }

  @Test
  void anInterruptedThreadCanCleanUp() throws IOException {
    Thread.currentThread().interrupt();
    try (var directory = TrustedDirectory.open(pool)) {
      directory.write("file", new byte[1], TrustedDirectory.READABLE);
      assertThat(directory.read("file", 1)).hasSize(1);
    } finally {
      assertThat(Thread.interrupted()).isTrue();
    }
  }

  @Test
  void aLinkIsNeitherReadNorWrittenThrough() throws IOException {
    Files.createSymbolicLink(file, secret);
    Files.createSymbolicLink(pool.resolve("file.new"), secret);
    assertFileIsRefused("is a link");

    try (var directory = TrustedDirectory.open(pool)) {
      directory.write("file", "text".getBytes(UTF_8), TrustedDirectory.READABLE);
    }
    assertThat(file).hasContent("text");
    assertThat(secret).hasContent("secret");
  }

  @Test
  void onlyRegularFilesAreUsed() throws IOException {
    Files.createDirectory(file);
    assertFileIsRefused("is not a regular file");
    try (var directory = TrustedDirectory.open(pool)) {
      assertThatThrownBy(() -> directory.write("file", new byte[1], TrustedDirectory.READABLE))
          .isInstanceOf(FileSystemException.class)
          .hasMessageStartingWith(file.toString());
      assertThat(directory.exists("file.new")).isFalse();
    }
    assertThatThrownBy(() -> TrustedDirectory.open(secret))
        .hasMessageContaining("is not a directory");
  }

  @Test
  void aWorldWritableDirectoryMustBeSticky() throws IOException {
    Files.setAttribute(pool, "unix:mode", 01777);
    try (var directory = TrustedDirectory.open(pool)) {
      directory.requireOwnedByCaller();
      Files.setAttribute(pool, "unix:mode", 0777);
      assertDenied(directory::requireOwnedByCaller, "any user can replace the files in " + pool);
    }
  }

  @Test
  void anExclusiveDirectoryMustNotBeGroupWritable() throws IOException {
    try (var directory = TrustedDirectory.open(pool)) {
      directory.createDirectory("inner", "rwx------");
      directory.createDirectory("inner", "rwxrwxrwx");
      var record = Files.setAttribute(Files.createFile(pool.resolve("inner/r")), "unix:mode", 0664);
      try (var inner = directory.openExclusive("inner")) {
        assertDenied(() -> inner.read("r", 0), record + " is writable by other users");
      }
      Files.createFile(file);
      assertDenied(() -> directory.openExclusive("file"), file + " is not a directory");
    }
  }

  @Test
  void replacingAnOpenDirectoryHasNoEffect() throws IOException {
    Files.writeString(file, "text");
    try (var directory = TrustedDirectory.open(pool)) {
      Files.move(pool, scratch.resolve("away"));
      Files.createSymbolicLink(pool, scratch.resolve("other"));

      assertThat(directory.read("file", 9)).asString(UTF_8).isEqualTo("text");
      assertDenied(() -> directory.openDevice("file", READ_WRITE), file + " was replaced");
      directory.write("file", new byte[0], TrustedDirectory.READABLE);
    }
    assertThat(secret).hasContent("secret");
  }
}
