package io.lumeo.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.problem.RemedyAction;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class PoolLocationOptionsTest {
  @Test
  void aCommandToPasteRepeatsOnlyADirectoryThatWasNamed() throws IOException {
    var location = new PoolLocationOptions(_ -> Optional.of("/srv/usual"));
    assertThat(location.directory()).hasToString("/srv/usual");
    assertThat(location.command(RemedyAction.CHECK_POOL.of())).isEqualTo("lumeo pool check");

    location.setDirectory(Path.of("/srv/my pool"));
    assertThat(location.command(RemedyAction.CHECK_POOL.of()))
        .isEqualTo("lumeo pool check --dir '/srv/my pool'");
  }
}
