package io.lumeo.nbd.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TemporaryNbdServerTest {
  @Test
  void theSocketOfAServiceIsInItsRuntimeDirectory(@TempDir Path runtime) {
    var temporary = Path.of(System.getProperty("java.io.tmpdir"));

    assertThat(TemporaryNbdServer.parentDirectory(runtime + ":/run/other")).isEqualTo(runtime);
    assertThat(TemporaryNbdServer.parentDirectory(runtime + "/gone")).isEqualTo(temporary);
    assertThat(TemporaryNbdServer.parentDirectory("")).isEqualTo(temporary);
    assertThat(TemporaryNbdServer.parentDirectory(null)).isEqualTo(temporary);
  }
}
