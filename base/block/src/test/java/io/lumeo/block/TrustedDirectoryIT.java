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
class TrustedDirectoryIT extends TrustedDirectoryTestBase {
  private static final int OWNER = 54321;
  private static final int OTHER_USER = 54322;

  @Test
  void ownedReadRejectsFilesWritableByOthers() throws IOException {
    try (var directory = TrustedDirectory.open(pool)) {
      directory.write("file", "text".getBytes(UTF_8), TrustedDirectory.PRIVATE);
      assertThat(directory.readOwnedByCaller("file", 4)).asString(UTF_8).isEqualTo("text");
      assertThatThrownBy(() -> directory.readOwnedByCaller("file", 3))
          .hasMessageContaining("larger than 3 bytes");
      Files.setAttribute(file, "unix:uid", OTHER_USER);
      assertThatThrownBy(() -> directory.readOwnedByCaller("file", 4))
          .isInstanceOf(StorageException.class);
    }
  }

  @Test
  void hardLinkIsRejectedIfAnotherUserCouldHaveCreatedIt() throws IOException {
    Files.createLink(file, secret);
    try (var directory = TrustedDirectory.open(pool)) {
      assertThat(directory.exists("file")).isTrue();
    }
    give(pool, OWNER);
    assertFileIsRefused("is a hard link");
  }

  @Test
  void aFileMustBelongToTheOwnerOfItsDirectoryTheCallerOrRoot() throws IOException {
    give(pool, OWNER);
    give(Files.createFile(file), OTHER_USER);
    assertFileIsRefused("belongs to user " + OTHER_USER);

    give(file, OWNER);
    try (var directory = TrustedDirectory.open(pool)) {
      assertThat(directory.read("file", 0)).isEmpty();
      assertThat(directory.foreignOwner()).hasValue(String.valueOf(OWNER));
      assertDenied(directory::requireOwnedByCaller, pool + " belongs to user " + OWNER);
      assertDenied(
          () -> directory.requireOwnedByCaller("file"), file + " belongs to user " + OWNER);
    }
  }

  @Test
  void anotherUsersLinkLeadsOnlyToThatUsersDirectory() throws IOException {
    var link = Files.createSymbolicLink(scratch.resolve("link"), Path.of("other/.."));
    var named = link.resolve("pool");
    TrustedDirectory.open(named).close();

    give(link, OWNER);
    assertDenied(() -> TrustedDirectory.open(named), "link: it is a link owned by user " + OWNER);

    give(pool, OWNER);
    TrustedDirectory.open(named).close();
  }

  @Test
  void rootCreatesFilesForTheServiceOwnerWithoutFollowingLinks() throws IOException {
    give(pool, OWNER);
    try (var locks = TrustedDirectory.openOrCreateForOwner(pool.resolve("locks/host"))) {
      locks.openLock("lock").close();
    }
    give(Files.createSymbolicLink(pool.resolve("plans"), scratch.resolve("other")), OWNER);

    try (var made = Files.walk(pool.resolve("locks"))) {
      assertThat(made)
          .hasSize(3)
          .allSatisfy(one -> assertThat(Files.getAttribute(one, "unix:uid")).isEqualTo(OWNER));
    }
    assertThatThrownBy(() -> TrustedDirectory.openOrCreateForOwner(pool.resolve("plans/host")))
        .hasMessageContaining("is a link owned by user " + OWNER);
    assertThat(scratch.resolve("other/host")).doesNotExist();
  }

  @Test
  void aGroupThatCanWriteTheDirectorySharesItsLocksAndNothingElse() throws IOException {
    give(Files.createFile(file), OTHER_USER);
    try (var directory = TrustedDirectory.open(pool)) {
      assertDenied(() -> directory.openLock("file"), "belongs to user " + OTHER_USER);
    }
    Files.setAttribute(pool, "unix:mode", 02775);
    try (var directory = TrustedDirectory.open(pool)) {
      directory.openLock("file").close();
      assertThat(directory.readShared("file", 0)).isEmpty();
      assertDenied(() -> directory.readOwnedByCaller("file", 0), "belongs to user " + OTHER_USER);
      assertFileIsRefused("belongs to user " + OTHER_USER);

      Files.createLink(scratch.resolve("second"), file);
      assertDenied(() -> directory.openLock("file"), "is a hard link");
      Files.setAttribute(file, "unix:gid", OTHER_USER);
      assertDenied(() -> directory.openLock("file"), "belongs to user " + OTHER_USER);
    }
  }

  @Test
  void anotherUsersLinkIsPinnedOnlyIfItLeadsToThatUsersFile() throws IOException {
    give(pool, OWNER);
    give(Files.createSymbolicLink(file, secret), OWNER);
    var indirect = Files.createSymbolicLink(pool.resolve("directory"), secret.getParent());
    give(indirect, OWNER);
    assertDenied(() -> TrustedDirectory.pin(file), "is a link owned by user " + OWNER);
    assertDenied(() -> TrustedDirectory.pin(indirect.resolve("file")), "is a link owned by user");
    var hard = Files.createLink(pool.resolve("hard"), secret);
    assertDenied(() -> TrustedDirectory.pin(hard), "is a hard link");

    give(secret, OWNER);
    try (var pinned = TrustedDirectory.pin(file)) {
      assertThat(pinned.path()).hasContent("secret");
    }
  }

  private static void give(Path path, int user) throws IOException {
    Files.setAttribute(path, "unix:uid", user, LinkOption.NOFOLLOW_LINKS);
  }
}
