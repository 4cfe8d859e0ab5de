package io.lumeo.block;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/// Files of other users. Needs root.
class TrustedFolderIT extends TrustedFolderTestBase {
  private static final int OWNER = 54321;
  private static final int STRANGER = 54322;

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
  void aHardLinkIsRefusedWhereAnotherUserCanHaveMadeIt() throws IOException {
    Files.createLink(file, secret);
    try (var folder = TrustedFolder.open(pool)) {
      assertThat(folder.has("file")).isTrue();
    }
    give(pool, OWNER);
    assertFileIsRefused("is a hard link");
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
