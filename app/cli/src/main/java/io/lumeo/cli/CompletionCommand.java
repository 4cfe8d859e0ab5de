package io.lumeo.cli;

import io.lumeo.common.json.JsonRecordMapper;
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
  /// Picocli's function expects `PROPERTY=VALUE` as one word.
  private static final String ASSIGNMENTS =
      """

      # Bash splits PROPERTY=VALUE into three words, and replaces only the value.
      function _complete_NAME_assignment() {
        local line=${COMP_LINE:0:$COMP_POINT}
        local word=${line##*[[:space:]]}
        if [[ $word == [a-z]*=* && ${COMP_WORDS[COMP_CWORD]} != "$word" ]]; then
          local -a COMP_WORDS
          read -ra COMP_WORDS <<< "$line"
          local COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
          _complete_NAME
          COMPREPLY=("${COMPREPLY[@]#*=}")
          [[ -n ${COMPREPLY[*]} ]] || COMPREPLY=()
        else
          _complete_NAME
          [[ ${#COMPREPLY[@]} != 1 || ${COMPREPLY[0]} != *= ]] || compopt -o nospace 2> /dev/null
        fi
        return 0
      }
      [ -z "$BASH_VERSION" ] || complete -F _complete_NAME_assignment -o default NAME
      """;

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
          case BASH, ZSH ->
              AutoComplete.bash(lumeo.name(), lumeo.commandLine())
                  + ASSIGNMENTS.replace("NAME", lumeo.name());
          case FISH -> FishCompletionGenerator.of(lumeo);
        });
  }
}
