package io.lumeo.service.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RestorePathTest {
  private static final List<String> MOUNTS = List.of("/mnt/v");

  @ParameterizedTest
  @CsvSource({
    "/mnt/v/d/a,/,/d/a",
    "a,/mnt/v/d,/d/a",
    "../d/a,/mnt/v/e,/d/a",
    "v/d/a,/mnt,/d/a",
    "d/a,/mnt/v,d/a",
    "d/a,/mnt/v/e,d/a",
    "/mnt/v2/d/a,/,/mnt/v2/d/a",
    "/./mnt/v/d/a,/,/./mnt/v/d/a"
  })
  void theReadingThatExistsIsChosen(String given, String directory, String expected)
      throws IOException {
    assertThat(new RestorePath(given, directory).resolve(MOUNTS, Set.of("/d/a", "d/a")::contains))
        .isEqualTo(expected);
  }

  @Test
  void twoReadingsThatExistAreRefused() {
    assertThatThrownBy(() -> new RestorePath("a", "/mnt/v/d").resolve(MOUNTS, _ -> true))
        .hasMessageEndingWith("specify /./a or /./d/a");
  }
}
