package io.lumeo.service.local;

import io.lumeo.commands.Commands;
import io.lumeo.commands.LocalCommands;
import io.lumeo.commands.SshCommands;
import io.lumeo.commands.helper.HelperCommands;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.storage.StorageFailure;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Opens connections to hosts.
public interface Connections {
  /// Where the root helper listens by default.
  Path HELPER_SOCKET = Path.of("/run/lumeo-helper/socket");

  /// This host. A process that is not root, and may ask the helper, does.
  Commands local(boolean sudo);

  /// The host that `ssh` knows by this name.
  ///
  /// @throws StorageFailure.NotFound if it is no name of one
  Commands ssh(String destination, boolean sudo) throws StorageFailure;

  /// Whether LVM is installed on this host.
  default boolean hasLocalLvm() {
    return true;
  }

  /// The systems of other kinds that this host is set up for, which need no configuration.
  default List<HostSettings> foundSystems() {
    return List.of();
  }

  /// For real.
  ///
  /// @param runtimeDirectory where connections have their sockets
  static Connections real(Path runtimeDirectory) {
    return new Connections() {
      @Override
      public boolean hasLocalLvm() {
        return LocalCommands.isInstalled("lvm");
      }

      @Override
      public List<HostSettings> foundSystems() {
        return HostSettings.onThisHost();
      }

      @Override
      public Commands local(boolean sudo) {
        if (sudo) {
          return LocalCommands.throughSudo();
        }
        var direct = LocalCommands.direct();
        return Files.isWritable(HELPER_SOCKET) && !"root".equals(System.getProperty("user.name"))
            ? new HelperCommands(HELPER_SOCKET, direct)
            : direct;
      }

      @Override
      public Commands ssh(String destination, boolean sudo) throws StorageFailure {
        try {
          var commands = SshCommands.to(destination, runtimeDirectory);
          return sudo ? commands.throughSudo() : commands;
        } catch (IllegalArgumentException e) {
          throw new StorageFailure.NotFound(String.valueOf(e.getMessage()));
        }
      }
    };
  }
}
