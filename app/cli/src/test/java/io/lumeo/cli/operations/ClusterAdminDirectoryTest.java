package io.lumeo.cli.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cli.lvm.HostFixture;
import io.lumeo.host.StorageDirectories;
import io.lumeo.lvm.SimulatedHost;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Verifies that a cluster directory is not mistaken for a directory without a pool. Uses a fake
/// cluster.
class ClusterAdminDirectoryTest {
  @TempDir Path directory;

  private Path cluster;
  private HostFixture lumeo;

  @BeforeEach
  void make() throws IOException {
    lumeo = new HostFixture(directory, new SimulatedHost());
    cluster = directory.resolve("cluster");
    Files.createFile(Files.createDirectories(cluster.resolve("admin")).resolve("masters"));
    Files.writeString(
        cluster.resolve("lumeo.yaml"),
        """
        state: %1$s/state
        audit: {file: %1$s/audit.jsonl}
        hosts: [{name: cluster, kind: rack}]
        """
            .formatted(cluster));
  }

  @ParameterizedTest
  @ValueSource(strings = {"status", "check", "dump", "repair", "restore dump.xml", "create"})
  void theVerbsOfAPoolLeadToTheCluster(String verb) {
    lumeo.fails(
        2,
        "see 'lumeo cluster status --dir %s'".formatted(cluster),
        "pool %s --dir %s".formatted(verb, cluster));
  }

  @Test
  void copyTargetsClusterAndCreatesNoLocalPool() {
    lumeo.ok("pool create --dir %s/home --data-size 16M".formatted(directory));
    lumeo.ok("volume create %s/home:photos 4M".formatted(directory));
    lumeo.ok("snapshot create %s/home:photos monday".formatted(directory));

    lumeo.ok("snapshot copy %s/home:photos@monday %s:lower".formatted(directory, cluster));

    assertThat(StorageDirectories.containsPool(cluster)).isFalse();
    assertThat(lumeo.ok("snapshot list %s:".formatted(cluster))).contains("monday");
  }
}
