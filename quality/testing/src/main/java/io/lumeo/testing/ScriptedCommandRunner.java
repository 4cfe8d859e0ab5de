package io.lumeo.testing;

import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/// A scripted command runner with seeded fault injection. Commands can fail, hang, be killed, print
/// garbage or lose their connection, before or after taking effect.
///
/// ```
/// var host = ScriptedCommandRunner.answering(model::run).unreliable(new Random(seed), 0.1);
/// ```
///
/// Thread-safe if the script is.
public final class ScriptedCommandRunner implements CommandRunner {

  /// Simulates a host by updating its state and returning a result.
  @FunctionalInterface
  public interface Script {
    CommandResult run(HostCommand command) throws HostCommandException, InterruptedException;
  }

  /// The faults that can be injected into a command.
  public enum InjectedFault {
    /// The command fails without effect.
    FAILS,
    /// The command cannot be started.
    IS_NOT_STARTED,
    /// The command times out without effect.
    HANGS,
    /// The command takes effect, then times out.
    HANGS_AFTERWARDS,
    /// The command blocks in the kernel without effect and cannot be killed.
    IS_STUCK,
    /// The command is killed before it takes effect.
    IS_KILLED,
    /// The command is killed after it takes effect.
    IS_KILLED_AFTERWARDS,
    /// The command takes effect but prints garbage.
    ANSWERS_GARBAGE,
    /// The command takes effect but its output is truncated.
    ANSWERS_HALF,
    /// The host cannot be reached.
    IS_NOT_REACHED,
    /// The command takes effect, then the connection is lost.
    LOSES_CONNECTION,
    /// The command takes effect, and the waiting thread is interrupted.
    IS_INTERRUPTED
  }

  private static final int FAILED = 5;
  private static final int KILLED = 128 + 9;

  private final Script script;
  private final Random random;
  private final double probability;
  private final List<InjectedFault> mishaps;
  private final List<HostCommand> executed = new CopyOnWriteArrayList<>();
  private final List<InjectedFault> injectedFaults = new CopyOnWriteArrayList<>();

  private ScriptedCommandRunner(
      Script script, Random random, double probability, Set<InjectedFault> mishaps) {
    this.script = script;
    this.random = random;
    this.probability = probability;
    this.mishaps = List.copyOf(mishaps);
  }

  /// Returns a runner that injects no faults.
  public static ScriptedCommandRunner answering(Script script) {
    return new ScriptedCommandRunner(script, new Random(0), 0, EnumSet.allOf(InjectedFault.class));
  }

  /// Returns a runner that injects a fault into each command with the given probability, from 0 to
  /// 1.
  public ScriptedCommandRunner unreliable(Random random, double probability) {
    return new ScriptedCommandRunner(
        script, random, probability, EnumSet.allOf(InjectedFault.class));
  }

  /// Returns a runner that injects only the given faults.
  public ScriptedCommandRunner with(Set<InjectedFault> only) {
    return new ScriptedCommandRunner(script, random, probability, only);
  }

  /// Returns a result with exit status 0.
  public static CommandResult success(String stdout) {
    return new CommandResult(0, stdout, "", Duration.ZERO, false);
  }

  /// Returns a result with a nonzero exit status.
  public static CommandResult failure(int exit, String stderr) {
    return new CommandResult(exit, "", stderr, Duration.ZERO, false);
  }

  /// Returns all requested commands, regardless of outcome.
  public List<HostCommand> executed() {
    return List.copyOf(executed);
  }

  /// Returns the faults injected so far.
  public List<InjectedFault> injectedFaults() {
    return List.copyOf(injectedFaults);
  }

  @Override
  public String host() {
    return "scripted";
  }

  @Override
  public CommandResult run(HostCommand command) throws HostCommandException, InterruptedException {
    executed.add(command);
    var mishap = draw();
    return mishap == null ? script.run(command) : run(command, mishap);
  }

  private synchronized @Nullable InjectedFault draw() {
    if (random.nextDouble() >= probability) {
      return null;
    }
    var mishap = mishaps.get(random.nextInt(mishaps.size()));
    injectedFaults.add(mishap);
    return mishap;
  }

  private CommandResult run(HostCommand command, InjectedFault mishap)
      throws HostCommandException, InterruptedException {
    return switch (mishap) {
      case FAILS -> failure(FAILED, "it failed because the test wants it");
      case IS_NOT_STARTED ->
          throw new HostCommandException.NotStarted(
              command + " could not be started: the test's doing");
      case HANGS -> throw timedOut(command);
      case HANGS_AFTERWARDS -> {
        script.run(command);
        throw timedOut(command);
      }
      case IS_STUCK ->
          throw new HostCommandException.Stuck(command + " cannot be killed: the test's doing");
      case IS_KILLED -> failure(KILLED, "");
      case IS_KILLED_AFTERWARDS -> {
        script.run(command);
        yield failure(KILLED, "");
      }
      case ANSWERS_GARBAGE -> answer(script.run(command), garbage());
      case ANSWERS_HALF -> {
        var answer = script.run(command);
        yield answer(answer, answer.stdout().substring(0, answer.stdout().length() / 2));
      }
      case IS_NOT_REACHED ->
          throw new HostCommandException.Unreachable("the host is not reached: the test's doing");
      case LOSES_CONNECTION -> {
        script.run(command);
        throw new HostCommandException.Unreachable("the connection is lost: the test's doing");
      }
      case IS_INTERRUPTED -> {
        script.run(command);
        throw new InterruptedException("the test's doing");
      }
    };
  }

  private static HostCommandException timedOut(HostCommand command) {
    return new HostCommandException.TimedOut(
        command + " was ended after its deadline: the test's doing");
  }

  private static CommandResult answer(CommandResult answer, String stdout) {
    return new CommandResult(
        answer.exitCode(), stdout, answer.stderr(), answer.duration(), answer.truncated());
  }

  private synchronized String garbage() {
    var letters = new char[random.nextInt(200)];
    for (int i = 0; i < letters.length; i++) {
      letters[i] = (char) random.nextInt(256);
    }
    return new String(letters);
  }
}
