package io.lumeo.block;

import static io.lumeo.block.FileDevice.Access.READ_WRITE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Giving files to other users takes root.
class TrustedFolderTest {
  private static final int OWNER = 54321;
  private static final int STRANGER = 54322;

  @TempDir Path scratch;

  private Path pool;
  private Path file;
  private Path secret;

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
  void ordersAreReadOnlyFromAFileThatNobodyElseCanHaveWritten() throws IOException {
    try (var folder = TrustedFolder.open(pool)) {
      folder.write("file", "text".getBytes(UTF_8), TrustedFolder.PRIVATE);
      assertThat(folder.readOwn("file", 4)).asString(UTF_8).isEqualTo("text");
      assertThatThrownBy(() -> folder.readOwn("file", 3)).hasMessageContaining("more than 3 bytes");
      Files.setAttribute(file, "unix:uid", STRANGER);
      assertThatThrownBy(() -> folder.readOwn("file", 4)).isInstanceOf(StorageException.class);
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
  void aHardLinkIsRefusedWhereAnotherUserCanHaveMadeIt() throws IOException {
    Files.createLink(file, secret);
    try (var folder = TrustedFolder.open(pool)) {
      assertThat(folder.has("file")).isTrue();
    }
    give(pool, OWNER);
    assertFileIsRefused("is a hard link");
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
  void aFileMustBelongToTheOwnerOfItsFolderTheCallerOrRoot() throws IOException {
    give(pool, OWNER);
    give(Files.createFile(file), STRANGER);
    assertFileIsRefused("belongs to user " + STRANGER);

    give(file, OWNER);
    try (var folder = TrustedFolder.open(pool)) {
      assertThat(folder.read("file", 0)).isEmpty();
      assertThat(folder.foreignOwner()).hasValue(String.valueOf(OWNER));
      assertDenied(folder::requireOwn, pool + " belongs to user " + OWNER);
      assertDenied(() -> folder.requireOwn("file"), file + " belongs to user " + OWNER);
    }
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
  void anotherUsersLinkLeadsOnlyToThatUsersFolder() throws IOException {
    var link = Files.createSymbolicLink(scratch.resolve("link"), Path.of("other/.."));
    var named = link.resolve("pool");
    TrustedFolder.open(named).close();

    give(link, OWNER);
    assertDenied(() -> TrustedFolder.open(named), "link is a link of user " + OWNER);

    give(pool, OWNER);
    TrustedFolder.open(named).close();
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

  private void assertFileIsRefused(String reason) throws IOException {
    var message = file + " " + reason;
    try (var folder = TrustedFolder.open(pool)) {
      assertDenied(() -> folder.read("file", 9), message);
      assertDenied(() -> folder.openFile("file", StandardOpenOption.WRITE), message);
      assertDenied(() -> folder.openDevice("file", READ_WRITE), message);
    }
  }

  private static void assertDenied(ThrowingCallable call, String message) {
    assertThatThrownBy(call)
        .isInstanceOf(StorageException.Denied.class)
        .hasMessageContaining(message);
  }

  @Test
  void whatRootMakesInTheFolderOfAServiceBecomesItsAndFollowsNoLinkOfIt() throws IOException {
    give(pool, OWNER);
    try (var locks = TrustedFolder.makeForOwner(pool.resolve("locks/host"))) {
      locks.openLock("lock").close();
    }
    give(Files.createSymbolicLink(pool.resolve("plans"), scratch.resolve("other")), OWNER);

    try (var made = Files.walk(pool.resolve("locks"))) {
      assertThat(made)
          .hasSize(3)
          .allSatisfy(one -> assertThat(Files.getAttribute(one, "unix:uid")).isEqualTo(OWNER));
    }
    assertThatThrownBy(() -> TrustedFolder.makeForOwner(pool.resolve("plans/host")))
        .hasMessageContaining("is a link of user " + OWNER);
    assertThat(scratch.resolve("other/host")).doesNotExist();
  }

  @Test
  void aGroupThatCanWriteTheFolderSharesItsLocksAndNothingElse() throws IOException {
    give(Files.createFile(file), STRANGER);
    try (var folder = TrustedFolder.open(pool)) {
      assertDenied(() -> folder.openLock("file"), "belongs to user " + STRANGER);
    }
    Files.setAttribute(pool, "unix:mode", 02775);
    try (var folder = TrustedFolder.open(pool)) {
      folder.openLock("file").close();
      assertThat(folder.readShared("file", 0)).isEmpty();
      assertDenied(() -> folder.readOwn("file", 0), "belongs to user " + STRANGER);
      assertFileIsRefused("belongs to user " + STRANGER);

      Files.createLink(scratch.resolve("second"), file);
      assertDenied(() -> folder.openLock("file"), "is a hard link");
      Files.setAttribute(file, "unix:gid", STRANGER);
      assertDenied(() -> folder.openLock("file"), "belongs to user " + STRANGER);
    }
  }

  private static void give(Path path, int user) throws IOException {
    Files.setAttribute(path, "unix:uid", user, LinkOption.NOFOLLOW_LINKS);
  }
}
