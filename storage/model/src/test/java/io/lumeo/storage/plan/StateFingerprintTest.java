package io.lumeo.storage.plan;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StateFingerprintTest {
  @TempDir Path directory;

  @Test
  void aRenamedDirectoryIsTheSameAndOneInItsPlaceIsNot() throws IOException {
    var state = directory.resolve("state");
    StateFileWriter.writePrivate(state.resolve("file"), new byte[1]);
    var recorded = StateFingerprint.of(state);
    var renamed = Files.move(state, directory.resolve("renamed"));

    assertThat(StateFingerprint.of(Files.createDirectory(state)).isCopyOf(recorded)).isTrue();
    assertThat(StateFingerprint.of(renamed).isCopyOf(recorded)).isFalse();
  }

  @Test
  void aClonedMachineDiffersInItsIdOrInAllItsNetworkCards() throws IOException {
    var recorded = machine("id", "a", "b");

    assertThat(machine("other", "a", "b").isCopyOf(recorded)).isTrue();
    assertThat(machine("id", "c").isCopyOf(recorded)).isTrue();
    assertThat(machine("id", "a", "c").isCopyOf(recorded)).isFalse();
    assertThat(machine("").isCopyOf(recorded)).as("a sandbox").isFalse();
  }

  private StateFingerprint machine(String id, String... cards) {
    return new StateFingerprint(id, List.of(cards), directory.toString(), 1);
  }
}
