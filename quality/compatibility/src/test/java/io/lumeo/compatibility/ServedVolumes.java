package io.lumeo.compatibility;

import io.lumeo.block.BlockDevice;
import io.lumeo.nbd.client.NbdClient;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;

/// Volumes behind an NBD server, for the suites that a pool and a cluster must both pass.
public interface ServedVolumes extends AutoCloseable {
  void createVolume(String name, long sizeBytes) throws IOException;

  void createSnapshot(String name, String origin) throws IOException;

  void createClone(String name, String snapshot) throws IOException;

  /// Returns the allocation unit.
  int blockBytes();

  long mappedBytes(String volume) throws IOException;

  /// Returns the size of the unshared data, counting one replica.
  long exclusiveBytes(String volume) throws IOException;

  Path socket();

  /// Opens the volume by the most direct path.
  default BlockDevice open(String volume) throws IOException {
    return connect(volume);
  }

  /// Connects to the volume with Lumeo's NBD client.
  default NbdClient connect(String volume) throws IOException {
    return NbdClient.connect(UnixDomainSocketAddress.of(socket()), volume);
  }

  /// Returns the volume's NBD URI.
  default String uri(String volume) {
    return "nbd+unix:///" + volume + "?socket=" + socket();
  }

  @Override
  void close() throws IOException;
}
