package io.lumeo.agent;

import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import java.util.Map;

/// Maps a host's kernel block devices to volumes. The driver supplies it.
///
/// @param command what `reader` runs, so that it can be sent ahead together with others
public record BlockDeviceMapping(HostCommand command, Reader reader) {

  /// Reads the mapping from a host.
  @FunctionalInterface
  public interface Reader {
    /// Maps the number of each device, such as `253:7`, to the uuid of its volume or pool.
    Map<String, String> read(CommandRunner commands) throws StorageException;
  }
}
