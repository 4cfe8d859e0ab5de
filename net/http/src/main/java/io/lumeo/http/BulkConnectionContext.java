package io.lumeo.http;

import io.helidon.common.buffers.BufferData;
import io.helidon.common.buffers.DataReader;
import io.helidon.common.buffers.DataWriter;
import io.helidon.common.socket.PeerInfo;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.ListenerContext;
import io.helidon.webserver.Router;
import io.helidon.webserver.ServerConnectionException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.concurrent.ExecutorService;

/// Replaces the socket I/O of a Helidon connection, which copies all data through a buffer of 8 KiB
/// and makes a system call for each. An idle connection uses no more memory than that.
final class BulkConnectionContext implements ConnectionContext, DataWriter {
  private static final int IDLE_READ_BYTES = 8 << 10;
  private static final int MAX_READ_BYTES = 128 << 10;

  private final ConnectionContext helidon;
  private final OutputStream out;
  private final DataReader reader;

  BulkConnectionContext(ConnectionContext helidon, InputStream in, OutputStream out) {
    this.helidon = helidon;
    this.out = out;
    this.reader = reader(in);
  }

  static DataReader reader(InputStream in) {
    return DataReader.create(new Receiver(in)::receive);
  }

  @Override
  public void writeNow(BufferData data) {
    data.writeTo(out);
  }

  @Override
  public void writeNow(BufferData... data) {
    writeNow(BufferData.create(data));
  }

  @Override
  public void write(BufferData data) {
    writeNow(data);
  }

  @Override
  public void write(BufferData... data) {
    writeNow(data);
  }

  @Override
  public DataReader dataReader() {
    return reader;
  }

  @Override
  public DataWriter dataWriter() {
    return this;
  }

  @Override
  public ListenerContext listenerContext() {
    return helidon.listenerContext();
  }

  @Override
  public ExecutorService executor() {
    return helidon.executor();
  }

  @Override
  public Router router() {
    return helidon.router();
  }

  @Override
  public PeerInfo remotePeer() {
    return helidon.remotePeer();
  }

  @Override
  public PeerInfo localPeer() {
    return helidon.localPeer();
  }

  @Override
  public boolean isSecure() {
    return helidon.isSecure();
  }

  @Override
  public String socketId() {
    return helidon.socketId();
  }

  @Override
  public String childSocketId() {
    return helidon.childSocketId();
  }

  private static final class Receiver {
    private final InputStream in;
    private final byte[] idleBuffer = new byte[IDLE_READ_BYTES];

    /// Whether the last read has filled its buffer, so that more is likely to have arrived.
    private boolean isStreaming;

    Receiver(InputStream in) {
      this.in = in;
    }

    /// Returns an array that Helidon may keep.
    byte[] receive() {
      try {
        int arrived = isStreaming ? Math.min(in.available(), MAX_READ_BYTES) : 0;
        boolean isBulk = arrived > IDLE_READ_BYTES;
        var buffer = isBulk ? new byte[arrived] : idleBuffer;
        int count = in.read(buffer);
        isStreaming = count == buffer.length;
        if (count < 0) {
          throw new DataReader.InsufficientDataAvailableException();
        }
        return isBulk && isStreaming ? buffer : Arrays.copyOf(buffer, count);
      } catch (IOException e) {
        throw new ServerConnectionException("cannot read the request", e);
      }
    }
  }
}
