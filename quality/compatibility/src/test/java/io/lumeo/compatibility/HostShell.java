package io.lumeo.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.agent.MonitoringListener;
import io.lumeo.agent.process.TimeSource;
import io.lumeo.cli.CliConsole;
import io.lumeo.cli.LumeoCommand;
import io.lumeo.cli.operations.CliCommandRegistry;
import io.lumeo.commands.CommandRunner;
import io.lumeo.service.StopSignal;
import io.lumeo.service.local.HostConnector;
import io.lumeo.service.local.ProcessEnvironment;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.UserModeLinuxGuest;
import java.io.BufferedReader;
import java.io.PrintWriter;
import java.io.Reader;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.regex.Pattern;

/// A shell as a page's reader has one on a host: `lumeo` looks after the guest, everything else is
/// run in it. The page's disks `/dev/sdb`, `/dev/sdc` are the guest's, and its keys are in the
/// guest's memory, as `/etc` is that of this machine. Of a shell's language it knows `! `, and
/// `NAME=$(…)` with `$NAME` after it.
public final class HostShell {
  private static final Pattern ASSIGNMENT = Pattern.compile("([a-z]+)=\\$\\((.*)\\)");

  private final UserModeLinuxGuest rig;
  private final Path directory;
  private final TimeSource time;
  private final MonitoringListener.Factory monitoring;
  private final Map<String, String> variables = new TreeMap<>();
  private CommandRunner commands;

  /// A shell in which no agent is started.
  public HostShell(UserModeLinuxGuest rig, Path directory) {
    this(
        rig,
        directory,
        TimeSource.system(),
        _ -> {
          throw new AssertionError("a page starts no agent");
        });
  }

  /// @param time by which `lumeo` goes
  /// @param monitoring watches for the agent
  public HostShell(
      UserModeLinuxGuest rig,
      Path directory,
      TimeSource time,
      MonitoringListener.Factory monitoring) {
    this.rig = rig;
    this.commands = rig.commands();
    this.directory = directory;
    this.time = time;
    this.monitoring = monitoring;
  }

  /// Has `lumeo` reach the guest in another way.
  public HostShell through(CommandRunner other) {
    commands = other;
    return this;
  }

  /// Runs lines one after the other; each must succeed, or fail when it begins with `! `. A dry run
  /// must find something to do.
  ///
  /// @param place for messages
  /// @return what they print
  public String run(String lines, String place) {
    var output = new StringBuilder();
    for (var line : lines.lines().filter(text -> !text.isBlank()).toList()) {
      boolean fails = line.startsWith("! ");
      var command = onDisks((fails ? line.substring(2) : line).strip());
      if (command.startsWith("lumeo ")) {
        int exitCode = lumeoInTurn(command.substring("lumeo ".length()), output);
        boolean good = exitCode == (command.endsWith(" --dry-run") ? 10 : 0);
        assertThat(good).as("%s: %s%n%s", place, line, output).isEqualTo(!fails);
      } else {
        output.append(inGuest(command));
      }
    }
    return output.toString();
  }

  /// Somebody who is told that an agent changes the same group right now, or was faster each time,
  /// asks again.
  private int lumeoInTurn(String line, StringBuilder output) {
    long end = System.nanoTime() + TestTimeouts.HANG.toNanos();
    while (true) {
      var said = new StringBuilder();
      int exitCode = lumeo(line, said);
      boolean isTaken =
          said.indexOf(" is being changed by process ") >= 0 || said.indexOf("; plan again") >= 0;
      // What succeeds may quote these words: the record does.
      if (exitCode == 0 || !isTaken || System.nanoTime() > end) {
        output.append(said);
        return exitCode;
      }
    }
  }

  private String onDisks(String command) {
    var text =
        command
            .replace("/dev/sdb", rig.disk(0))
            .replace("/dev/sdc", rig.disk(1))
            .replace("/etc/cryptsetup-keys.d", "/run/cryptsetup-keys.d");
    for (var variable : variables.entrySet()) {
      text = text.replace("$" + variable.getKey(), variable.getValue());
    }
    return text;
  }

  private String inGuest(String command) {
    var assignment = ASSIGNMENT.matcher(command);
    if (!assignment.matches()) {
      return rig.shell(command).expectSuccess().stdout();
    }
    var value = rig.shell(assignment.group(2)).expectSuccess().stdout().strip();
    variables.put(assignment.group(1), value);
    return "";
  }

  /// Runs `lumeo` with these words.
  ///
  /// @param output is given what it prints
  /// @return its exit code
  public int lumeo(String line, StringBuilder output) {
    var words = LumeoCommand.expandArguments(line.split(" +", -1));
    var out = new StringWriter();
    var writer = new PrintWriter(out);
    var console =
        new CliConsole(
            new BufferedReader(Reader.nullReader()), writer, writer, () -> false, "lumeo");
    var around = surroundings();
    var entries = CliCommandRegistry.entries(around, console, StopSignal.NEVER, monitoring);
    int exitCode = LumeoCommand.commandLine(console, entries, words).execute(words);
    writer.flush();
    output.append(out);
    return exitCode;
  }

  public ProcessEnvironment surroundings() {
    return new ProcessEnvironment(
        _ -> Optional.empty(),
        directory.resolve("lumeo.yaml"),
        directory.resolve("state"),
        new HostConnector() {
          @Override
          public CommandRunner local(boolean sudo) {
            return commands;
          }

          @Override
          public CommandRunner ssh(String destination, boolean sudo) {
            throw new AssertionError("there is no host " + destination);
          }
        },
        time,
        new Random());
  }
}
