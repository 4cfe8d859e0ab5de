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

  /// The unit in which space is taken and given back.
  int blockBytes();

  long mappedBytes(String volume) throws IOException;

  /// What no other volume shares, in one replica.
  long exclusiveBytes(String volume) throws IOException;

  Path socket();

  /// Opens the volume in the shortest way.
  default BlockDevice open(String volume) throws IOException {
    return connect(volume);
  }

  /// Connects to the volume as a client of our own.
  default NbdClient connect(String volume) throws IOException {
    return NbdClient.connect(UnixDomainSocketAddress.of(socket()), volume);
  }

  /// What NBD clients call the volume.
  default String uri(String volume) {
    return "nbd+unix:///" + volume + "?socket=" + socket();
  }

  @Override
  void close() throws IOException;
}
