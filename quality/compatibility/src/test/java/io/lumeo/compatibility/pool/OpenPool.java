package io.lumeo.compatibility.pool;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.DataFileDevice;
import io.lumeo.block.FileDevice;
import io.lumeo.thin.PoolClock;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.ThinDevice;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.ThinPool;
import java.io.IOException;
import java.nio.file.Path;

/// A pool opened by our engine on two devices, which close with it.
public final class OpenPool implements AutoCloseable {
  private final BlockDevice metadata;
  private final BlockDevice data;
  private final ThinPool pool;

  private OpenPool(BlockDevice metadata, BlockDevice data) throws IOException {
    this.metadata = metadata;
    this.data = data;
    this.pool = ThinPool.open(metadata, data, PoolOptions.DEFAULT, PoolClock.system());
  }

  /// Creates an empty pool on two new sparse files.
  public static void format(
      Path metadata, long metadataBytes, Path data, long dataBytes, long blockBytes)
      throws IOException {
    try (var metadataFile = FileDevice.create(metadata, metadataBytes);
        var dataFile = FileDevice.create(data, dataBytes)) {
      ThinPool.format(metadataFile, dataFile, blockBytes);
    }
  }

  public static OpenPool on(Path metadata, Path data) throws IOException {
    return new OpenPool(
        FileDevice.open(metadata, FileDevice.AccessMode.READ_WRITE),
        DataFileDevice.of(
            FileDevice.open(data, FileDevice.AccessMode.READ_WRITE), System::nanoTime));
  }

  public static OpenPool on(BlockDevice metadata, BlockDevice data) throws IOException {
    return new OpenPool(metadata, data);
  }

  public ThinPool pool() {
    return pool;
  }

  public ThinDevice device(int id, long sizeBytes) throws IOException {
    return pool.openDevice(new ThinDeviceId(id), sizeBytes, false, null);
  }

  @Override
  public void close() throws IOException {
    pool.close();
    metadata.close();
    data.close();
  }
}
