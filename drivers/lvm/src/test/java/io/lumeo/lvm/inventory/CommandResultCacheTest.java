package io.lumeo.lvm.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.lvm.HostCommandRunner;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

/// Tests that only successful results obtained after the last invalidation are cached.
class CommandResultCacheTest {
  private static final HostCommand QUESTION = HostCommand.of("lvm", "lvmconfig");

  private Instant now = Instant.parse("2026-03-01T12:00:00Z");
  private int asked;
  private int exit;
  private Runnable meanwhile = () -> {};

  private final CommandResultCache answers =
      new CommandResultCache(
          new HostCommandRunner(
              new CommandRunner() {
                @Override
                public String host() {
                  return "here";
                }

                @Override
                public CommandResult run(HostCommand command) {
                  asked++;
                  meanwhile.run();
                  return new CommandResult(exit, "answer " + asked, "", Duration.ZERO, false);
                }
              }),
          () -> now);

  private String ask() throws StorageException {
    return answers.run(QUESTION).stdout();
  }

  @Test
  void cachesAResultForFiveMinutes() throws StorageException {
    assertThat(ask()).isEqualTo("answer 1");
    now = now.plusSeconds(299);
    assertThat(ask()).isEqualTo("answer 1");
    now = now.plusSeconds(1);
    assertThat(ask()).isEqualTo("answer 2");
    answers.invalidate();
    assertThat(ask()).isEqualTo("answer 3");
  }

  @Test
  void discardsAResultStartedBeforeInvalidation() throws StorageException {
    meanwhile = answers::invalidate;
    assertThat(ask()).isEqualTo("answer 1");
    meanwhile = () -> {};
    assertThat(ask()).isEqualTo("answer 2");
  }

  @Test
  void doesNotCacheFailures() throws StorageException {
    exit = 5;
    assertThat(ask()).isEqualTo("answer 1");
    exit = 0;
    assertThat(ask()).isEqualTo("answer 2");
  }
}
