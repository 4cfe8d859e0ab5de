package io.lumeo.nbd.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PrivateServerTest {
  @Test
  void theSocketOfAServiceIsInItsRuntimeFolder(@TempDir Path runtime) {
    var temporary = Path.of(System.getProperty("java.io.tmpdir"));

    assertThat(PrivateServer.parentFolder(runtime + ":/run/other")).isEqualTo(runtime);
    assertThat(PrivateServer.parentFolder(runtime + "/gone")).isEqualTo(temporary);
    assertThat(PrivateServer.parentFolder("")).isEqualTo(temporary);
    assertThat(PrivateServer.parentFolder(null)).isEqualTo(temporary);
  }
}
