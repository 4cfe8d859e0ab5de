package io.lumeo.storage.content;

import io.lumeo.block.StorageException;
import java.nio.ByteBuffer;

/// A channel that passes all I/O through one method, which chooses the channel that performs it.
public abstract class ForwardingRangeChannel implements VolumeRangeChannel {
  private final long sizeBytes;

  /// One call of a channel. It can be repeated.
  @FunctionalInterface
  protected interface ChannelCall<T> {
    /// Makes the call.
    T apply(VolumeRangeChannel channel) throws StorageException;
  }

  /// Creates a channel whose ranges have this total length.
  protected ForwardingRangeChannel(long sizeBytes) {
    this.sizeBytes = sizeBytes;
  }

  @Override
  public long sizeBytes() {
    return sizeBytes;
  }

  @Override
  public ByteBuffer read(long position, int lengthBytes) throws StorageException {
    return forward(channel -> channel.read(position, lengthBytes));
  }

  @Override
  public void write(long position, ByteBuffer bytes) throws StorageException {
    forward(channel -> {
      channel.write(position, bytes.duplicate());
      return true;
    });
  }

  @Override
  public void zero() throws StorageException {
    forward(channel -> {
      channel.zero();
      return true;
    });
  }

  @Override
  public byte[] digest() throws StorageException {
    return forward(VolumeRangeChannel::digest);
  }

  /// Makes a call on the underlying channel.
  protected abstract <T> T forward(ChannelCall<T> call) throws StorageException;
}
