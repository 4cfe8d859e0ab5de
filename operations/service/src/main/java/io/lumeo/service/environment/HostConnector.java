package io.lumeo.service.environment;

import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.LocalCommandRunner;
import io.lumeo.commands.SshCommandRunner;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.helper.RootHelperClient;
import io.lumeo.storage.StorageSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Opens connections to hosts.
public interface HostConnector {
  /// The default socket of the root helper.
  Path HELPER_SOCKET = Path.of("/run/lumeo-helper/socket");

  /// Connects to this host. A non-root process uses the root helper if it has access.
  CommandRunner local(boolean sudo);

  /// Connects to an SSH destination.
  ///
  /// @throws StorageSystemException.NotFound if the destination is invalid
  CommandRunner ssh(String destination, boolean sudo) throws StorageSystemException;

  /// Whether LVM is installed on this host.
  default boolean hasLocalLvm() {
    return true;
  }

  /// The systems of other kinds that this host is set up for, which need no configuration.
  default List<HostSettings> discoveredSystems() {
    return List.of();
  }

  /// The production implementation.
  ///
  /// @param runtimeDirectory the directory for SSH control sockets
  static HostConnector real(Path runtimeDirectory) {
    return new HostConnector() {
      @Override
      public boolean hasLocalLvm() {
        return LocalCommandRunner.isInstalled("lvm");
      }

      @Override
      public List<HostSettings> discoveredSystems() {
        return HostSettings.detectLocal();
      }

      @Override
      public CommandRunner local(boolean sudo) {
        if (sudo) {
          return LocalCommandRunner.withSudo();
        }
        var direct = LocalCommandRunner.direct();
        return Files.isWritable(HELPER_SOCKET) && !"root".equals(System.getProperty("user.name"))
            ? new RootHelperClient(HELPER_SOCKET, direct)
            : direct;
      }

      @Override
      public CommandRunner ssh(String destination, boolean sudo) throws StorageSystemException {
        try {
          var commands = SshCommandRunner.forDestination(destination, runtimeDirectory);
          return sudo ? commands.withSudo() : commands;
        } catch (IllegalArgumentException e) {
          throw new StorageSystemException.NotFound(String.valueOf(e.getMessage()));
        }
      }
    };
  }
}
