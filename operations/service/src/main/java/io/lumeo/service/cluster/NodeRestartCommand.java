package io.lumeo.service.cluster;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.driver.RollingUpgrade;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.commands.LocalCommandRunner;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.common.text.ProcessText;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/// The program that restarts a node for `lumeo cluster upgrade`.
///
/// @param arguments in which `{node}`, `{role}` and `{address}` stand for those of the node
public record NodeRestartCommand(List<String> arguments, Duration deadline)
    implements RollingUpgrade.NodeRestarter {
  /// For the units of the Debian package.
  public static final String DEFAULT = "ssh {address} sudo systemctl restart lumeofs-{role}";

  /// A node chooses its own address, and ssh passes its arguments to a shell.
  private static final Pattern SHELL_SAFE = Pattern.compile("[A-Za-z0-9:][A-Za-z0-9._:-]*");

  private static final Pattern VARIABLE = Pattern.compile("[A-Za-z_][A-Za-z0-9_]*");

  /// The command line for one node.
  ///
  /// @throws StorageException.Refused if its name or address could be interpreted as an option or a
  ///   command
  List<String> argumentsFor(RollingUpgrade.UpgradeStep step) throws StorageException {
    var node = requireShellSafe(step.node());
    var address = requireShellSafe(step.address().replaceFirst("^\\[?(.*?)]?:\\d+$", "$1"));
    return arguments.stream()
        .map(argument ->
            argument
                .replace("{node}", node)
                .replace("{role}", JsonRecordMapper.enumName(step.role()))
                .replace("{address}", address))
        .toList();
  }

  @Override
  public void restart(RollingUpgrade.UpgradeStep step) throws StorageException {
    var restart = HostCommand.of(argumentsFor(step));
    // In a session of its own, so that Ctrl-C cannot end it between a node's stop and its start.
    var line = new ArrayList<>(List.of("setsid", "--wait"));
    line.addAll(restart.arguments());
    var command = HostCommand.of(line).withTimeout(deadline);
    for (var name : System.getenv().keySet()) {
      if (VARIABLE.matcher(name).matches()) {
        command = command.with(name, ProcessText.variable(name).orElseThrow());
      }
    }
    try {
      var result = LocalCommandRunner.direct().run(command);
      if (!result.succeeded()) {
        throw new StorageException.CommandFailed(
            "%s failed: %s".formatted(restart, result.errorLine()));
      }
    } catch (HostCommandException e) {
      throw new StorageException.CommandFailed(String.valueOf(e.getMessage()), e);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new StorageException.Cancelled("the restart was interrupted");
    }
  }

  private static String requireShellSafe(String argument) throws StorageException {
    if (!SHELL_SAFE.matcher(argument).matches()) {
      throw new StorageException.Refused(
          "'%s' is not safe to use in a command; change the node's name or address"
              .formatted(HumanFormat.sanitize(argument)));
    }
    return argument;
  }
}
