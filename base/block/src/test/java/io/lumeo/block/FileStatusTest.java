package io.lumeo.block;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileStatusTest {
  @Test
  void idsAreThoseOfTheFileThatWasReadAlthoughItsPathHasChanged(@TempDir Path directory)
      throws IOException {
    var file = Files.createFile(directory.resolve("file"));
    if (TrustedDirectory.callerIsRoot()) {
      Files.setAttribute(file, "unix:uid", 4242);
      Files.setAttribute(file, "unix:gid", 4343);
    }
    var status = FileStatus.read(file);

    assertThat(status.uid()).isEqualTo(Files.getAttribute(file, "unix:uid"));
    assertThat(FileStatus.of(status.attributes(), Path.of("/"))).isEqualTo(status);
    assertThat(FileStatus.of(status.attributes(), directory.resolve("gone"))).isEqualTo(status);
  }
}
