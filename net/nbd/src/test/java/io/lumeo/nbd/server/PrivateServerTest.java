package io.lumeo.nbd.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PrivateServerTest {
  @Test
  void theSocketOfAServiceIsInItsRuntimeDirectory(@TempDir Path runtime) {
    var temporary = Path.of(System.getProperty("java.io.tmpdir"));

    assertThat(PrivateServer.parentDirectory(runtime + ":/run/other")).isEqualTo(runtime);
    assertThat(PrivateServer.parentDirectory(runtime + "/gone")).isEqualTo(temporary);
    assertThat(PrivateServer.parentDirectory("")).isEqualTo(temporary);
    assertThat(PrivateServer.parentDirectory(null)).isEqualTo(temporary);
  }
}
