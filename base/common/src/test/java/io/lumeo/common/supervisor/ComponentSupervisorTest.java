package io.lumeo.common.supervisor;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.problem.Problem;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.SynchronousQueue;
import org.junit.jupiter.api.Test;

class ComponentSupervisorTest {
  private static final Duration NEVER = Duration.ofDays(1);

  @Test
  void anyFailureIsNamedUntilARetrySucceeds() throws Exception {
    var actions = new SynchronousQueue<ComponentSupervisor.Action>();
    var begun = new Semaphore(0);
    Map<List<String>, ComponentSupervisor.Action> outcomes =
        Map.of(
            List.of("/etc/x does not exist"),
                () -> {
                  throw new NoSuchFileException("/etc/x");
                },
            List.of("a; b"),
                () -> {
                  throw new UncheckedIOException(new IOException("a\nb"));
                },
            List.of("java.lang.OutOfMemoryError"),
                () -> {
                  throw new OutOfMemoryError();
                },
            List.of(), () -> {});
    try (var supervisor =
        new ComponentSupervisor(new ComponentSupervisor.Timing(Duration.ofMillis(1), NEVER))) {
      supervisor.supervise(
          "part",
          () -> {
            begun.release();
            actions.take().run();
          });
      begun.acquire();
      for (int round = 0; round < 2; round++) {
        for (var outcome : outcomes.entrySet()) {
          actions.put(outcome.getValue());
          begun.acquire();
          assertThat(supervisor.faults()).extracting(Problem::detail).isEqualTo(outcome.getKey());
        }
      }
    }
    actions.put(() -> {});
  }

  @Test
  void aStuckComponentIsNamedAndShortensAStop() throws Exception {
    var mount = new CompletableFuture<Boolean>();
    var entered = new Semaphore(0);
    try (var supervisor =
        new ComponentSupervisor(new ComponentSupervisor.Timing(NEVER, Duration.ofMillis(10)))) {
      var part =
          supervisor.supervise(
              "part",
              () -> {
                SupervisedComponent.using("/mnt/nfs");
                entered.release();
                mount.join();
              });
      entered.acquire();

      assertThat(
              supervisor.join(
                  List.of(Thread.ofPlatform().start(mount::join)), NEVER, Duration.ZERO))
          .isFalse();
      assertThat(part.fault().orElseThrow().detail()).contains("no response", "/mnt/nfs");

      part.close();
      mount.complete(true);
      part.awaitTermination();
      assertThat(supervisor.names()).doesNotContain("part");
    }
  }

  /// Its caller would otherwise take a dead mount for a working one, and access it.
  @Test
  void aFirstRunThatHangsIsAFaultWhenTheWaitForItEnds() {
    var mount = new CompletableFuture<Boolean>();
    try (var supervisor =
        new ComponentSupervisor(new ComponentSupervisor.Timing(NEVER, Duration.ofMillis(1)))) {
      for (int round = 0; round < 200; round++) {
        var part = supervisor.supervise("part", mount::join);
        part.awaitFirstRun();
        assertThat(part.fault()).isPresent();
      }
    }
    mount.complete(true);
  }

  @Test
  void aTaskThatHangsIsNotStartedAgainAndStopsNoOther() throws Exception {
    var mount = new CompletableFuture<Boolean>();
    var runner = new IsolatedTaskRunner<String>("test", Duration.ofMillis(1));
    var started = new LinkedBlockingQueue<String>();
    runner.run(List.of("dead"), _ -> mount.join());

    runner.run(List.of("dead", "alive"), started::add);

    assertThat(started.take()).isEqualTo("alive");
    assertThat(started).isEmpty();
    assertThat(runner.running(Duration.ZERO)).contains("dead");
    mount.complete(true);
  }
}
