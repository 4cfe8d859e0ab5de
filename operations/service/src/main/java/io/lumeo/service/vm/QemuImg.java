package io.lumeo.service.vm;

import io.lumeo.block.StorageException;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.commands.LocalCommandRunner;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Runs `qemu-img` for an import or an export.
final class QemuImg {
  private static final Duration TIMEOUT = Duration.ofDays(7);

  private QemuImg() {}

  /// Runs a subcommand, and returns its output.
  static String run(List<String> arguments) throws StorageException {
    var command = new ArrayList<>(List.of("qemu-img"));
    command.addAll(arguments);
    try {
      var result = LocalCommandRunner.direct().run(HostCommand.of(command).withTimeout(TIMEOUT));
      if (!result.succeeded()) {
        throw new StorageException.CommandFailed(
            "qemu-img %s failed, so nothing was created: %s"
                .formatted(arguments.getFirst(), result.errorLine()));
      }
      return result.stdout();
    } catch (HostCommandException e) {
      throw new StorageException.CommandFailed(
          "cannot run qemu-img: %s; check that it is installed (Debian: qemu-utils)"
              .formatted(e.getMessage()),
          e);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw interrupted();
    }
  }

  static StorageException interrupted() {
    return new StorageException.Cancelled("the transfer was interrupted, so nothing was created");
  }
}
