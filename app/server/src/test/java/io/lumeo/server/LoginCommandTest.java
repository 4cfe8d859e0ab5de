package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cli.ExitCode;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the advice of `lumeo login` when no server is running.
class LoginCommandTest {
  @TempDir Path directory;

  @Test
  void aPoolIsToBeServedByItsDirectory() {
    var made = LumeoInProcess.run("pool create --dir DIR --data-size 8M --meta-size 1M", directory);
    assertThat(made.exitCode()).as(made.output()).isZero();

    assertThat(refusal("login DIR")).contains("start one with 'lumeo up %s'".formatted(directory));
  }

  @Test
  void poolCreationIsNotSuggestedInUnrelatedDirectory() {
    assertThat(refusal("login DIR")).contains("start its server").doesNotContain("lumeo up");
  }

  @Test
  void poolCreationIsSuggestedWithoutDirectory() {
    assertThat(refusal("login DIR/missing")).contains("create a pool with 'lumeo up'");
  }

  private String refusal(String command) {
    var outcome = LumeoInProcess.run(command, directory);
    assertThat(outcome.exitCode()).as(outcome.output()).isEqualTo(ExitCode.NOT_FOUND.code());
    return outcome.output();
  }
}
