package io.lumeo.lvm.health;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.lumeo.block.StorageException;
import io.lumeo.commands.HostCommand;
import io.lumeo.filesystem.FileSystemSuperblock;
import io.lumeo.lvm.HostCommandRunner;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Reads the superblocks of a host's devices.
final class SuperblockReader {
  private static final int BYTES = FileSystemSuperblock.BYTES;
  private static final Duration DEADLINE = Duration.ofMinutes(1);

  private SuperblockReader() {}

  /// Reads several devices with one process. If one fails, all are rejected, as device content
  /// could imitate the next header.
  static Map<String, FileSystemSuperblock> read(HostCommandRunner host, List<String> devices)
      throws StorageException {
    try {
      var result = host.run(command(devices));
      return result.succeeded() ? parse(result.stdout(), devices) : Map.of();
    } catch (StorageException.CommandFailed noHead) {
      return Map.of();
    }
  }

  static HostCommand command(List<String> devices) {
    var arguments = new ArrayList<>(List.of("head", "-v", "-c", String.valueOf(BYTES), "--"));
    arguments.addAll(devices);
    return HostCommand.of(arguments).withTimeout(DEADLINE).withBinaryOutput();
  }

  /// Parses `head -v`: a header line precedes each, with a line feed between them.
  static Map<String, FileSystemSuperblock> parse(String output, List<String> devices) {
    var found = new HashMap<String, FileSystemSuperblock>();
    int at = 0;
    for (var device : devices) {
      var title = "%s==> %s <==\n".formatted(at == 0 ? "" : "\n", device);
      int begin = at + title.length();
      if (!output.startsWith(title, at) || output.length() < begin + BYTES) {
        return Map.of();
      }
      at = begin + BYTES;
      found.put(device, new FileSystemSuperblock(ISO_8859_1.encode(output.substring(begin, at))));
    }
    return found;
  }
}
