package io.lumeo.pools;

import io.lumeo.storage.IoExceptionMapper;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.content.ForwardingRangeChannel;
import io.lumeo.storage.content.VolumeRangeChannel;
import java.io.IOException;

/// A channel that keeps its pool open. Once a server has taken the pool, its completed writes are
/// durable, and its I/O fails with [StorageSystemException.Busy].
final class PoolRangeChannel extends ForwardingRangeChannel {
  private final VolumeRangeChannel channel;
  private final SharedPoolConnection.PoolReference pool;

  PoolRangeChannel(VolumeRangeChannel channel, SharedPoolConnection.PoolReference pool) {
    super(channel.sizeBytes());
    this.channel = channel;
    this.pool = pool;
  }

  @Override
  public void close() throws StorageSystemException {
    try (pool) {
      pool.change(_ -> {
        channel.close();
        return true;
      });
    } catch (StorageSystemException.Busy busy) {
      if (!pool.isHandedOver()) {
        throw busy;
      }
    } catch (IOException e) {
      throw IoExceptionMapper.map("close the pool", e);
    }
  }

  @Override
  protected <T> T forward(ChannelCall<T> call) throws StorageSystemException {
    try {
      return pool.call(_ -> call.apply(channel));
    } catch (IOException e) {
      throw IoExceptionMapper.map("reach the pool", e);
    }
  }
}
