package io.lumeo.cli;

import io.lumeo.service.environment.EnvironmentVariables;
import io.lumeo.service.environment.LocalUser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/// The way in which the user of this process starts Lumeo from a shell.
///
/// @param name `lumeo` if the shell finds this installation by that name, otherwise its path
/// @param nameUnderSudo the same for the search path of `sudo`
/// @param variables the environment, which `sudo` does not pass on
public record ProgramInvocation(
    String name, String nameUnderSudo, SudoUse sudo, EnvironmentVariables variables) {

  private static final String PROGRAM = "lumeo";

  /// The directories that every distribution has in the `secure_path` of `sudo`.
  private static final String SUDO_PATH = "/usr/sbin:/usr/bin:/sbin:/bin";

  /// `UID_MIN` of login.defs(5).
  private static final int FIRST_LOGIN_UID = 1000;

  /// The commands that the user has to run through `sudo`.
  public enum SudoUse {
    /// The user is root.
    NEVER,
    /// The commands that need root.
    IF_NEEDED,
    /// All commands: this process runs through `sudo`, or as a service's user, whose files a person
    /// cannot read.
    ALWAYS
  }

  /// The invocation of this process. Without the launcher, as in a test, it is a plain `lumeo`.
  public static ProgramInvocation current() {
    var launcher = System.getProperty("lumeo.command", PROGRAM);
    var variables = EnvironmentVariables.real();
    return launcher.contains("/")
        ? of(Path.of(launcher), LocalUser.processUid(), variables)
        : new ProgramInvocation(launcher, launcher, SudoUse.NEVER, variables);
  }

  /// The launcher for a command line that runs in any directory, and if possible without `PATH`.
  public static Path launcher() {
    var launcher = Path.of(System.getProperty("lumeo.command", PROGRAM));
    return launcher.getParent() == null ? launcher : launcher.toAbsolutePath().normalize();
  }

  static ProgramInvocation of(Path launcher, int uid, EnvironmentVariables variables) {
    SudoUse sudo;
    if (uid == 0) {
      sudo = LocalUser.of(uid, variables).uid() == 0 ? SudoUse.NEVER : SudoUse.ALWAYS;
    } else {
      sudo = uid < FIRST_LOGIN_UID ? SudoUse.ALWAYS : SudoUse.IF_NEEDED;
    }
    return new ProgramInvocation(
        nameIn(variables.get("PATH").orElse(""), launcher),
        nameIn(SUDO_PATH, launcher),
        sudo,
        variables);
  }

  /// A command line of another program, with the access to files that this process has.
  public String withOwnAccess(String command) {
    return sudo == SudoUse.ALWAYS ? "sudo " + command : command;
  }

  /// Whether the shell finds a program.
  public boolean isInstalled(String program) {
    return find(variables.get("PATH").orElse(""), program).findAny().isPresent();
  }

  /// The first words of a command line, unquoted.
  public List<String> program(boolean needsRoot) {
    return usesSudo(needsRoot) ? List.of("sudo", nameUnderSudo) : List.of(name);
  }

  /// Adds options for the variables that `sudo` would remove from the environment.
  List<String> withLostVariables(List<String> options, boolean needsRoot) {
    if (!options.isEmpty() || !usesSudo(needsRoot)) {
      return options;
    }
    var lost = new ArrayList<String>();
    variables.get("LUMEO_DIR").ifPresent(value -> lost.addAll(List.of("--dir", value)));
    variables.get("LUMEO_CONFIG").ifPresent(value -> lost.addAll(List.of("--config", value)));
    return lost;
  }

  private boolean usesSudo(boolean needsRoot) {
    return sudo == SudoUse.ALWAYS || (sudo == SudoUse.IF_NEEDED && needsRoot);
  }

  /// A wrapper script of the same name may precede the launcher.
  private static String nameIn(String searchPath, Path launcher) {
    return find(searchPath, PROGRAM).anyMatch(found -> isSameFile(found, launcher))
        ? PROGRAM
        : launcher.toAbsolutePath().normalize().toString();
  }

  private static Stream<Path> find(String searchPath, String program) {
    return Arrays.stream(searchPath.split(":", -1))
        .map(directory -> Path.of(directory, program))
        .filter(file -> Files.isRegularFile(file) && Files.isExecutable(file));
  }

  private static boolean isSameFile(Path one, Path other) {
    try {
      return Files.isSameFile(one, other);
    } catch (IOException _) {
      return false; // the launcher's own path is then the best guess
    }
  }
}
