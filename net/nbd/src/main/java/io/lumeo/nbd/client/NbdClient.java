package io.lumeo.nbd.client;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentState;
import io.lumeo.block.ExtentVisitor;
import io.lumeo.block.StorageException;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.block.aio.NativeBuffer;
import io.lumeo.nbd.NbdControlRequest;
import io.lumeo.nbd.NbdExportInfo;
import io.lumeo.nbd.protocol.NbdChannel;
import io.lumeo.nbd.protocol.NbdCommand;
import io.lumeo.nbd.protocol.NbdProtocol;
import io.lumeo.nbd.protocol.NbdRequestLayout;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.StandardSocketOptions;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.file.attribute.UserPrincipal;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import jdk.net.ExtendedSocketOptions;
import org.jspecify.annotations.Nullable;

/// An NBD client that exposes a remote export as a block device.
///
/// Thread-safe: concurrent requests share the connection, and the server replies in any order. Once
/// the connection is lost, every call fails with [StorageException.Unavailable]; the client does
/// not reconnect.
///
/// Ranges above the server's limit are split. Missing server features are emulated: zeroes are
/// written explicitly, discards do nothing, and all extents are reported as data. An interrupted
/// thread keeps waiting for its reply, but an interrupt during a send closes the connection, as
/// with any channel.
public final class NbdClient implements BlockDevice {
  private static final System.Logger LOG = System.getLogger(NbdClient.class.getName());

  /// The maximum length of a command without payload: the protocol's limit, rounded down to a page.
  private static final long MAX_RANGE_BYTES = 0xffff_f000L;

  private static final int ZEROES_BYTES = 1 << 20;
  private static final MemorySegment EMPTY = MemorySegment.NULL; // zero-length

  private final NbdChannel channel;
  private final SocketAddress address;
  private final String exportName;
  private final NbdNegotiatedParameters negotiated;
  private final Map<Long, PendingNbdRequest> pending = new ConcurrentHashMap<>();
  private final AtomicLong cookies = new AtomicLong();
  private final ReentrantLock sendLock = new ReentrantLock();
  private final NativeBuffer header =
      new NativeBuffer(NbdRequestLayout.BYTES); // guarded by sendLock
  private final Thread receiver;
  private volatile @Nullable IOException connectionFailure;

  private NbdClient(
      NbdChannel channel,
      SocketAddress address,
      String exportName,
      NbdNegotiatedParameters negotiated) {
    this.channel = channel;
    this.address = address;
    this.exportName = exportName;
    this.negotiated = negotiated;
    this.receiver = Thread.ofPlatform().daemon().name("nbd-client").unstarted(this::receive);
  }

  /// Connects to the export of this name; the empty name is the server's default export.
  ///
  /// @throws StorageException.NotFound if the server has no such export
  public static NbdClient connect(SocketAddress address, String exportName) throws IOException {
    return connect(address, exportName, null);
  }

  /// Connects with TLS, and never falls back to plaintext. The server's certificate must match the
  /// host name or IP address in `address`.
  ///
  /// @param tls the client's certificate and the trusted CAs; null for plaintext
  /// @throws javax.net.ssl.SSLException if either side rejects the other's certificate
  /// @throws StorageException.Unsupported if the server does not offer TLS
  public static NbdClient connect(
      SocketAddress address, String exportName, @Nullable SSLContext tls) throws IOException {
    var channel = open(address);
    try {
      var negotiated =
          NbdClientHandshake.negotiate(
              channel, exportName, tls == null ? null : engine(tls, address));
      return start(channel, address, exportName, negotiated);
    } catch (IOException | RuntimeException e) {
      channel.close();
      throw e;
    }
  }

  /// Sends a request to a Lumeo server on a connection of its own.
  ///
  /// @param tls as for [#connect(SocketAddress, String, SSLContext)]
  /// @param owner the user who must be serving a Unix socket; null for any
  /// @throws NbdRefusalException if the server refuses
  /// @throws StorageException.NotFound if it has no such export
  /// @throws StorageException.Denied if another user serves the socket; nothing is sent then
  public static NbdControlRequest.ControlReply control(
      SocketAddress address,
      NbdControlRequest request,
      @Nullable SSLContext tls,
      @Nullable String owner)
      throws IOException {
    try (var channel = open(address)) {
      requireOwner(channel, address, owner);
      return NbdClientHandshake.control(
          channel, request, tls == null ? null : engine(tls, address));
    }
  }

  static void requireOwner(NbdChannel channel, SocketAddress address, @Nullable String owner)
      throws IOException {
    if (owner != null && address instanceof UnixDomainSocketAddress) {
      var user = channel.socket().getOption(ExtendedSocketOptions.SO_PEERCRED).user().getName();
      if (!user.equals(owner)) {
        throw new StorageException.Denied(
            "the pool belongs to user %s, but %s is served by user %s; check who has replaced that socket"
                .formatted(owner, address, user));
      }
    }
  }

  /// Lists a server's exports.
  public static List<NbdExportInfo> list(SocketAddress address) throws IOException {
    try (var channel = open(address)) {
      return NbdClientHandshake.list(channel);
    }
  }

  private static SSLEngine engine(SSLContext tls, SocketAddress address) {
    if (!(address instanceof InetSocketAddress internet)) {
      throw new IllegalArgumentException("TLS needs a TCP address, not " + address);
    }
    var engine = tls.createSSLEngine(internet.getHostString(), internet.getPort());
    engine.setUseClientMode(true);
    var parameters = engine.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    engine.setSSLParameters(parameters);
    return engine;
  }

  static NbdClient start(
      NbdChannel channel,
      SocketAddress address,
      String exportName,
      NbdNegotiatedParameters negotiated)
      throws IOException {
    var client = new NbdClient(channel, address, exportName, negotiated);
    client.receiver.start();
    return client;
  }

  static NbdChannel open(SocketAddress address) throws IOException {
    if (address instanceof InetSocketAddress internet && internet.isUnresolved()) {
      throw new StorageException.NotFound(
          "cannot resolve host \"%s\"; check its name".formatted(internet.getHostString()));
    }
    var channel = SocketChannel.open(address);
    if (address instanceof InetSocketAddress) {
      channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
    }
    return new NbdChannel(channel);
  }

  /// Returns the server's user from the Unix socket's peer credentials; empty over TCP.
  public Optional<UserPrincipal> serverUser() throws IOException {
    return address instanceof InetSocketAddress
        ? Optional.empty()
        : Optional.of(channel.socket().getOption(ExtendedSocketOptions.SO_PEERCRED).user());
  }

  /// The server's own name for the export, which may have been requested by another.
  public String name() {
    return negotiated.name();
  }

  /// The description of the export; may be empty.
  public String description() {
    return negotiated.description();
  }

  /// The size at connection time.
  @Override
  public long sizeBytes() {
    return negotiated.sizeBytes();
  }

  @Override
  public boolean isReadOnly() {
    return negotiated.has(NbdProtocol.FLAG_READ_ONLY);
  }

  @Override
  public long preferredBlockBytes() {
    return negotiated.preferredBytes();
  }

  @Override
  public void read(long offset, MemorySegment target) throws IOException {
    checkRange(offset, target.byteSize());
    forEachChunk(
        target.byteSize(),
        negotiated.maxPayloadBytes(),
        (done, bytes) -> readPiece(offset + done, target.asSlice(done, bytes)));
  }

  /// The receiver thread fills the target directly, unless the target is thread-confined.
  private void readPiece(long offset, MemorySegment target) throws IOException {
    if (target.isAccessibleBy(receiver)) {
      send(NbdCommand.READ, 0, offset, target.byteSize(), target, EMPTY).await();
      return;
    }
    try (var arena = Arena.ofShared()) {
      var bounce = arena.allocate(target.byteSize());
      send(NbdCommand.READ, 0, offset, target.byteSize(), bounce, EMPTY).await();
      target.copyFrom(bounce);
    }
  }

  @Override
  public void write(long offset, MemorySegment source) throws IOException {
    write(offset, source, 0);
  }

  @Override
  public void writeThrough(long offset, MemorySegment source) throws IOException {
    if (negotiated.has(NbdProtocol.FLAG_SEND_FUA)) {
      write(offset, source, NbdProtocol.CMD_FLAG_FUA);
    } else {
      write(offset, source);
      flush();
    }
  }

  private void write(long offset, MemorySegment source, int flags) throws IOException {
    checkWritable(offset, source.byteSize());
    forEachChunk(
        source.byteSize(),
        negotiated.maxPayloadBytes(),
        (done, bytes) ->
            send(NbdCommand.WRITE, flags, offset + done, bytes, EMPTY, source.asSlice(done, bytes))
                .await());
  }

  @Override
  public void flush() throws IOException {
    if (negotiated.has(NbdProtocol.FLAG_SEND_FLUSH)) {
      send(NbdCommand.FLUSH, 0, 0, 0, EMPTY, EMPTY).await();
    }
  }

  @Override
  public void discard(long offset, long lengthBytes) throws IOException {
    checkWritable(offset, lengthBytes);
    if (negotiated.has(NbdProtocol.FLAG_SEND_TRIM)) {
      sendRange(NbdCommand.TRIM, 0, offset, lengthBytes);
    }
  }

  @Override
  public void writeZeroes(long offset, long lengthBytes, WriteZeroesMode mode) throws IOException {
    checkWritable(offset, lengthBytes);
    if (negotiated.has(NbdProtocol.FLAG_SEND_WRITE_ZEROES)) {
      int flags = mode == WriteZeroesMode.KEEP_ALLOCATED ? NbdProtocol.CMD_FLAG_NO_HOLE : 0;
      sendRange(NbdCommand.WRITE_ZEROES, flags, offset, lengthBytes);
      return;
    }
    try (var arena = Arena.ofConfined()) {
      var zeroes = arena.allocate(Math.min(lengthBytes, ZEROES_BYTES));
      forEachChunk(
          lengthBytes,
          ZEROES_BYTES,
          (done, bytes) -> write(offset + done, zeroes.asSlice(0, bytes)));
    }
  }

  @Override
  public void extents(long offset, long lengthBytes, ExtentVisitor visitor) throws IOException {
    checkRange(offset, lengthBytes);
    if (!negotiated.allocation()) {
      if (lengthBytes > 0) {
        visitor.extent(offset, lengthBytes, ExtentState.DATA);
      }
      return;
    }
    long end = offset + lengthBytes;
    long at = offset;
    while (at < end) {
      long requested = Math.min(end - at, MAX_RANGE_BYTES);
      var call = send(NbdCommand.BLOCK_STATUS, 0, at, requested, EMPTY, EMPTY);
      call.await();
      long from = at;
      for (var extent : call.extents()) {
        long bytes = Math.min(extent.lengthBytes(), end - at); // the last may overshoot
        if (bytes > 0 && !visitor.extent(at, bytes, extent.state())) {
          return;
        }
        at += bytes;
      }
      if (at == from) {
        throw new IOException("the NBD server sent no status in reply to " + call);
      }
    }
  }

  /// Closes the connection and fails pending requests. Neither flushes nor waits for the server.
  @Override
  public void close() throws IOException {
    var closed =
        recordFailure(
            new StorageException.Unavailable("the connection to %s is closed".formatted(this)));
    // Only an idle connection says goodbye, because unread requests may have filled the socket.
    if (channel.socket().isOpen() && sendLock.tryLock()) {
      try {
        if (pending.isEmpty()) {
          transmit(NbdCommand.DISCONNECT, 0, 0, 0, 0, EMPTY);
        }
      } catch (IOException e) {
        LOG.log(Level.DEBUG, "Cannot send DISCONNECT to the server", e);
      } finally {
        sendLock.unlock();
      }
    }
    abort(closed);
  }

  @Override
  public String toString() {
    return "NBD export \"%s\" at %s".formatted(exportName, address);
  }

  private void checkWritable(long offset, long lengthBytes) throws IOException {
    checkRange(offset, lengthBytes);
    if (isReadOnly()) {
      throw new StorageException.ReadOnly("%s is read-only".formatted(this));
    }
  }

  private void sendRange(NbdCommand command, int flags, long offset, long lengthBytes)
      throws IOException {
    forEachChunk(
        lengthBytes,
        MAX_RANGE_BYTES,
        (done, bytes) -> send(command, flags, offset + done, bytes, EMPTY, EMPTY).await());
  }

  private interface ChunkAction {
    void apply(long done, long bytes) throws IOException;
  }

  private static void forEachChunk(long lengthBytes, long pieceBytes, ChunkAction action)
      throws IOException {
    for (long done = 0; done < lengthBytes; done += pieceBytes) {
      action.apply(done, Math.min(pieceBytes, lengthBytes - done));
    }
  }

  private PendingNbdRequest send(
      NbdCommand command,
      int flags,
      long offset,
      long lengthBytes,
      MemorySegment target,
      MemorySegment payload)
      throws IOException {
    long cookie = cookies.incrementAndGet();
    var call = new PendingNbdRequest(command, offset, lengthBytes, target);
    pending.put(cookie, call);
    try {
      transmit(command, flags, cookie, offset, lengthBytes, payload);
    } catch (IOException e) {
      throw abort(e);
    }
    var failure = connectionFailure;
    if (failure != null) {
      throw abort(failure); // the abort may have missed this request
    }
    return call;
  }

  private void transmit(
      NbdCommand command,
      int flags,
      long cookie,
      long offset,
      long lengthBytes,
      MemorySegment payload)
      throws IOException {
    boolean interrupted = Thread.interrupted(); // it would close the channel for everyone
    sendLock.lock();
    try {
      NbdRequestLayout.write(
          header.segment(), 0, flags, command.type(), cookie, offset, lengthBytes);
      var request = header.bytes(0, NbdRequestLayout.BYTES);
      if (payload.byteSize() == 0) {
        writeFully(request);
      } else {
        writeFully(request, payload.asByteBuffer());
      }
    } finally {
      sendLock.unlock();
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private void writeFully(ByteBuffer... pieces) throws IOException {
    var last = pieces[pieces.length - 1];
    while (last.hasRemaining()) {
      channel.write(pieces);
    }
  }

  private void receive() {
    var replies =
        new NbdReplyReader(
            channel,
            new NbdReplyReader.PendingRequests() {
              @Override
              public @Nullable PendingNbdRequest get(long cookie) {
                return pending.get(cookie);
              }

              @Override
              public void remove(long cookie) {
                pending.remove(cookie);
              }
            });
    try {
      while (connectionFailure == null) {
        replies.readReply();
      }
    } catch (IOException | RuntimeException e) {
      abort(e);
    }
  }

  /// Closes the connection and fails all pending requests with the first recorded error.
  private IOException abort(Exception cause) {
    var failure = recordFailure(cause);
    try {
      channel.close();
    } catch (IOException e) {
      LOG.log(Level.DEBUG, "Closing the connection to " + this + " failed", e);
    }
    pending.forEach((cookie, call) -> {
      if (pending.remove(cookie, call)) {
        call.fail(failure);
        call.complete();
      }
    });
    return failure;
  }

  private synchronized IOException recordFailure(Exception cause) {
    var known = connectionFailure;
    var failure = known == null ? failure(cause) : known;
    connectionFailure = failure;
    return failure;
  }

  private IOException failure(Exception cause) {
    return cause instanceof StorageException.Unavailable failed
        ? failed
        : new StorageException.Unavailable(
            "the connection to %s was lost: %s; reconnect".formatted(this, cause.getMessage()),
            cause);
  }
}
