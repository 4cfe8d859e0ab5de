package io.lumeo.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class BoundedProbesTest {
  @Test
  void hungQueryIsNotRepeatedUntilItReturns() {
    var probes = new BoundedProbes(Duration.ofMillis(10));
    var hung = new CompletableFuture<String>();

    assertThat(probes.ask("a", hung::join)).isEmpty();
    assertThat(probes.ask("a", () -> "second")).isEmpty();
    awaitAnswer(probes, "b");

    hung.complete("late");
    awaitAnswer(probes, "a");
  }

  private static void awaitAnswer(BoundedProbes probes, String subject) {
    var retries = new RetryWindow(Duration.ofMinutes(1), Duration.ofMillis(1));
    while (probes.ask(subject, () -> true).isEmpty()) {
      assertThat(retries.awaitNextAttempt()).isTrue();
    }
  }
}
