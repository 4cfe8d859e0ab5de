package io.lumeo.compatibility.pool;

import io.lumeo.block.BlockDevice;
import io.lumeo.compatibility.ServedVolumes;
import io.lumeo.nbd.server.NbdServer;
import io.lumeo.server.PoolNbdExports;
import io.lumeo.testing.rig.ThinTools;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.PoolProgressMonitor;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;
import java.util.Set;

/// A new pool whose volumes are served over NBD as `lumeo up` serves them, on a Unix socket in the
/// same directory.
final class ServedPool implements ServedVolumes {
  private static final int BLOCK_BYTES = 64 << 10;

  private final PoolFiles files;
  private final Path socket;
  private final ThinVolumeManager volumes;
  private final NbdServer server;

  private ServedPool(PoolFiles files, Path socket, ThinVolumeManager.FormatOptions format)
      throws IOException {
    this.files = files;
    this.socket = socket;
    this.volumes = ThinVolumeManager.create(files, format);
    this.server =
        NbdServer.builder(new PoolNbdExports(volumes))
            .listen(UnixDomainSocketAddress.of(socket))
            .start();
  }

  /// Creates and serves a pool with 2 GiB of data in 64 KiB blocks.
  static ServedPool in(Path directory) throws IOException {
    return in(directory, 2L << 30, PoolOptions.DEFAULT);
  }

  /// Creates and serves a pool with the given data size and options.
  static ServedPool in(Path directory, long dataBytes, PoolOptions options) throws IOException {
    return new ServedPool(
        PoolFiles.in(directory),
        directory.resolve("nbd.sock"),
        new ThinVolumeManager.FormatOptions(BLOCK_BYTES, dataBytes, 16 << 20, options));
  }

  @Override
  public BlockDevice open(String volume) throws IOException {
    return volumes.open(volume);
  }

  @Override
  public int blockBytes() {
    return BLOCK_BYTES;
  }

  @Override
  public long exclusiveBytes(String volume) throws IOException {
    volumes.flush();
    return volumes.usage(volume, PoolProgressMonitor.NONE).exclusiveBytes();
  }

  @Override
  public long mappedBytes(String volume) throws IOException {
    var details = volumes.details().get(volume);
    return details.mappedBlocks() * volumes.status().dataBlockBytes();
  }

  ThinVolumeManager volumes() {
    return volumes;
  }

  @Override
  public void createVolume(String name, long sizeBytes) throws IOException {
    volumes.createVolume(name, sizeBytes, Set.of(), null, null);
  }

  @Override
  public void createSnapshot(String name, String origin) throws IOException {
    volumes.createSnapshot(name, origin, Set.of());
  }

  @Override
  public void createClone(String name, String snapshot) throws IOException {
    volumes.createClone(name, snapshot, Set.of());
  }

  @Override
  public Path socket() {
    return socket;
  }

  /// Stops serving and asserts that the pool is clean.
  @Override
  public void close() throws IOException {
    server.close();
    volumes.close();
    ThinTools.expectClean(files.metadata());
  }
}
