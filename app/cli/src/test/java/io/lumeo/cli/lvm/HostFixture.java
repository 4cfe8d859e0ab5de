package io.lumeo.cli.lvm;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cli.CliConsole;
import io.lumeo.cli.CommandLineFixture;
import io.lumeo.cli.LumeoCommand;
import io.lumeo.cli.operations.CliCommandRegistry;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommandException;
import io.lumeo.common.process.TimeSource;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.lvm.SimulatedHost;
import io.lumeo.service.StopSignal;
import io.lumeo.service.environment.HostConnector;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.testing.ScriptedCommandRunner;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Runs CLI commands against a simulated host.
public final class HostFixture {
  public static final Instant NOW = Instant.parse("2026-03-01T12:00:00Z");

  private final Path directory;
  private final CommandRunner host;
  private final Random random = new Random(42);

  /// The requested connections: `local`, `sudo`, or an SSH destination.
  public final List<String> connections = new ArrayList<>();

  public final Map<String, String> environment = new TreeMap<>();

  /// Additional hosts, by SSH destination.
  private final Map<String, CommandRunner> others = new TreeMap<>();

  /// Whether a stop was requested.
  public boolean stopped;

  public Instant now = NOW;

  /// The non-LVM systems discovered on the host.
  public final List<HostSettings> found = new ArrayList<>();

  public boolean hasLvm = true;

  public HostFixture(Path directory, CommandRunner host) {
    this.directory = directory;
    this.host = host;
  }

  /// The exit code and output of a command.
  public record Outcome(int exitCode, String out, String err) {}

  public ProcessEnvironment processEnvironment() {
    return new ProcessEnvironment(
        name -> Optional.ofNullable(environment.get(name)),
        directory.resolve("lumeo.yaml"),
        directory.resolve("state"),
        new HostConnector() {
          @Override
          public boolean hasLocalLvm() {
            return hasLvm;
          }

          @Override
          public List<HostSettings> discoveredSystems() {
            return found;
          }

          @Override
          public CommandRunner local(boolean sudo) {
            connections.add(sudo ? "sudo" : "local");
            return host;
          }

          @Override
          public CommandRunner ssh(String destination, boolean sudo) {
            connections.add((sudo ? "sudo " : "") + destination);
            return others.getOrDefault(destination, host);
          }
        },
        time(),
        random);
  }

  /// Returns a test-controlled clock. Waiting advances it.
  private TimeSource time() {
    return new TimeSource() {
      @Override
      public Instant instant() {
        return now;
      }

      @Override
      public long nanos() {
        return now.toEpochMilli() * 1_000_000;
      }

      @Override
      public Wakeup newWakeup() {
        return new Wakeup() {
          @Override
          public void wake() {}

          @Override
          public void await(Duration atMost) {
            now = now.plus(atMost);
          }
        };
      }
    };
  }

  private StopSignal stop() {
    return new StopSignal() {
      @Override
      public void arm() {}

      @Override
      public boolean isRequested() {
        return stopped;
      }

      @Override
      public void await() {}
    };
  }

  /// Adds a host that is reachable over SSH.
  public void addHost(String destination, CommandRunner other) {
    others.put(destination, other);
  }

  /// Prepends an unresponsive host, `silent`, to the configured hosts.
  public void addSilentHost() throws IOException {
    others.put(
        "nowhere",
        ScriptedCommandRunner.answering(_ -> {
          throw new HostCommandException.TimedOut("it does not answer");
        }));
    var file = directory.resolve("lumeo.yaml");
    Files.writeString(
        file,
        Files.readString(file)
            .replace("hosts:\n", "hosts:\n  - {name: silent, kind: lvm, ssh: nowhere}\n"));
  }

  /// Runs a command non-interactively.
  public Outcome run(String... arguments) {
    return answering(null, arguments);
  }

  /// Runs a command interactively and enters `answer` at the prompt.
  public Outcome answering(@Nullable String answer, String... typed) {
    var arguments = LumeoCommand.expandArguments(typed);
    var out = new StringWriter();
    var err = new StringWriter();
    var console =
        new CliConsole(
            new BufferedReader(new StringReader(answer == null ? "" : answer + "\n")),
            new PrintWriter(out),
            new PrintWriter(err),
            () -> answer != null,
            "lumeo");
    var processEnvironment = processEnvironment();
    var entries = CliCommandRegistry.entries(processEnvironment, console, stop());
    int exitCode = LumeoCommand.commandLine(console, entries, arguments).execute(arguments);
    console.out().flush();
    return new Outcome(exitCode, out.toString(), err.toString());
  }

  /// Runs a command line that must succeed without error output.
  public String ok(String line) {
    var outcome = run(line.split(" ", -1));
    assertThat(outcome.err()).as(line).isEmpty();
    assertThat(outcome.exitCode()).as(line).isIn(0, isDry(line) ? 10 : 0);
    return outcome.out();
  }

  private static boolean isDry(String line) {
    return List.of(line.split(" ", -1)).contains("--dry-run");
  }

  /// Runs a command line that must fail with `exitCode` and a one-line error containing `message`.
  public void fails(int exitCode, String message, String line) {
    var outcome = run(line.split(" ", -1));
    assertThat(outcome.err()).as(line).startsWith("lumeo: ").contains(message);
    assertThat(outcome.err().lines()).as(line).hasSize(1);
    assertThat(outcome.exitCode()).as(line).isEqualTo(exitCode);
  }

  /// Runs a command line and parses its JSON output.
  public @Nullable Object json(String line) throws IOException {
    return CommandLineFixture.content(ok(line + " --output json"));
  }

  /// Runs a command line and returns the fields of its output.
  @SuppressWarnings("unchecked")
  public Map<String, Object> fields(String line) throws IOException {
    return (Map<String, Object>) Objects.requireNonNull(json(line));
  }

  /// Returns the LVM commands of the printed plan, excluding the backup.
  public List<String> planned(String line) throws IOException {
    var plan = fields(line + " --dry-run");
    var commands = new ArrayList<String>();
    for (var step : (List<?>) Objects.requireNonNull(plan.get("steps"))) {
      var arguments =
          ((List<?>) Objects.requireNonNull(((Map<?, ?>) step).get("arguments")))
              .stream().map(String::valueOf).toList();
      if (arguments.getFirst().equals("lvm") && !arguments.get(1).equals("vgcfgbackup")) {
        commands.add(
            arguments.get(1) + " " + String.join(" ", arguments.subList(4, arguments.size())));
      } else if (!arguments.getFirst().equals("mkdir") && !arguments.getFirst().equals("lvm")) {
        commands.add(String.join(" ", arguments));
      }
    }
    var id = String.valueOf(plan.get("id"));
    var brief = id.substring(id.length() - 8).toLowerCase(Locale.ROOT);
    return commands.stream()
        .map(command -> command.replace(id, "ID").replace(brief, "BRIEF"))
        .toList();
  }

  /// Creates a host with one object of each kind.
  public static SimulatedHost example() {
    var host = new SimulatedHost().withBlankDevice("/dev/sdc");
    host.thick("data", 50).with("ext4", "/srv");
    host.thick("logs", 50).with("xfs", "/var/log");
    host.thick("old", 10).tagged("lumeo.managed");
    host.pool("pool", 200);
    host.thin("home", "pool", 100).with("ext4", "");
    host.thin("mail", "pool", 100).with("xfs", "/mail");
    host.thin("home-snap", "pool", 100).tagged("lumeo.managed", "lumeo.policy=p").of("home");
    return host;
  }
}
