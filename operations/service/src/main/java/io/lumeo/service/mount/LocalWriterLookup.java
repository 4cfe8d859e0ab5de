package io.lumeo.service.mount;

import io.lumeo.filesystem.MountEntry;
import io.lumeo.filesystem.MountTable;
import io.lumeo.nbd.NbdLocalWriterLookup;
import java.io.IOException;
import java.net.SocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Tells the NBD servers of this host which of their volumes are attached writable. Needs no
/// privileges.
public final class LocalWriterLookup implements NbdLocalWriterLookup {
  /// For [java.util.ServiceLoader].
  public LocalWriterLookup() {}

  /// A proxy that an earlier version has started has no ID, and must not be refused its own volume.
  @Override
  public Optional<String> describeWriter(String uuid, List<SocketAddress> server)
      throws IOException {
    if (!Files.exists(DeviceAttacher.SYSTEM.directory(uuid))) {
      return Optional.empty();
    }
    for (var entry : DeviceAttacher.SYSTEM.list(it -> it.id().equals(uuid)).entrySet()) {
      var source = entry.getKey().source();
      if (source.claim() != null && source.isServedBy(server)) {
        return Optional.of(
            "'%s' is %s".formatted(entry.getKey().displayName(), use(entry.getValue())));
      }
    }
    return Optional.empty();
  }

  /// Does not touch the file system, whose I/O may be waiting for the caller.
  private static String use(Path device) throws IOException {
    var mounts = Files.exists(device) ? MountTable.read().of(device) : List.<MountEntry>of();
    return mounts.isEmpty() ? "attached as " + device : "mounted at " + mounts.getFirst().target();
  }
}
