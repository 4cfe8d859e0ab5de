package io.lumeo.rest;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.service.client.RunningServerInfo;
import io.lumeo.testing.rig.SmallTmpfs;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A server's directory that was copied to another file system. Needs root.
class RestServerIT extends RestServerTestBase {

  /// The roots of two file systems have the same inode, and so have a directory and its snapshot.
  @Test
  void aCopyOnAnotherFileSystemHasNoServer(@TempDir Path one, @TempDir Path other)
      throws Exception {
    try (var _ = SmallTmpfs.mount(one, 1);
        var _ = SmallTmpfs.mount(other, 1)) {
      assertThat(Files.getAttribute(other, "unix:ino"))
          .isEqualTo(Files.getAttribute(one, "unix:ino"));
      running("test").write(one);
      Files.copy(one.resolve("server.json"), other.resolve("server.json"));

      assertThat(RunningServerInfo.find(one)).isPresent();
      assertThat(RunningServerInfo.find(other)).isEmpty();
    }
  }
}
