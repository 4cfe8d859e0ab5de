package io.lumeo.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.agent.process.ClockJumpDetector;
import io.lumeo.agent.process.PendingConfigReload;
import io.lumeo.agent.process.SignalHandlers;
import io.lumeo.changes.JobActionResult.Done;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.common.process.TimeSource;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.state.StateDatabase;
import io.lumeo.storage.plan.PlanOutcome;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The parts of an agent that need no host.
class AgentComponentsTest {

  @Test
  void aClockThatIsSetIsNoticedForADayAndThenBelieved() {
    var time = new ManualTime(AgentFixture.START);
    var watch = new ClockJumpDetector(time);
    time.pass(Duration.ofHours(5));
    assertThat(watch.recentJump()).isZero();

    time.set(time.instant().plus(Duration.ofDays(30)));
    assertThat(watch.recentJump()).isEqualTo(Duration.ofDays(30));
    time.pass(Duration.ofHours(23));
    assertThat(watch.recentJump()).isEqualTo(Duration.ofDays(30));
    time.pass(Duration.ofHours(2));
    assertThat(watch.recentJump()).isZero();
  }

  @Test
  void clockResetToPreviousTimeCountsAsUnchanged() {
    var time = new ManualTime(AgentFixture.START);
    var watch = new ClockJumpDetector(time);
    time.set(time.instant().minus(Duration.ofHours(10)));
    assertThat(watch.recentJump()).isEqualTo(Duration.ofHours(-10));
    time.pass(Duration.ofMinutes(5));
    time.set(time.instant().plus(Duration.ofHours(10)));
    assertThat(watch.recentJump()).isZero();
  }

  @Test
  void aClockThatIsWrongWhenTheMachineStartsIsNotBelieved(@TempDir Path directory)
      throws Exception {
    var time = new ManualTime(AgentFixture.START);
    try (var state = StateDatabase.open(directory.resolve("state.db"))) {
      assertThat(ClockJumpDetector.open(time, state).recentJump()).isZero();

      time.set(Instant.parse("2036-01-01T00:00:00Z"));
      var watch = ClockJumpDetector.open(time, state);
      assertThat(watch.recentJump()).isGreaterThan(Duration.ofDays(3000));
      time.pass(Duration.ofHours(20));
      assertThat(watch.recentJump()).isGreaterThan(Duration.ofDays(3000));
      watch = ClockJumpDetector.open(time, state);
      assertThat(watch.recentJump()).as("after another start").isGreaterThan(Duration.ofDays(3000));
      time.pass(Duration.ofHours(5));
      assertThat(watch.recentJump()).isZero();

      time.set(Instant.EPOCH);
      assertThat(ClockJumpDetector.open(time, state).recentJump()).isNegative();
    }
  }

  /// Otherwise it would never delete anything.
  @Test
  void aMachineThatIsOffAtNightBelievesItsClockSoon(@TempDir Path directory) throws Exception {
    var time = new ManualTime(AgentFixture.START);
    try (var state = StateDatabase.open(directory.resolve("state.db"))) {
      assertThat(ClockJumpDetector.open(time, state).recentJump()).isZero();
      time.set(Instant.EPOCH); // the clock battery is dead
      var watch = ClockJumpDetector.open(time, state);
      assertThat(watch.recentJump()).isNegative();
      time.set(AgentFixture.START.plus(Duration.ofHours(9)));
      assertThat(watch.recentJump()).isEqualTo(Duration.ofHours(9));
      time.pass(Duration.ofMinutes(15));
      assertThat(watch.recentJump()).isZero();
    }
  }

  @Test
  void reloadRequestedDuringStartupRunsAfterStartup() {
    var done = new AtomicInteger();
    var reloads = new PendingConfigReload();
    reloads.request();
    reloads.request();
    assertThat(done).hasValue(0);
    reloads.connect(done::incrementAndGet);
    assertThat(done).hasValue(1);
    reloads.request();
    assertThat(done).hasValue(2);

    var untroubled = new PendingConfigReload();
    untroubled.connect(done::incrementAndGet);
    assertThat(done).hasValue(2);
  }

  @Test
  void theMachinesWakeupEndsAWaitOrLetsItPass() throws Exception {
    var wakeup = TimeSource.system().newWakeup();
    wakeup.await(Duration.ofMillis(1));
    wakeup.wake();
    wakeup.await(Duration.ofDays(1));
    wakeup.await(Duration.ofSeconds(-1));
    var woken = new AtomicBoolean();
    var waiting =
        Thread.ofVirtual()
            .start(() -> {
              try {
                wakeup.await(Duration.ofDays(1));
                woken.set(true);
              } catch (InterruptedException e) {
                throw new AssertionError(e);
              }
            });
    wakeup.wake();
    waiting.join();
    assertThat(woken).isTrue();
    assertThat(TimeSource.system().nanos()).isLessThanOrEqualTo(TimeSource.system().nanos());
    assertThat(TimeSource.system().instant())
        .isAfter(AgentFixture.START.minus(Duration.ofDays(365)));
  }

  @Test
  void aLaneThatIsInterruptedEnds() throws Exception {
    var rounds = new AtomicInteger();
    var succeeded = new AtomicInteger();
    var loop =
        new HostJobLoop(
            new ManualTime(AgentFixture.START),
            () -> {
              rounds.incrementAndGet();
              return Instant.MAX;
            },
            () -> false,
            new HostJobLoop.Listener() {
              @Override
              public void failed(Throwable problem) {
                throw new AssertionError(problem);
              }

              @Override
              public void succeeded() {
                succeeded.incrementAndGet();
              }
            },
            Duration.ofHours(1));
    var thread = Thread.ofVirtual().start(loop);
    await().until(() -> rounds.get() == 1);
    loop.wake();
    await().until(() -> rounds.get() == 2);
    thread.interrupt();
    assertThat(thread.join(Duration.ofMinutes(1))).isTrue();
    assertThat(succeeded).hasValue(2);
  }

  /// Prometheus treats a decreasing counter as a reset.
  @Test
  void countsOfRunsNeverFall(@TempDir Path directory) throws Exception {
    var task = RecurringHostJob.snapshot("hourly");
    try (var fixture = new AgentFixture(directory)) {
      for (var hour = 0; hour < 600; hour++) {
        var at = AgentFixture.START.plus(Duration.ofHours(hour));
        var result = hour % 3 == 0 ? JobRunRecord.Result.FAILED : JobRunRecord.Result.DONE;
        fixture.runs().add(task, "host", at, new JobRunRecord.End(at, result, ""));
        assertThat(fixture.runs().counts(task, "host").values().stream().mapToLong(n -> n).sum())
            .isEqualTo(hour + 1);
      }
      fixture.runs().prune(AgentFixture.START.plus(Duration.ofDays(1000)));
      fixture.restart();
      assertThat(fixture.runs().latest(task, "host", 1000)).hasSizeLessThan(600);
      assertThat(fixture.runs().counts(task, "host"))
          .isEqualTo(Map.of(JobRunRecord.Result.FAILED, 200L, JobRunRecord.Result.DONE, 400L));
      var at = AgentFixture.START.plus(Duration.ofDays(100));
      fixture.runs().begin(task, "host", at, at, at);
      fixture
          .runs()
          .end(
              fixture.runs().last(task, "host").orElseThrow(),
              new JobRunRecord.End(at, JobRunRecord.Result.PARTIAL, ""));
      assertThat(fixture.runs().counts(task, "host"))
          .containsEntry(JobRunRecord.Result.PARTIAL, 1L);
      assertThat(fixture.runs().counts(task, "other")).isEmpty();
    }
  }

  @Test
  void actionResultDescribesItself() {
    assertThat(done(PlanOutcome.Result.DONE, List.of("a", "b")).message()).isEqualTo("a; b");
    assertThat(done(PlanOutcome.Result.DONE, List.of()).message()).isEqualTo("done");
    assertThat(done(PlanOutcome.Result.UNCHANGED, List.of()).message())
        .isEqualTo("no change was needed");
    assertThat(done(PlanOutcome.Result.DELAYED, List.of()).message())
        .isEqualTo("it will be done later");
    assertThat(done(PlanOutcome.Result.UNDONE, List.of()).message())
        .isEqualTo("the plan was rolled back");
    assertThat(done(PlanOutcome.Result.UNDONE, List.of()).isSuccess()).isFalse();
    assertThat(done(PlanOutcome.Result.DELAYED, List.of()).isSuccess()).isTrue();
  }

  private static Done done(PlanOutcome.Result result, List<String> effects) {
    return new Done(new PlanOutcome("plan", result, List.of(), effects, List.of()));
  }

  @Test
  void hostCommandsUseConfiguredTimeout(@TempDir Path directory) throws Exception {
    var deadline = Duration.ofMinutes(7);
    var asked = new ArrayList<Duration>();
    var setup =
        LvmHosts.setup(
            new HostSettings("here", new HostSettings.LocalLvm(deadline)),
            notingDeadlines(asked),
            deadline,
            directory,
            TimeSource.system(),
            new Random(1));
    setup.commands().run(HostCommand.of("true"));
    setup.commands().run(HostCommand.of("true").withTimeout(Duration.ofSeconds(3)));
    assertThat(asked).containsExactly(deadline, Duration.ofSeconds(3));
    assertThat(List.of(setup.name(), setup.system().name(), setup.commands().host()))
        .containsOnly("here");
  }

  private static CommandRunner notingDeadlines(List<Duration> deadlines) {
    return new CommandRunner() {
      @Override
      public String host() {
        return "here";
      }

      @Override
      public CommandResult run(HostCommand command) {
        deadlines.add(command.timeout());
        return new CommandResult(0, "", "", Duration.ZERO, false);
      }
    };
  }

  @Test
  void aSignalIsHeard() throws Exception {
    var heard = new AtomicBoolean();
    SignalHandlers.on("USR2", () -> heard.set(true));
    new ProcessBuilder("sh", "-c", "kill -USR2 " + ProcessHandle.current().pid()).start().waitFor();
    await().untilTrue(heard);
    assertThatThrownBy(() -> SignalHandlers.on("NONSENSE", () -> heard.set(false)))
        .isInstanceOf(IllegalStateException.class);
  }

  @Test
  void runsAreForgottenAfterAWhileButForTheLastAndTheLastSuccess(@TempDir Path directory)
      throws Exception {
    try (var fixture = new AgentFixture(directory)) {
      var task = RecurringHostJob.snapshot("p");
      var runs = fixture.runs();
      var start = AgentFixture.START;
      for (var day = 0; day < 10; day++) {
        var at = start.plus(Duration.ofDays(day));
        runs.begin(task, "host", at, at, at);
        var run = runs.last(task, "host").orElseThrow();
        runs.end(
            run,
            new JobRunRecord.End(
                at, day < 8 ? JobRunRecord.Result.DONE : JobRunRecord.Result.FAILED, "day " + day));
      }
      runs.prune(start.plus(Duration.ofDays(30)));

      assertThat(runs.latest(task, "host", 100))
          .extracting(run -> run.end().orElseThrow().detail())
          .containsExactly("day 9", "day 7");
      assertThat(runs.lastSuccess(task, "host").orElseThrow().end().orElseThrow().detail())
          .isEqualTo("day 7");
      assertThat(runs.begin(task, "host", start.plus(Duration.ofDays(9)), start, start)).isFalse();
      assertThat(runs.skipped(RecurringHostJob.trim("x"), "host")).isZero();
      assertThat(new JobRunRecord(task, "host", start, start, Optional.empty()).succeeded())
          .isFalse();
    }
  }
}
