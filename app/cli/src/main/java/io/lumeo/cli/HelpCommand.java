package io.lumeo.cli;

import picocli.CommandLine;
import picocli.CommandLine.Command;

/// `lumeo help`: the help topics that are not commands. [LumeoCommand] rewrites `help COMMAND` to
/// `COMMAND --help`.
@Command(name = HelpCommand.NAME, synopsisSubcommandLabel = "COMMAND")
record HelpCommand(CliConsole console, CommandLine root) {
  static final String NAME = "help";
  static final String ALL = "all";
  static final String EXIT_CODES = "exit-codes";

  @Command(name = ALL, description = "List all commands.")
  void all() {
    console.print(HelpLayout.formatAllCommands(root));
    console.print(
        """

        Sizes: 10G or 10GiB, 512MiB, 1.5T, 64K, plain bytes, 4096s for sectors; units are powers of 1024.
        Shortcuts: ls, df, status, create, rm, mount, umount.
        """);
  }

  @Command(name = EXIT_CODES, description = "List the exit codes.")
  void exitCodes() {
    for (var code : ExitCode.values()) {
      console.print("%3d  %s%n".formatted(code.code(), code.meaning()));
    }
  }
}
