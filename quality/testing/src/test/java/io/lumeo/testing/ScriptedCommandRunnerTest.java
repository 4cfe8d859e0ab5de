package io.lumeo.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.testing.ScriptedCommandRunner.InjectedFault;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ScriptedCommandRunnerTest {
  private static final HostCommand COMMAND = HostCommand.of("lvcreate", "-n", "v");

  private final AtomicInteger done = new AtomicInteger();

  private ScriptedCommandRunner host() {
    return ScriptedCommandRunner.answering(_ -> {
      done.incrementAndGet();
      return ScriptedCommandRunner.success("a long answer");
    });
  }

  @Test
  void reliableHostFollowsScript() throws Exception {
    var host = host();
    assertThat(host.run(COMMAND).stdout()).isEqualTo("a long answer");
    assertThat(host.executed()).containsExactly(COMMAND);
    assertThat(host.injectedFaults()).isEmpty();
    assertThat(host.host()).isEqualTo("scripted");
  }

  @Test
  void everyFaultIsInjectedAsSpecified() throws Exception {
    assertThat(only(InjectedFault.FAILS).run(COMMAND).exitCode()).isEqualTo(5);
    assertThat(only(InjectedFault.IS_KILLED).run(COMMAND).exitCode()).isEqualTo(137);
    assertFails(InjectedFault.IS_NOT_STARTED, HostCommandException.NotStarted.class);
    assertFails(InjectedFault.HANGS, HostCommandException.TimedOut.class);
    assertFails(InjectedFault.IS_STUCK, HostCommandException.Stuck.class);
    assertFails(InjectedFault.IS_NOT_REACHED, HostCommandException.Unreachable.class);
    assertThat(done).as("nothing was done so far").hasValue(0);

    assertFails(InjectedFault.HANGS_AFTERWARDS, HostCommandException.TimedOut.class);
    assertFails(InjectedFault.LOSES_CONNECTION, HostCommandException.Unreachable.class);
    assertFails(InjectedFault.IS_INTERRUPTED, InterruptedException.class);
    assertThat(only(InjectedFault.IS_KILLED_AFTERWARDS).run(COMMAND).exitCode()).isEqualTo(137);
    assertThat(only(InjectedFault.ANSWERS_HALF).run(COMMAND).stdout()).isEqualTo("a long");
    assertThat(only(InjectedFault.ANSWERS_GARBAGE).run(COMMAND).stdout())
        .isNotEqualTo("a long answer");
    assertThat(done).as("each of these was done").hasValue(6);
  }

  private ScriptedCommandRunner only(InjectedFault mishap) {
    return host().unreliable(new Random(1), 1).with(Set.of(mishap));
  }

  private void assertFails(InjectedFault mishap, Class<? extends Exception> failure) {
    assertThatThrownBy(() -> only(mishap).run(COMMAND)).isInstanceOf(failure);
  }

  @SeededTest
  void theSameSeedBringsTheSameMishaps(Random random) {
    long seed = random.nextLong();
    assertThat(mishaps(seed)).isEqualTo(mishaps(seed)).hasSizeBetween(10, 90);
    assertThat(EnumSet.allOf(InjectedFault.class)).containsAll(mishaps(seed));
  }

  private List<InjectedFault> mishaps(long seed) {
    var host = host().unreliable(new Random(seed), 0.5);
    for (int i = 0; i < 100; i++) {
      try {
        host.run(COMMAND);
      } catch (HostCommandException | InterruptedException mishap) {
        assertThat(host.injectedFaults()).isNotEmpty();
      }
    }
    return host.injectedFaults();
  }
}
