package io.lumeo.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.lvm.SimulatedHost;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests a full file system that cannot grow: ext4 rejects a resize while it has a recorded error.
class FileSystemResizeFailureTest {
  @TempDir Path directory;
  private AgentFixture fixture;
  private SimulatedHost host;
  private HostWorkerHarness agent;

  @BeforeEach
  void open() throws IOException {
    fixture = new AgentFixture(directory);
    fixture.configure(
        """
        growth:
          - name: data
            volume: vg/data
            fileSystem: grow
            threshold: 50%
            step: 40MiB
            coolDown: 1m
        """);
    host = new SimulatedHost();
    host.thick("data", 50).with("ext4", "/srv").damaged(true);
    agent = new HostWorkerHarness(fixture, host, directory, new Random(1));
  }

  @AfterEach
  void close() throws IOException {
    fixture.close();
  }

  private void someHours() throws IOException, InterruptedException {
    for (var poll = 0; poll < 10; poll++) {
      agent.round();
      fixture.time.pass(Duration.ofMinutes(20));
    }
  }

  @Test
  void itIsGivenOneStepOfItsGroupAndNoMore() throws Exception {
    someHours();
    assertThat(host.named("data").extents()).isEqualTo(60);
    assertThat(fixture.problems().of("host"))
        .extracting(Problem::code)
        .contains(ProblemCode.EXTENSION_FAILED);

    host.named("data").damaged(false);
    agent.round();
    assertThat(host.isHalfGrown()).isFalse();
    someHours();
    assertThat(host.named("data").extents()).as("it grows again").isGreaterThan(70);
    assertThat(fixture.problems().of("host")).isEmpty();
  }
}
