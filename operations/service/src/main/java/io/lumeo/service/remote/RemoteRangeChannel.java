package io.lumeo.service.remote;

import static io.lumeo.service.remote.PoolSession.LONG_TIMEOUT;

import io.lumeo.block.StorageException;
import io.lumeo.service.remote.PoolSession.PendingReply;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/// Ranges of a volume on another machine. Several frames are in flight, so that the link's delay
/// does not limit the rate; the failure of a write therefore shows in a later call. Only reads are
/// thread-safe.
final class RemoteRangeChannel implements VolumeRangeChannel {
  /// More than the window of `ssh`, which keeps the link busy while the disk stalls.
  private static final int WRITES_IN_FLIGHT = 16;

  private static final int READS_IN_FLIGHT = 4;

  private final PoolSession session;
  private final BandwidthLimiter limiter;
  private final int channel;
  private final long sizeBytes;
  private final Deque<PendingReply> writes = new ArrayDeque<>();

  private RemoteRangeChannel(PoolSession session, BandwidthLimiter limiter, long sizeBytes) {
    this.session = session;
    this.limiter = limiter;
    this.channel = session.reserveChannel();
    this.sizeBytes = sizeBytes;
  }

  static RemoteRangeChannel open(
      RemotePoolConnector connector, String volume, List<VolumeRange> ranges, boolean writable)
      throws StorageException {
    var session = connector.session();
    var opened =
        new RemoteRangeChannel(session, connector.limiter(), VolumeRange.totalBytes(ranges));
    try {
      var request = new PoolRequest.OpenRanges(opened.channel, volume, ranges, writable);
      var _ = session.send(request).frame(connector.deadline());
      return opened;
    } catch (StorageException e) {
      // After an interrupt, the server may still open it.
      var _ = opened.release();
      throw e;
    }
  }

  @Override
  public long sizeBytes() {
    return sizeBytes;
  }

  @Override
  public ByteBuffer read(long position, int lengthBytes) throws StorageException {
    var data = ByteBuffer.allocate(lengthBytes);
    var replies = new ArrayDeque<PendingReply>();
    int frameBytes = limiter.frameBytes();
    for (int requested = 0; data.hasRemaining(); ) {
      while (requested < lengthBytes && replies.size() < READS_IN_FLIGHT) {
        int length = Math.min(frameBytes, lengthBytes - requested);
        replies.add(session.send(new PoolRequest.ReadData(channel, position + requested, length)));
        requested += length;
      }
      var frame = replies.remove().frame(LONG_TIMEOUT);
      data.put(contentOf(frame, Math.min(frameBytes, data.remaining())));
      limiter.acquire(frame.wireBytes());
    }
    return data.flip();
  }

  @Override
  public boolean allowsConcurrentReads() {
    return true;
  }

  @Override
  public void write(long position, ByteBuffer bytes) throws StorageException {
    for (int done = 0; done < bytes.remaining(); ) {
      int length = Math.min(limiter.frameBytes(), bytes.remaining() - done);
      var frame =
          session.frame(
              new PoolRequest.WriteData(channel, position + done),
              bytes.slice(bytes.position() + done, length));
      limiter.acquire(frame.wireBytes());
      awaitWrites(WRITES_IN_FLIGHT - 1);
      writes.add(session.send(frame));
      done += length;
    }
  }

  @Override
  public void zero() throws StorageException {
    writes.add(session.send(new PoolRequest.ZeroRanges(channel)));
  }

  @Override
  public byte[] digest() throws StorageException {
    var reply = session.send(new PoolRequest.DigestRanges(channel));
    awaitWrites(0);
    var frame = reply.frame(LONG_TIMEOUT);
    return contentOf(frame, frame.data().lengthBytes()).array();
  }

  @Override
  public void close() throws StorageException {
    writes.add(release());
    awaitWrites(0);
  }

  private PendingReply release() {
    session.releaseChannel();
    return session.send(new PoolRequest.CloseRanges(channel));
  }

  /// After a failure it still waits for the rest, so that the volume is closed on return and can be
  /// deleted.
  private void awaitWrites(int remaining) throws StorageException {
    try {
      while (writes.size() > remaining) {
        var _ = writes.remove().frame(LONG_TIMEOUT);
      }
    } catch (StorageException first) {
      try {
        awaitWrites(0);
      } catch (StorageException later) {
        first.addSuppressed(later);
      }
      throw first;
    }
  }

  private static ByteBuffer contentOf(PoolFrame frame, int lengthBytes) throws StorageException {
    try {
      if (frame.data().lengthBytes() != lengthBytes) {
        throw new ProtocolException(
            "got %d bytes instead of %d".formatted(frame.data().lengthBytes(), lengthBytes));
      }
      return frame.data().content();
    } catch (ProtocolException e) {
      throw StorageException.from("read from the other machine", e);
    }
  }
}
