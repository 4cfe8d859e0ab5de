package io.lumeo.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ExternalToolTest {
  @Test
  void outputAndExitCodeAreReported() {
    var result =
        ExternalTool.named("sh")
            .with("GREETING", "hello")
            .run("-c", "cat; echo $GREETING $1; echo wrong >&2; exit 3", "sh", 42);
    assertThat(result.stdout()).isEqualTo("hello 42\n");
    assertThat(result.stderr()).isEqualTo("wrong\n");
    result.expectExit(3);
    assertThatThrownBy(result::expectSuccess)
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("exit status 3")
        .hasMessageContaining("wrong");
  }

  @Test
  void aProgramThatTakesTooLongIsKilled() {
    assertThatThrownBy(() ->
            ExternalTool.of(List.of("sleep")).within(Duration.ofMillis(50)).run(Integer.MAX_VALUE))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("not done after PT0.05S");
  }

  @Test
  void rootIsKilledAfterItsDescendantsHaveEnded() {
    var events = new ArrayList<String>();
    ExternalTool.killTree(
        slowToDie("root", List.of(slowToDie("child", List.of(), events)), events));
    assertThat(events).containsSubsequence("kill child", "child has ended", "kill root");
  }

  /// A process that is seen alive three times.
  private static ProcessHandle slowToDie(
      String name, List<ProcessHandle> descendants, List<String> events) {
    var polls = new AtomicInteger();
    InvocationHandler handler =
        (_, method, _) ->
            switch (method.getName()) {
              case "descendants" -> descendants.stream();
              case "destroyForcibly" -> events.add("kill " + name);
              case "isAlive" -> polls.incrementAndGet() <= 3 || !events.add(name + " has ended");
              default -> throw new UnsupportedOperationException(method.getName());
            };
    return (ProcessHandle)
        Proxy.newProxyInstance(
            ExternalToolTest.class.getClassLoader(), new Class<?>[] {ProcessHandle.class}, handler);
  }

  @Test
  void missingProgramFailsTestWithInstallHint() {
    assertThatThrownBy(() -> ExternalTool.named("no-such-program"))
        .isInstanceOf(AssertionError.class)
        .hasMessageStartingWith("no-such-program is missing; install the package");
  }

  @Test
  void childrenOfABackgroundProgramHaveEndedWhenItIsClosed() {
    ProcessHandle child;
    try (var background = ExternalTool.named("sh").start("-c", "sleep 1000 & echo $!; wait")) {
      background.await(() -> background.output().endsWith("\n"));
      child = ProcessHandle.of(Long.parseLong(background.output().strip())).orElseThrow();
    }
    // A process that nobody has reaped yet has no command.
    assertThat(child.info().command()).isEmpty();
  }

  @Test
  void programRunsInBackground() {
    try (var background = ExternalTool.named("sh").start("-c", "echo up; sleep 1000")) {
      background.await(() -> background.output().equals("up\n"));
      assertThat(ProcessHandle.of(background.pid())).isPresent();
    }
    try (var background = ExternalTool.named("sh").start("-c", "echo no; exit 4")) {
      assertThatThrownBy(() -> background.await(() -> false))
          .isInstanceOf(AssertionError.class)
          .hasMessageContaining("did not get ready: no");
      assertThat(background.awaitEnd()).isEqualTo(4);
    }
  }
}
