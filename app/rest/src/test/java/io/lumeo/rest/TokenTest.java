package io.lumeo.rest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.service.client.OwnerAccessToken;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TokenTest {
  @TempDir Path directory;

  @Test
  void onlyTheOwnerCanReadIt() throws Exception {
    OwnerAccessToken.readOrCreate(directory);

    var permissions = Files.getPosixFilePermissions(directory.resolve("token"));
    assertThat(PosixFilePermissions.toString(permissions)).isEqualTo("rw-------");
  }

  @Test
  void itStaysTheSameFromRunToRun() throws Exception {
    var first = OwnerAccessToken.readOrCreate(directory);

    assertThat(OwnerAccessToken.readOrCreate(directory).matches(first.authorization())).isTrue();
    assertThat(OwnerAccessToken.read(directory).matches(first.authorization())).isTrue();
    assertThat(first.matches("Bearer x")).isFalse();
  }

  @Test
  void oneThatOthersCanReadIsRefused() throws Exception {
    OwnerAccessToken.readOrCreate(directory);
    Files.setPosixFilePermissions(
        directory.resolve("token"), PosixFilePermissions.fromString("rw-r--r--"));

    assertThatThrownBy(() -> OwnerAccessToken.readOrCreate(directory))
        .isInstanceOf(StorageException.InvalidArgument.class)
        .hasMessageContaining("is readable by other users (rw-r--r--)");
  }

  @Test
  void itDoesNotPrintItself() throws Exception {
    assertThat(OwnerAccessToken.readOrCreate(directory).toString()).isEqualTo("Token(…)");
  }

  @Test
  void anEmptyFileIsNotAToken() throws Exception {
    Files.writeString(directory.resolve("token"), "");

    assertThatThrownBy(() -> OwnerAccessToken.read(directory))
        .hasMessageContaining("does not contain a valid token");
  }
}
