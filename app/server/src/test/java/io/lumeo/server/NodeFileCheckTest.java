package io.lumeo.server;

import static java.nio.charset.StandardCharsets.UTF_16LE;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests `--check` of the commands that run a node.
class NodeFileCheckTest {
  private static final String COMMAND = "cluster gateway --config DIR/node.yaml --check";

  @TempDir Path directory;

  @Test
  void aFileFromWindowsIsCheckedWithoutStartingTheNode() throws IOException {
    var text = "\uFEFFnode_id: g1\r\ndata_dir: data\r\nmaster_address: 127.0.0.1:1\r\n";
    Files.writeString(directory.resolve("node.yaml"), text, UTF_16LE);
    assertThat(LumeoInProcess.run(COMMAND, directory).output())
        .contains("valid configuration of g1");
    assertThat(directory.resolve("data")).doesNotExist();

    Files.writeString(directory.resolve("node.yaml"), text + "prot: 1\r\n", UTF_16LE);
    assertThat(LumeoInProcess.run(COMMAND, directory).output()).contains("did you mean 'port'");
  }
}
