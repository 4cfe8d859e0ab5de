package io.lumeo.cli;

import io.lumeo.common.json.JsonRecordMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/// `lumeo completion`: prints a shell completion script.
@Command(
    name = "completion",
    footer = {
      "",
      "Load the script with 'source <(lumeo completion)', or in fish with 'lumeo"
          + " completion fish | source'."
    })
final class CompletionCommand implements Runnable {
  private final CliConsole console;

  @Spec private CommandSpec spec = CommandSpec.create();

  @Parameters(
      arity = "0..1",
      paramLabel = "SHELL",
      description = "Shell: ${COMPLETION-CANDIDATES} (default: bash).",
      defaultValue = "bash")
  private Shell shell = Shell.BASH;

  CompletionCommand(CliConsole console) {
    this.console = console;
  }

  enum Shell {
    BASH,
    ZSH,
    FISH;

    @Override
    public String toString() {
      return JsonRecordMapper.enumName(this);
    }
  }

  @Override
  public void run() {
    var lumeo = spec.root();
    console.print(
        switch (shell) {
          // The bash script starts with the set-up that zsh needs.
          case BASH, ZSH -> AutoComplete.bash(lumeo.name(), lumeo.commandLine()) + assignments();
          case FISH -> FishCompletionGenerator.of(lumeo);
        });
  }

  /// Wraps picocli's function, which expects `PROPERTY=VALUE` as one argument.
  private static String assignments() {
    try (var file =
        Objects.requireNonNull(CompletionCommand.class.getResourceAsStream("assignments.bash"))) {
      return new String(file.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
