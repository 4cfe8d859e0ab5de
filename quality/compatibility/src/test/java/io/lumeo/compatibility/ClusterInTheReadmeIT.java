package io.lumeo.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.Repository;
import java.nio.file.Path;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs the README's cluster as typed: a file system that is written while a datanode, the leading
/// master and the gateway are killed.
@Order(7)
@Tag("protocol")
@Tag("metadata")
@Tag("master")
@Tag("store")
@Tag("datanode")
@Tag("gateway")
@Tag("network")
@Tag("consensus")
@Tag("node")
@Tag("driver")
class ClusterInTheReadmeIT {
  @Test
  void aFileSystemLosesNothingWhileOneProcessOfEachKindIsKilled(@TempDir Path scratch)
      throws Exception {
    var readme = Document.read(Repository.path(Path.of("README.md"))).section("A cluster", true);
    assertThat(readme.script()).contains("lumeo cluster up", "read_bytes_total", "kill -9", "cmp ");

    new PageRunner(scratch).run(readme);
  }
}
