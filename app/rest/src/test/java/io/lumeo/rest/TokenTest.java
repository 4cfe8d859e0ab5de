package io.lumeo.rest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.service.client.OwnerToken;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TokenTest {
  @TempDir Path directory;

  @Test
  void onlyTheOwnerCanReadIt() throws Exception {
    OwnerToken.readOrCreate(directory);

    var permissions = Files.getPosixFilePermissions(directory.resolve("token"));
    assertThat(PosixFilePermissions.toString(permissions)).isEqualTo("rw-------");
  }

  @Test
  void itStaysTheSameFromRunToRun() throws Exception {
    var first = OwnerToken.readOrCreate(directory);

    assertThat(OwnerToken.readOrCreate(directory).matches(first.authorization())).isTrue();
    assertThat(OwnerToken.read(directory).matches(first.authorization())).isTrue();
    assertThat(first.matches("Bearer x")).isFalse();
  }

  @Test
  void oneThatOthersCanReadIsRefused() throws Exception {
    OwnerToken.readOrCreate(directory);
    Files.setPosixFilePermissions(
        directory.resolve("token"), PosixFilePermissions.fromString("rw-r--r--"));

    assertThatThrownBy(() -> OwnerToken.readOrCreate(directory))
        .isInstanceOf(StorageException.InvalidArgument.class)
        .hasMessageContaining("is readable by other users (rw-r--r--)");
  }

  @Test
  void itDoesNotPrintItself() throws Exception {
    assertThat(OwnerToken.readOrCreate(directory).toString()).isEqualTo("Token(…)");
  }

  @Test
  void anEmptyFileIsNotAToken() throws Exception {
    Files.writeString(directory.resolve("token"), "");

    assertThatThrownBy(() -> OwnerToken.read(directory))
        .hasMessageContaining("does not contain a valid token");
  }
}
