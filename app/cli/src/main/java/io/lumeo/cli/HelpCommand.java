package io.lumeo.cli;

import picocli.CommandLine.Command;

/// `lumeo help`: the help topics that are not commands. [LumeoCommand] rewrites `help COMMAND` to
/// `COMMAND --help`.
@Command(name = "help", synopsisSubcommandLabel = "COMMAND")
record HelpCommand(CliConsole console) {
  static final String EXIT_CODES = "exit-codes";

  @Command(name = EXIT_CODES, description = "List the exit codes.")
  void exitCodes() {
    for (var code : ExitCode.values()) {
      console.print("%3d  %s%n".formatted(code.code(), code.meaning()));
    }
  }
}
