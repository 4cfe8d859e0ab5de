package io.lumeo.cli.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cli.lvm.HostFixture;
import io.lumeo.storage.StorageDriver;
import io.lumeo.storage.StorageSystem;
import io.lumeo.testing.InMemoryStorageSystem;
import io.lumeo.testing.ScriptedCommandRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Verifies that a third-party driver is discovered as a service provider.
class ProvidedDriverTest {
  @TempDir Path directory;

  /// Registered in `META-INF/services`.
  public static final class MemoryDriver implements StorageDriver {
    @Override
    public String kind() {
      return "provided";
    }

    @Override
    public Map<String, String> options() {
      return Map.of("group", "the name of its one group");
    }

    @Override
    public StorageSystem open(
        String name, Map<String, String> options, Path state, InstantSource clock) {
      return new InMemoryStorageSystem(name, clock)
          .group(options.getOrDefault("group", "vg0"), 1L << 30);
    }
  }

  @Test
  void itsKindIsConfiguredAndOpenedLikeAnyOther() throws IOException {
    var lumeo =
        new HostFixture(
            directory, ScriptedCommandRunner.answering(_ -> ScriptedCommandRunner.success("")));
    Files.writeString(
        directory.resolve("lumeo.yaml"),
        """
        state: %1$s/state
        audit:
          file: %1$s/audit.jsonl
        hosts:
          - name: third
            kind: provided
            group: shelf
        """
            .formatted(directory));

    assertThat(lumeo.ok("system show --system third"))
        .containsPattern("shelf +volume-group +1 GiB");
  }
}
