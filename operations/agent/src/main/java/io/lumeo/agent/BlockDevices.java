package io.lumeo.agent;

import io.lumeo.commands.Command;
import io.lumeo.commands.Commands;
import io.lumeo.storage.StorageFailure;
import java.util.Map;

/// Maps a host's kernel block devices to volumes. The driver supplies it.
///
/// @param command what `reader` runs, so that it can be sent ahead together with others
public record BlockDevices(Command command, Reader reader) {

  /// Reads the mapping from a host.
  @FunctionalInterface
  public interface Reader {
    /// Maps the number of each device, such as `253:7`, to the uuid of its volume or pool.
    ///
    /// @throws StorageFailure if the devices cannot be listed
    Map<String, String> read(Commands commands) throws StorageFailure;
  }
}
