package io.lumeo.service.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests the startup of nbdfuse, using a shell as a stub.
class NbdFuseClientTest {
  private final List<Path> directories = new ArrayList<>();
  private final List<Long> pids = new ArrayList<>();

  /// Runs `script` in a shell, with the PID file as `$1`.
  private final class ShellToolRunner extends ExternalToolRunner {
    private final String script;

    ShellToolRunner(String script) {
      this.script = script;
    }

    @Override
    ToolResult run(String debianPackage, List<String> command) {
      return new ToolResult(0, "");
    }

    @Override
    Process start(String debianPackage, ProcessBuilder builder) throws IOException {
      var command = builder.command();
      assertThat(command)
          .startsWith("setsid", "nbdfuse", "-P")
          .endsWith("disk", "nbd+unix:///v?socket=s");
      var pidFile = Path.of(command.get(3));
      var log = builder.redirectOutput().file().toPath();
      assertThat(log.getParent()).isEqualTo(pidFile.getParent());
      directories.add(log.getParent());
      var permissions = Files.getPosixFilePermissions(log.getParent());
      assertThat(PosixFilePermissions.toString(permissions)).isEqualTo("rwx------");
      return builder.command("sh", "-c", script, "sh", pidFile.toString()).start();
    }
  }

  private void start(String script) throws IOException {
    NbdFuseClient.NBDFUSE.start(
        new ShellToolRunner(script),
        new NbdFuseClient.FuseExport("s", "v", Path.of("disk"), false),
        pids::add);
  }

  @Test
  void startupFilesArePrivateAndDeleted() throws Exception {
    start("echo said; echo $$ >\"$1\"; exec sleep 0.1");

    assertThat(pids).hasSize(1);
    assertThat(directories)
        .hasSize(1)
        .allSatisfy(directory -> assertThat(directory).doesNotExist());
  }

  @Test
  void whyItEndedIsTold() {
    assertThatThrownBy(() -> start("echo 'no /dev/fuse' >&2; exit 1"))
        .isInstanceOf(IOException.class)
        .hasMessage("nbdfuse exited: no /dev/fuse");

    assertThat(directories)
        .hasSize(1)
        .allSatisfy(directory -> assertThat(directory).doesNotExist());
  }
}
