package io.lumeo.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cli.CliConsole;
import io.lumeo.cli.LumeoCommand;
import io.lumeo.cli.operations.CliCommandRegistry;
import io.lumeo.commands.CommandRunner;
import io.lumeo.common.process.TimeSource;
import io.lumeo.service.StopSignal;
import io.lumeo.service.environment.HostConnector;
import io.lumeo.service.environment.ProcessEnvironment;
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

/// A minimal shell for documentation pages: `lumeo` manages the guest, and all other commands run
/// inside it. `/dev/sdb` and `/dev/sdc` map to the guest's disks. Keys are kept in guest memory,
/// because `/etc` is shared with this machine. Supports only `! `, `NAME=$(…)` and `$NAME`.
public final class HostShell {
  private static final Pattern ASSIGNMENT = Pattern.compile("([a-z]+)=\\$\\((.*)\\)");

  private final UserModeLinuxGuest rig;
  private final Path directory;
  private final TimeSource time;

  private final Map<String, String> variables = new TreeMap<>();
  private CommandRunner commands;

  /// A shell with the system clock.
  public HostShell(UserModeLinuxGuest rig, Path directory) {
    this(rig, directory, TimeSource.system());
  }

  /// @param time the clock for `lumeo`
  public HostShell(UserModeLinuxGuest rig, Path directory, TimeSource time) {
    this.rig = rig;
    this.commands = rig.commands();
    this.directory = directory;
    this.time = time;
  }

  /// Makes `lumeo` reach the guest through another command runner.
  public HostShell through(CommandRunner other) {
    commands = other;
    return this;
  }

  /// Runs lines in order. Each must succeed, or fail if it starts with `! `. A dry run must report
  /// pending changes.
  ///
  /// @param place the location, for error messages
  /// @return the output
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

  /// Retries while the command conflicts with an agent's changes to the same volume group.
  private int lumeoInTurn(String line, StringBuilder output) {
    long end = System.nanoTime() + TestTimeouts.HANG.toNanos();
    while (true) {
      var said = new StringBuilder();
      int exitCode = lumeo(line, said);
      boolean isTaken =
          said.indexOf(" is being changed by process ") >= 0 || said.indexOf("; plan again") >= 0;
      // Successful output, such as the audit log, may quote these messages.
      if (exitCode == 0 || !isTaken || System.nanoTime() > end) {
        output.append(said);
        return exitCode;
      }
      System.err.printf("retrying 'lumeo %s' after: %s", line, said);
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

  /// Runs `lumeo` with the given arguments.
  ///
  /// @param output receives the output
  /// @return the exit code
  public int lumeo(String line, StringBuilder output) {
    var arguments = LumeoCommand.expandArguments(line.split(" +", -1));
    var out = new StringWriter();
    var writer = new PrintWriter(out);
    var console =
        new CliConsole(
            new BufferedReader(Reader.nullReader()), writer, writer, () -> false, "lumeo");
    var around = processEnvironment();
    var entries = CliCommandRegistry.entries(around, console, StopSignal.NEVER);
    int exitCode = LumeoCommand.commandLine(console, entries, arguments).execute(arguments);
    writer.flush();
    output.append(out);
    return exitCode;
  }

  public ProcessEnvironment processEnvironment() {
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
