package io.lumeo.http;

import io.helidon.common.buffers.BufferData;
import io.helidon.common.buffers.DataReader;
import io.helidon.common.buffers.DataWriter;
import io.helidon.common.context.Context;
import io.helidon.common.socket.PeerInfo;
import io.helidon.common.socket.PlainSocket;
import io.helidon.http.encoding.ContentEncodingContext;
import io.helidon.http.media.MediaContext;
import io.helidon.webserver.CloseConnectionException;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.ListenerConfig;
import io.helidon.webserver.ListenerContext;
import io.helidon.webserver.Router;
import io.helidon.webserver.http.DirectHandlers;
import io.helidon.webserver.http.HttpRouting;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/// Adapts a connection accepted by another listener to Helidon's HTTP/1.1 implementation.
final class HelidonConnectionAdapter implements ConnectionContext, ListenerContext, DataWriter {
  private static final int READ_BYTES = 16 << 10;
  private static final ExecutorService THREADS =
      Executors.newThreadPerTaskExecutor(Thread.ofPlatform().daemon().name("http-task").factory());

  private final PlainSocket socket;
  private final InputStream in;
  private final OutputStream out;
  private final ListenerConfig config;
  private final Router router;
  private final DataReader reader;
  private final Context context = Context.create();
  private final byte[] buffer = new byte[READ_BYTES];
  private boolean hasRequestLine;

  HelidonConnectionAdapter(
      Socket socket,
      InputStream in,
      OutputStream out,
      ListenerConfig config,
      HttpRouting.Builder routing) {
    this.socket =
        PlainSocket.server(
            socket, Integer.toString(socket.getPort()), Integer.toString(socket.getLocalPort()));
    this.in = in;
    this.out = out;
    this.config = config;
    this.router = Router.builder().addRouting(routing).build();
    this.reader = DataReader.create(this::read);
  }

  private byte[] read() {
    try {
      if (!hasRequestLine) {
        hasRequestLine = true;
        return requestLine();
      }
      int count = in.read(buffer);
      if (count < 0) {
        throw new CloseConnectionException("the client has closed the connection");
      }
      return Arrays.copyOf(buffer, count);
    } catch (IOException e) {
      throw new CloseConnectionException("cannot read the request", e);
    }
  }

  /// Helidon refuses HTTP/1.0, which load balancers use for health checks, and garbles the raw
  /// UTF-8 that curl sends in a query. Both are rewritten; the connection serves only this request.
  private byte[] requestLine() throws IOException {
    var line = new StringBuilder();
    for (int next = in.read(); next >= 0; next = in.read()) {
      line.append(next < 0x80 ? Character.toString(next) : "%" + Integer.toHexString(next));
      if (next == '\n' || line.length() > HttpServer.MAX_REQUEST_LINE_BYTES) {
        return line.toString()
            .replace(" HTTP/1.0\r\n", " HTTP/1.1\r\n")
            .getBytes(StandardCharsets.US_ASCII);
      }
    }
    throw new EOFException("the request line is incomplete");
  }

  @Override
  public void writeNow(BufferData data) {
    try {
      data.writeTo(out);
      out.flush();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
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
  public Router router() {
    return router;
  }

  @Override
  public ListenerContext listenerContext() {
    return this;
  }

  @Override
  public ExecutorService executor() {
    return THREADS;
  }

  @Override
  public PeerInfo remotePeer() {
    return socket.remotePeer();
  }

  @Override
  public PeerInfo localPeer() {
    return socket.localPeer();
  }

  @Override
  public boolean isSecure() {
    return socket.isSecure();
  }

  @Override
  public String socketId() {
    return socket.socketId();
  }

  @Override
  public String childSocketId() {
    return socket.childSocketId();
  }

  @Override
  public Context context() {
    return context;
  }

  @Override
  public ListenerConfig config() {
    return config;
  }

  @Override
  public MediaContext mediaContext() {
    return config.mediaContext().orElseThrow();
  }

  @Override
  public ContentEncodingContext contentEncodingContext() {
    return config.contentEncoding().orElseThrow();
  }

  @Override
  public DirectHandlers directHandlers() {
    return config.directHandlers().orElseThrow();
  }
}
