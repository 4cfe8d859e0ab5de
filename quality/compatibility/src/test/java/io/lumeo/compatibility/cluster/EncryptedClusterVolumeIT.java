package io.lumeo.compatibility.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.compatibility.EncryptedVolumeScenario;
import io.lumeo.testing.Nightly;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// An encrypted volume in a cluster of real processes. Needs root.
@Nightly
@Tag("host")
@Tag("service")
class EncryptedClusterVolumeIT {
  @Test
  void datanodesHaveNoPlaintext(@TempDir Path scratch) throws IOException {
    var directory = scratch.resolve("cluster");
    try (var cluster = ProcessCluster.start(directory, 1, 3, 1)) {
      Files.createSymbolicLink(directory.resolve("nbd.sock"), cluster.nbdSocket("gateway-1"));
      new EncryptedVolumeScenario(cluster::run, "", scratch).run("--option", "replicas=3");

      assertThat(cluster.run("volume", "show", "secret", "--output", "json").stdout())
          .containsPattern("\"replicas\" ?: ?3");
      cluster.run("snapshot", "verify", "secret@old").expectSuccess();
      EncryptedVolumeScenario.expectNoSecretIn(directory);
    }
  }
}
