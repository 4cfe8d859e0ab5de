package io.lumeo.cluster.network;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.Request;
import io.lumeo.common.json.JsonRecordMapper;
import java.io.EOFException;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/// The client side of an RPC connection. One thread connects and writes, and another reads, so
/// callers never block on the peer. A failure is permanent.
final class Client {
  static final String STOPPING = "this process is stopping";

  /// A connection with no reply for this long is closed at the next timeout, because TCP may take
  /// minutes to retransmit after a partition.
  private static final Duration SILENCE = Duration.ofSeconds(4);

  private static final class Call {
    final long id;

    /// Null for a liveness probe after the handshake.
    final @Nullable Request<?> request;

    final CompletableFuture<Record> result = new CompletableFuture<>();
    EventLoop.Timer timer = () -> {};

    Call(long id, @Nullable Request<?> request) {
      this.id = id;
      this.request = request;
    }
  }

  private final EventLoop loop;
  private final String address;
  private final RevocationList revoked;
  private final BufferedSocket socket = new BufferedSocket();
  private final AtomicLong ids = new AtomicLong();
  private final Map<Long, Call> waiting = new ConcurrentHashMap<>();

  /// Ids, so that a request that has timed out holds no memory while the peer reads nothing.
  private final BlockingQueue<Long> unsent = new LinkedBlockingQueue<>();

  private final AtomicReference<@Nullable String> failure = new AtomicReference<>();

  /// When the first request since the last reply was written, in the loop's nanoseconds.
  private final AtomicReference<@Nullable Long> askedAt = new AtomicReference<>();

  Client(EventLoop loop, String address, RevocationList revoked) {
    this.loop = loop;
    this.revoked = revoked;
    this.address = address;
  }

  void start(SSLSocketFactory tls) {
    Thread.ofPlatform().daemon().name("to-" + address).start(() -> connectAndWrite(tls));
  }

  CompletableFuture<Record> call(Request<?> request, Duration timeout) {
    return send(request, timeout);
  }

  CompletableFuture<Greeting> greet(Duration timeout) {
    return send(null, timeout).thenApply(Greeting.class::cast);
  }

  private CompletableFuture<Record> send(@Nullable Request<?> request, Duration timeout) {
    var call = new Call(ids.incrementAndGet(), request);
    long id = call.id;
    call.timer = loop.schedule(timeout, () -> timeOut(call, timeout));
    waiting.put(id, call);
    unsent.add(id);
    var why = failure.get();
    if (why != null) {
      failWaiting(why);
    }
    return call.result;
  }

  boolean hasFailed() {
    return failure.get() != null;
  }

  void fail(String why) {
    if (failure.compareAndSet(null, why)) {
      socket.abort();
      unsent.add(0L); // wakes the writer
      failWaiting(why);
    }
  }

  private void connectAndWrite(SSLSocketFactory tls) {
    try {
      var connection = Connection.connect(socket, address, tls);
      Thread.ofPlatform().daemon().name("from-" + address).start(() -> read(connection));
      while (!hasFailed()) {
        var call = waiting.get(unsent.take());
        if (call != null) {
          write(connection, call);
        }
        if (unsent.isEmpty()) {
          connection.flush();
        }
      }
    } catch (IOException | InterruptedException e) {
      fail(explained(e));
    } catch (RuntimeException | Error bug) {
      loop.fatal(bug);
    }
  }

  private void write(Connection connection, Call call) throws IOException {
    if (revoked.revokes(connection.subject())) {
      throw new SSLPeerUnverifiedException(ClusterTrust.REVOKED);
    }
    var role = connection.peer().role();
    var request = call.request;
    if (request != null && !Roles.mayAnswer(role, request)) {
      fail(
          call, unreachable("a %s listens there; check the address".formatted(JsonRecordMapper.enumName(role))));
      return;
    }
    var conflict = connection.conflict();
    if (request != null && conflict.isPresent()) {
      var software = connection.greeting().software();
      fail(call, unreachable("it runs %s: %s".formatted(software, conflict.get())));
      return;
    }
    if (askedAt.get() == null) {
      askedAt.set(loop.nanos());
    }
    connection.write(
        request == null
            // Every version rejects this non-request, and any reply is sufficient.
            ? Codec.reply(call.id, Done.DONE, Dialect.OWN)
            : Codec.request(call.id, request, connection.dialect()));
  }

  private void read(Connection connection) {
    try {
      while (true) {
        var frame = connection.read();
        askedAt.set(null);
        var call = waiting.get(frame.id());
        if (call != null) {
          answer(connection, call, frame);
        }
      }
    } catch (IOException e) {
      fail(explained(e));
    } catch (RuntimeException | Error bug) {
      loop.fatal(bug);
    }
  }

  private void answer(Connection connection, Call call, Frame frame) {
    try {
      var reply = call.request == null ? connection.greeting() : Codec.reply(frame, call.request);
      forget(call);
      loop.execute(() -> call.result.complete(reply));
    } catch (ClusterException refusal) {
      fail(call, refusal);
    }
  }

  private void timeOut(Call call, Duration timeout) {
    fail(call, unreachable("timed out after %d ms".formatted(timeout.toMillis())));
    var asked = askedAt.get();
    if (asked != null && loop.nanos() - asked > SILENCE.toNanos()) {
      fail("no response for more than %d s".formatted(SILENCE.toSeconds()));
    }
  }

  private void failWaiting(String why) {
    waiting.values().stream()
        .sorted(Comparator.comparingLong(call -> call.id))
        .forEach(call -> fail(call, unreachable(why)));
  }

  private void fail(Call call, ClusterException why) {
    forget(call);
    loop.execute(() -> call.result.completeExceptionally(why));
  }

  private void forget(Call call) {
    waiting.remove(call.id);
    call.timer.cancel();
  }

  private ClusterException unreachable(String why) {
    return new ClusterException(
        ClusterException.Code.UNREACHABLE, "%s cannot be reached: %s".formatted(address, why));
  }

  private String explained(Exception e) {
    return Blame.of(e, socket.isConnected()).map(blame -> blame.after(reason(e))).orElse(reason(e));
  }

  static String reason(Exception e) {
    return e instanceof EOFException
        ? "it closed the connection"
        : Objects.requireNonNullElse(e.getMessage(), e.toString());
  }
}
