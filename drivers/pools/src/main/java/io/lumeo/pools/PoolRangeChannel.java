package io.lumeo.pools;

import io.lumeo.block.StorageException;
import io.lumeo.storage.content.ForwardingRangeChannel;
import io.lumeo.storage.content.VolumeRangeChannel;
import java.io.IOException;

/// A channel that keeps its pool open. Once a server has taken the pool, its completed writes are
/// durable, and its I/O fails with [StorageException.Busy].
final class PoolRangeChannel extends ForwardingRangeChannel {
  private final VolumeRangeChannel channel;
  private final SharedPoolConnection.PoolReference pool;

  PoolRangeChannel(VolumeRangeChannel channel, SharedPoolConnection.PoolReference pool) {
    super(channel.sizeBytes());
    this.channel = channel;
    this.pool = pool;
  }

  @Override
  public boolean allowsConcurrentReads() {
    return channel.allowsConcurrentReads();
  }

  @Override
  public void close() throws StorageException {
    try (pool) {
      pool.change(_ -> {
        channel.close();
        return true;
      });
    } catch (StorageException.Busy busy) {
      if (!pool.isHandedOver()) {
        throw busy;
      }
    } catch (IOException e) {
      throw StorageException.from("close the pool", e);
    }
  }

  @Override
  protected <T> T forward(ChannelCall<T> call) throws StorageException {
    try {
      return pool.call(_ -> call.apply(channel));
    } catch (IOException e) {
      throw StorageException.from("reach the pool", e);
    }
  }
}
