package io.lumeo.cluster.network;

import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.common.json.JsonRecordMapper;
import java.io.EOFException;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;

/// The client side of an RPC connection. One thread connects and writes, and another reads, so
/// callers never block on the peer. A failure is permanent.
///
/// On an idle connection the caller writes a small request itself, which saves a thread switch.
/// That cannot block: every earlier request has been answered, so the socket's send buffer is
/// empty.
final class RpcClientConnection {
  static final String STOPPING = "this process is stopping";

  /// A connection with no reply for this long is closed at the next timeout, because TCP may take
  /// minutes to retransmit after a partition.
  private static final Duration MAX_SILENCE = Duration.ofSeconds(4);

  /// The largest request that a caller writes: half of Linux's initial TCP send buffer.
  private static final int MAX_DIRECT_BYTES = 8 << 10;

  private static final class PendingCall {
    final long id;

    /// Null for a liveness probe after the handshake.
    final @Nullable ClusterRequest<?> request;

    final CompletableFuture<Record> result = new CompletableFuture<>();
    EventLoop.Timer timer = () -> {};

    PendingCall(long id, @Nullable ClusterRequest<?> request) {
      this.id = id;
      this.request = request;
    }
  }

  private final EventLoop loop;
  private final String address;
  private final RevocationList revoked;
  private final AtomicLong ids = new AtomicLong();
  private final Map<Long, PendingCall> waiting = new ConcurrentHashMap<>();

  /// Ids, so that a request that has timed out holds no memory while the peer reads nothing.
  private final BlockingQueue<Long> unsent = new LinkedBlockingQueue<>();

  /// The requests that are queued, or written and not answered. Includes those that timed out.
  private final AtomicInteger unanswered = new AtomicInteger();

  private final ReentrantLock writing = new ReentrantLock();
  private volatile @Nullable NodeSocket socket;
  private volatile @Nullable FramedTlsConnection established;
  private final AtomicReference<@Nullable String> failure = new AtomicReference<>();

  /// When the first request since the last reply was written, in the loop's nanoseconds.
  private final AtomicReference<@Nullable Long> awaitingReplySince = new AtomicReference<>();

  private volatile long usedNanos;

  RpcClientConnection(EventLoop loop, String address, RevocationList revoked) {
    this.loop = loop;
    this.revoked = revoked;
    this.address = address;
    this.usedNanos = loop.nanos();
  }

  void start(TlsEngineFactory tls) {
    Thread.ofPlatform().daemon().name("to-" + address).start(() -> connectAndWrite(tls));
  }

  CompletableFuture<Record> call(ClusterRequest<?> request, Duration timeout) {
    return send(request, timeout);
  }

  CompletableFuture<RpcHandshake> handshake(Duration timeout) {
    return send(null, timeout).thenApply(RpcHandshake.class::cast);
  }

  private CompletableFuture<Record> send(@Nullable ClusterRequest<?> request, Duration timeout) {
    var call = new PendingCall(ids.incrementAndGet(), request);
    long id = call.id;
    usedNanos = loop.nanos();
    call.timer = loop.schedule(timeout, () -> timeOut(call, timeout));
    waiting.put(id, call);
    if (unanswered.getAndIncrement() > 0 || !tryWriteDirectly(call)) {
      unsent.add(id);
    }
    var cause = failure.get();
    if (cause != null) {
      failWaiting(cause);
    }
    return call.result;
  }

  boolean hasFailed() {
    return failure.get() != null;
  }

  /// Closes the connection if it has had no call for so long, and returns whether it is closed.
  boolean closeIfIdle(Duration time) {
    if (waiting.isEmpty() && loop.nanos() - usedNanos > time.toNanos()) {
      fail("the connection was idle");
    }
    return hasFailed();
  }

  /// Closes the connection if it needs a new key, and returns whether it is closed. One that is
  /// never idle gets twice as long; its pending calls then fail.
  boolean closeIfKeyIsExhausted(long bytesPerKey) {
    var connection = established;
    long limitBytes = (waiting.isEmpty() ? 1 : 2) * bytesPerKey;
    if (connection != null && connection.transferredBytes() > limitBytes) {
      fail("the connection needed a new key");
    }
    return hasFailed();
  }

  void fail(String cause) {
    if (failure.compareAndSet(null, cause)) {
      Optional.ofNullable(socket).ifPresent(NodeSocket::close);
      unsent.add(0L); // wakes the writer
      failWaiting(cause);
    }
  }

  private void connectAndWrite(TlsEngineFactory tls) {
    try (var opened = NodeSocket.open()) {
      socket = opened;
      if (hasFailed()) {
        return;
      }
      try (var connection = FramedTlsConnection.connect(opened, address, tls)) {
        Thread.ofPlatform().daemon().name("from-" + address).start(() -> read(connection));
        established = connection;
        writeQueuedRequests(connection);
      }
    } catch (IOException | InterruptedException e) {
      fail(describe(e));
    } catch (RuntimeException | Error bug) {
      loop.fatal(bug);
    }
  }

  private void writeQueuedRequests(FramedTlsConnection connection) throws InterruptedException {
    while (!hasFailed()) {
      var call = waiting.get(unsent.take());
      var frame = call == null ? null : encodeOrFail(connection, call);
      writing.lock();
      try {
        // A caller may release the data of a request that has timed out.
        if (frame != null && frame.data().tryRetain()) {
          write(connection, frame);
          frame.data().release();
        } else {
          unanswered.decrementAndGet();
        }
        if (unsent.isEmpty()) {
          connection.flush();
        }
      } catch (IOException e) {
        fail(describe(e));
      } finally {
        writing.unlock();
      }
    }
  }

  /// Returns false if the request must be left to the writer thread. An interrupted thread would
  /// close the socket.
  private boolean tryWriteDirectly(PendingCall call) {
    var connection = established;
    if (connection == null
        || refusal(connection, call).isPresent()
        || Thread.currentThread().isInterrupted()) {
      return false;
    }
    var frame = encode(connection, call);
    if (frame.size() > MAX_DIRECT_BYTES || !writing.tryLock()) {
      return false;
    }
    try {
      write(connection, frame);
      connection.flush();
    } catch (IOException e) {
      fail(describe(e));
    } finally {
      writing.unlock();
    }
    return true;
  }

  private @Nullable RpcFrame encodeOrFail(FramedTlsConnection connection, PendingCall call) {
    var refusal = refusal(connection, call);
    refusal.ifPresent(reason -> fail(call, unreachable(reason)));
    return refusal.isPresent() ? null : encode(connection, call);
  }

  /// Returns the reason why the peer must not get this request.
  private static Optional<String> refusal(FramedTlsConnection connection, PendingCall call) {
    if (call.request == null) {
      return Optional.empty();
    }
    var role = connection.peer().role();
    if (!RpcAccessPolicy.mayServe(role, call.request)) {
      return Optional.of(
          "a %s listens at that address; check the address"
              .formatted(JsonRecordMapper.enumName(role)));
    }
    return connection
        .versionConflict()
        .map(conflict -> "it runs %s: %s".formatted(connection.handshake().software(), conflict));
  }

  private static RpcFrame encode(FramedTlsConnection connection, PendingCall call) {
    return call.request == null
        // Every version rejects this non-request, and any reply is sufficient.
        ? RpcMessageCodec.reply(call.id, Ack.OK, WireSchema.CURRENT)
        : RpcMessageCodec.request(call.id, call.request, connection.schema());
  }

  private void write(FramedTlsConnection connection, RpcFrame frame) throws IOException {
    if (revoked.isRevoked(connection.subject())) {
      throw new SSLPeerUnverifiedException(ClusterTrustManager.REVOKED);
    }
    if (awaitingReplySince.get() == null) {
      awaitingReplySince.set(loop.nanos());
    }
    connection.write(frame);
  }

  private void read(FramedTlsConnection connection) {
    try {
      while (true) {
        var frame = connection.read();
        awaitingReplySince.set(null);
        unanswered.decrementAndGet();
        var call = waiting.get(frame.id());
        if (call != null) {
          onReply(connection, call, frame);
        }
        frame.data().release();
      }
    } catch (IOException e) {
      fail(describe(e));
    } catch (RuntimeException | Error bug) {
      loop.fatal(bug);
    }
  }

  private void onReply(FramedTlsConnection connection, PendingCall call, RpcFrame frame) {
    try {
      var reply =
          call.request == null
              ? connection.handshake()
              : RpcMessageCodec.reply(frame, call.request);
      remove(call);
      loop.execute(() -> call.result.complete(reply));
    } catch (ClusterException refusal) {
      fail(call, refusal);
    }
  }

  private void timeOut(PendingCall call, Duration timeout) {
    fail(call, unreachable("timed out after %d ms".formatted(timeout.toMillis())));
    var since = awaitingReplySince.get();
    if (since != null && loop.nanos() - since > MAX_SILENCE.toNanos()) {
      fail("no response for more than %d s".formatted(MAX_SILENCE.toSeconds()));
    }
  }

  private void failWaiting(String cause) {
    waiting.values().stream()
        .sorted(Comparator.comparingLong(call -> call.id))
        .forEach(call -> fail(call, unreachable(cause)));
  }

  private void fail(PendingCall call, ClusterException cause) {
    remove(call);
    loop.execute(() -> call.result.completeExceptionally(cause));
  }

  private void remove(PendingCall call) {
    waiting.remove(call.id);
    call.timer.cancel();
  }

  private ClusterException unreachable(String cause) {
    return new ClusterException(
        ClusterException.Code.UNREACHABLE, "%s cannot be reached: %s".formatted(address, cause));
  }

  private String describe(Exception e) {
    var used = socket;
    return ConnectFailureCause.of(e, used != null && used.hasConnected())
        .map(likelyCause -> likelyCause.appendHint(reason(e)))
        .orElse(reason(e));
  }

  static String reason(Exception e) {
    return switch (e) {
      case EOFException _ -> "it closed the connection";
      case ClosedChannelException _ -> "the connection was closed";
      default -> Objects.requireNonNullElse(e.getMessage(), e.toString());
    };
  }
}
