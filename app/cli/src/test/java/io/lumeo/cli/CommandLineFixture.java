package io.lumeo.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cli.operations.CliCommandRegistry;
import io.lumeo.commands.CommandRunner;
import io.lumeo.common.json.Json;
import io.lumeo.service.StopSignal;
import io.lumeo.service.environment.HostConnector;
import io.lumeo.service.environment.ProcessEnvironment;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Runs commands as the shell would, in this process.
public final class CommandLineFixture {
  private final Path directory;

  CommandLineFixture(Path directory) {
    this.directory = directory;
  }

  /// The exit code and output of a command.
  record Outcome(int exitCode, String out, String err) {}

  /// Runs a command on the pool of the directory.
  Outcome run(String... arguments) {
    return run(null, withDirectory(arguments));
  }

  /// Runs a command interactively and enters `answer` at the prompt.
  Outcome answering(String answer, String... arguments) {
    return run(answer, withDirectory(arguments));
  }

  private String[] withDirectory(String... arguments) {
    var all = new ArrayList<>(List.of(arguments));
    all.addAll(List.of("--dir", directory.toString()));
    return all.toArray(String[]::new);
  }

  /// Returns the payload of a JSON document without its version: the fields, or the items of a
  /// list.
  public static Object content(String json) throws IOException {
    var document = (Map<?, ?>) Json.read(json.getBytes(StandardCharsets.UTF_8));
    assertThat(document.get("apiVersion")).isEqualTo("lumeo/v1");
    var fields = new LinkedHashMap<Object, @Nullable Object>(document);
    fields.remove("apiVersion");
    var items = fields.get("items");
    return items == null ? fields : items;
  }

  static Outcome run(@Nullable String answer, String[] typed) {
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
    var entries = CliCommandRegistry.entries(withoutLvm(), console, StopSignal.NEVER);
    var exitCode = LumeoCommand.commandLine(console, entries, arguments).execute(arguments);
    return new Outcome(exitCode, out.toString(), err.toString());
  }

  /// A machine with no LVM, no configuration and no variables.
  private static ProcessEnvironment withoutLvm() {
    var real = ProcessEnvironment.real();
    return new ProcessEnvironment(
        _ -> Optional.empty(),
        Path.of("/nonexistent/lumeo.yaml"),
        Path.of("/dev/null/state"),
        new HostConnector() {
          @Override
          public boolean hasLocalLvm() {
            return false;
          }

          @Override
          public CommandRunner local(boolean sudo) {
            return real.connections().local(sudo);
          }

          @Override
          public CommandRunner ssh(String destination, boolean sudo) {
            throw new AssertionError("no host is asked here: " + destination);
          }
        },
        real.time(),
        real.random());
  }
}
