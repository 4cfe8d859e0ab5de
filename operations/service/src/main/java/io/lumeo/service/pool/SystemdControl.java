package io.lumeo.service.pool;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// Runs the programs that manage this host's services.
record SystemdControl(CommandRunner commands) {
  static final Path RUNTIME_UNITS = Path.of("/run/systemd/system");

  /// Longer than a server takes to stop and start.
  private static final Duration TIMEOUT = Duration.ofMinutes(11);

  /// Checks that systemd is running and that the caller is root.
  static void requireAvailable() throws StorageException {
    if (!Files.isDirectory(RUNTIME_UNITS)) {
      throw new StorageException.Unsupported(
          "cannot manage services because systemd is not running; start the server from your init system");
    }
    if (!TrustedDirectory.callerIsRoot()) {
      throw new StorageException.Denied("only root can manage system services; use sudo");
    }
  }

  void runChecked(String... command) throws IOException, InterruptedException {
    var result = run(command);
    if (!result.succeeded()) {
      throw new StorageException.Unavailable(
          "'%s' failed: %s".formatted(String.join(" ", command), result.errorLine()));
    }
  }

  CommandResult run(String... command) throws IOException, InterruptedException {
    try {
      return commands.run(HostCommand.of(List.of(command)).withTimeout(TIMEOUT));
    } catch (HostCommandException e) {
      throw new StorageException.Unavailable(String.valueOf(e.getMessage()), e);
    }
  }
}
