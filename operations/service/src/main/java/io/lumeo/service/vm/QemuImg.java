package io.lumeo.service.vm;

import io.lumeo.block.StorageException;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.commands.LocalCommandRunner;
import io.lumeo.nbd.server.TemporaryNbdServer;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/// Runs `qemu-img` for an import or an export.
final class QemuImg {
  private static final Duration TIMEOUT = Duration.ofDays(7);

  private QemuImg() {}

  /// Runs a subcommand that reads or writes a device.
  ///
  /// @param arguments gets the NBD URI of the device
  static void run(RangeChannelDevice device, Function<String, List<String>> arguments)
      throws IOException {
    try (var server = TemporaryNbdServer.start(device)) {
      run(arguments.apply(server.address()));
    }
  }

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
