package io.lumeo.host.bridge;

import io.lumeo.block.aio.NativeBuffer;
import io.lumeo.block.linux.Epoll;
import io.lumeo.block.linux.Errno;
import io.lumeo.common.RetryWindow;
import io.lumeo.host.kernel.KernelDevices;
import io.lumeo.nbd.client.LocalNbdExport.NegotiatedSocket;
import io.lumeo.nbd.protocol.NbdCommand;
import io.lumeo.nbd.protocol.NbdError;
import io.lumeo.nbd.protocol.NbdProtocol;
import io.lumeo.nbd.protocol.NbdRequestLayout;
import io.lumeo.nbd.protocol.NbdSimpleReplyLayout;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.lang.foreign.MemorySegment;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// A non-blocking NBD connection that outlives its server. It keeps each request until its reply,
/// and sends it again on the next connection. Another thread connects, and signals the [Epoll]. Not
/// thread-safe.
final class ReconnectingNbdLink implements Closeable {
  private static final System.Logger LOG = System.getLogger(ReconnectingNbdLink.class.getName());
  private static final Duration RETRY_INTERVAL = Duration.ofMillis(200);

  /// The header of a request goes just before the data of a write.
  private static final int HEADER = FuseDiskMessage.WRITE_DATA - NbdRequestLayout.BYTES;

  private final BridgeTarget target;
  private final Epoll epoll;
  private final Map<Long, Request> pending = new LinkedHashMap<>();
  private final Deque<ByteBuffer> unsent = new ArrayDeque<>();
  private final NativeBuffer replies =
      new NativeBuffer(NbdSimpleReplyLayout.BYTES + FuseDiskMessage.MAX_IO_BYTES);
  private final AtomicReference<@Nullable NegotiatedSocket> offered = new AtomicReference<>();
  private volatile boolean isClosed;
  private @Nullable NegotiatedSocket connection;
  private int events;
  private int receivedBytes;

  /// A request that has no reply yet.
  record Request(long cookie, NbdCommand command, long lengthBytes, NativeBuffer buffer) {
    private ByteBuffer message() {
      long payloadBytes = command == NbdCommand.WRITE ? lengthBytes : 0;
      return buffer.bytes(HEADER, FuseDiskMessage.WRITE_DATA + (int) payloadBytes);
    }
  }

  /// Takes the replies.
  interface ReplyHandler {
    /// Completes a request.
    ///
    /// @param message the reply's header and data, which may be changed until the call returns
    void complete(Request request, int errno, MemorySegment message) throws IOException;
  }

  ReconnectingNbdLink(BridgeTarget target, NegotiatedSocket first, Epoll epoll) {
    this.target = target;
    this.epoll = epoll;
    offered.set(first);
  }

  /// Queues a request for [#send].
  ///
  /// @param buffer belongs to the link until the reply; has the data of a write at
  ///   [FuseDiskMessage#WRITE_DATA]
  void add(
      long cookie,
      NbdCommand command,
      int flags,
      long offset,
      long lengthBytes,
      NativeBuffer buffer) {
    NbdRequestLayout.write(
        buffer.segment(), HEADER, flags, command.type(), cookie, offset, lengthBytes);
    var request = new Request(cookie, command, lengthBytes, buffer);
    pending.put(cookie, request);
    unsent.add(request.message());
  }

  boolean isIdle() {
    return pending.isEmpty();
  }

  /// Sends as much as the socket takes.
  void send() throws IOException {
    var current = connection == null ? adoptOffer() : connection;
    if (current == null) {
      return;
    }
    try {
      if (!unsent.isEmpty()) {
        current.channel().write(unsent.toArray(ByteBuffer[]::new));
        unsent.removeIf(message -> !message.hasRemaining());
      }
    } catch (IOException e) {
      reconnect(current, e);
      return;
    }
    watch(current, Epoll.READABLE | (unsent.isEmpty() ? 0 : Epoll.WRITABLE));
  }

  /// Reads what has arrived, and passes on the complete replies.
  void receive(ReplyHandler handler) throws IOException {
    var current = connection;
    if (current == null) {
      return;
    }
    try {
      int count = current.channel().read(replies.bytes(receivedBytes, replies.sizeBytes()));
      if (count < 0) {
        throw new EOFException("the server has closed it");
      }
      receivedBytes += count;
    } catch (IOException e) {
      reconnect(current, e);
      return;
    }
    try {
      deliver(handler);
    } catch (ProtocolException e) {
      reconnect(current, e);
    }
  }

  @Override
  public void close() throws IOException {
    isClosed = true;
    try (var _ = connection;
        var _ = offered.getAndSet(null)) {
      connection = null;
    }
  }

  private void deliver(ReplyHandler handler) throws IOException {
    var bytes = replies.segment();
    int at = 0;
    while (receivedBytes - at >= NbdSimpleReplyLayout.BYTES) {
      var request = pending.get(NbdSimpleReplyLayout.cookie(bytes, at));
      if (request == null || bytes.get(NbdProtocol.U32, at) != NbdSimpleReplyLayout.MAGIC) {
        throw new ProtocolException("the server has sent an invalid reply");
      }
      int error = NbdSimpleReplyLayout.error(bytes, at);
      if (error == NbdError.ESHUTDOWN.code()) {
        throw new ProtocolException("the server is shutting down");
      }
      boolean hasData = error == 0 && request.command() == NbdCommand.READ;
      int length = NbdSimpleReplyLayout.BYTES + (hasData ? (int) request.lengthBytes() : 0);
      if (receivedBytes - at < length) {
        break;
      }
      pending.remove(request.cookie());
      if (error != 0) {
        copyPartlySent();
      }
      handler.complete(request, errnoOf(error), bytes.asSlice(at, length));
      at += length;
    }
    receivedBytes -= at;
    if (at > 0) {
      MemorySegment.copy(bytes, at, bytes, 0, receivedBytes);
    }
  }

  /// A server may refuse a write before it has all the data. It still expects the rest, which must
  /// outlast the request's buffer.
  private void copyPartlySent() {
    var rest = unsent.pollFirst();
    if (rest != null) {
      unsent.addFirst(ByteBuffer.allocate(rest.remaining()).put(rest).flip());
    }
  }

  /// Keeps only the errors for which the block layer has a status that it reports.
  private static int errnoOf(int error) {
    return error == 0 || error == Errno.ENOSPC || error == Errno.EOPNOTSUPP ? error : Errno.EIO;
  }

  private @Nullable NegotiatedSocket adoptOffer() throws IOException {
    var next = offered.getAndSet(null);
    if (next != null) {
      next.channel().configureBlocking(false);
      connection = next;
      receivedBytes = 0;
      unsent.clear();
      pending.values().forEach(request -> unsent.add(request.message()));
    }
    return next;
  }

  private void watch(NegotiatedSocket current, int wanted) throws IOException {
    if (wanted != events) {
      epoll.watch(current.descriptor(), events, wanted);
      events = wanted;
    }
  }

  private void reconnect(NegotiatedSocket lost, IOException cause) throws IOException {
    LOG.log(Level.WARNING, "the connection is lost: {0}", cause.getMessage());
    watch(lost, 0);
    lost.close();
    connection = null;
    Thread.ofPlatform().daemon().name("reconnect").start(this::connectUntilAccepted);
  }

  /// A refusal is no reason to give up: the right server may yet take that address.
  private void connectUntilAccepted() {
    var retries =
        new RetryWindow(Duration.ofSeconds(KernelDevices.RECONNECT_SECONDS), RETRY_INTERVAL);
    var lastReason = "";
    while (retries.awaitNextAttempt() && !isClosed) {
      try {
        offered.set(target.connect());
        epoll.signal();
        return;
      } catch (IOException | RuntimeException e) {
        var reason = String.valueOf(e.getMessage());
        if (!reason.equals(lastReason)) {
          LOG.log(Level.WARNING, "cannot reconnect: {0}", reason);
        }
        lastReason = reason;
      }
    }
  }
}
