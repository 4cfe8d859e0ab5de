package io.lumeo.service.remote;

import io.lumeo.block.StorageException;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.service.client.ErrorResponseConverter;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The client's side of one connection, which all threads of a process share. It ends when it fails
/// or has been idle for a while. Thread-safe.
final class PoolSession {
  /// The timeout of work that depends on the amount of data.
  static final Duration LONG_TIMEOUT = Duration.ofHours(1);

  static final ByteBuffer NO_DATA = ByteBuffer.allocate(0);

  private static final Duration PING_INTERVAL = PoolRequestServer.SILENCE_LIMIT.dividedBy(4);

  /// Longer than the agent's usual poll interval, so that polls start no process.
  private static final Duration IDLE_LIMIT = Duration.ofMinutes(6);

  private static final int MAX_REPLY_JSON_BYTES = 128 << 20;

  private final String peer;
  private final PoolTransport transport;
  private final DataOutputStream out;

  /// Fair, so that a query waits for at most one frame of each transfer.
  private final ReentrantLock sending = new ReentrantLock(true);

  private final AtomicInteger numbers = new AtomicInteger();
  private final CountDownLatch ended = new CountDownLatch(1);

  // Guarded by this.
  private final Map<Integer, CompletableFuture<PoolFrame>> pending = new HashMap<>();
  private int openChannels;
  private long usedNanos = System.nanoTime();
  private @Nullable String endReason;

  private PoolSession(String peer, PoolTransport transport) {
    this.peer = peer;
    this.transport = transport;
    this.out = new DataOutputStream(new BufferedOutputStream(transport.output()));
  }

  /// Starts a session without waiting for the server.
  ///
  /// @param peer names the pool in messages
  static PoolSession start(String peer, PoolTransport transport) {
    var session = new PoolSession(peer, transport);
    session.transmit(() -> PoolFrame.greet(session.out));
    Thread.ofPlatform().daemon().name("pool-replies").start(session::readReplies);
    Thread.ofPlatform().daemon().name("pool-pings").start(session::ping);
    return session;
  }

  /// Postpones the end of an idle session, and returns whether it is still usable.
  synchronized boolean renew() {
    usedNanos = System.nanoTime();
    return endReason == null;
  }

  /// Returns the number for a new channel. The session is not idle until [#releaseChannel].
  synchronized int reserveChannel() {
    openChannels++;
    return numbers.incrementAndGet();
  }

  synchronized void releaseChannel() {
    openChannels--;
  }

  /// Prepares a request for [#send].
  PoolFrame frame(PoolRequest request, ByteBuffer data) {
    return PoolFrame.of(numbers.incrementAndGet(), request, data);
  }

  PendingReply send(PoolRequest request) {
    return send(frame(request, NO_DATA));
  }

  /// Sends a request. If the connection is lost, the reply says so.
  PendingReply send(PoolFrame request) {
    var reply = new CompletableFuture<PoolFrame>();
    synchronized (this) {
      if (endReason != null) {
        reply.completeExceptionally(new IOException(endReason));
        return new PendingReply(reply);
      }
      pending.put(request.id(), reply);
    }
    transmit(() -> request.write(out));
    return new PendingReply(reply);
  }

  void close() {
    end(() -> "the connection was closed");
  }

  private interface Transmission {
    void run() throws IOException;
  }

  private void transmit(Transmission transmission) {
    sending.lock();
    try {
      transmission.run();
    } catch (IOException e) {
      fail(e);
    } finally {
      sending.unlock();
    }
  }

  private void readReplies() {
    try (var in = new DataInputStream(new BufferedInputStream(transport.input()))) {
      PoolFrame.awaitGreeting(in);
      while (true) {
        var frame = PoolFrame.read(in, MAX_REPLY_JSON_BYTES);
        synchronized (this) {
          usedNanos = System.nanoTime();
          var reply = pending.remove(frame.id());
          if (reply != null) {
            reply.complete(frame);
          }
        }
      }
    } catch (IOException e) {
      fail(e);
    }
  }

  private void ping() {
    try {
      while (!ended.await(PING_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)) {
        if (markIfIdle()) {
          close();
        } else {
          transmit(() -> frame(new PoolRequest.Ping(), NO_DATA).write(out));
        }
      }
    } catch (InterruptedException _) {
      close();
    }
  }

  private synchronized boolean markIfIdle() {
    if (pending.isEmpty()
        && openChannels == 0
        && System.nanoTime() - usedNanos > IDLE_LIMIT.toNanos()) {
      endReason = "the connection was idle";
    }
    return endReason != null;
  }

  private void fail(IOException failure) {
    end(() ->
        failure instanceof EOFException && failure.getMessage() == null
            ? "the connection was lost"
            : String.valueOf(failure.getMessage()));
  }

  /// What `ssh` has said explains more than the failure of a pipe.
  private void end(Supplier<String> fallbackReason) {
    var reason = transport.close().orElseGet(fallbackReason);
    synchronized (this) {
      endReason = reason;
      pending.values().forEach(reply -> reply.completeExceptionally(new IOException(reason)));
      pending.clear();
    }
    ended.countDown();
  }

  /// The reply to one request. Its methods wait for it, and throw the failure that it reports.
  final class PendingReply {
    private final CompletableFuture<PoolFrame> reply;

    private PendingReply(CompletableFuture<PoolFrame> reply) {
      this.reply = reply;
    }

    <T> T result(Class<T> type, Duration timeout) throws StorageException {
      try {
        return JsonRecordMapper.fromTreeOfAnyRelease(resultOf(await(timeout)), type);
      } catch (IOException e) {
        throw StorageException.from("read the reply of " + peer, e);
      }
    }

    /// Returns the frame of a reply that has only data.
    PoolFrame frame(Duration timeout) throws StorageException {
      try {
        var frame = await(timeout);
        var _ = resultOf(frame);
        return frame;
      } catch (IOException e) {
        throw StorageException.from("read the reply of " + peer, e);
      }
    }

    private static @Nullable Object resultOf(PoolFrame frame) throws IOException {
      var reply = JsonRecordMapper.fromTreeOfAnyRelease(frame.tree(), PoolReply.class);
      var error = reply.error();
      if (error != null) {
        throw ErrorResponseConverter.toFailure(error);
      }
      return reply.result();
    }

    private PoolFrame await(Duration timeout) throws StorageException {
      try {
        return reply.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
      } catch (ExecutionException e) {
        var cause = Objects.requireNonNull(e.getCause());
        throw new StorageException.Unavailable(
            "cannot reach %s: %s".formatted(peer, cause.getMessage()), cause);
      } catch (TimeoutException _) {
        // Its requests would pile up behind a hung disk.
        end(() -> "a request timed out");
        throw new StorageException.TimedOut(
            "%s has not answered for %s; check that machine and its disks"
                .formatted(peer, HumanFormat.duration(timeout)));
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
        throw new StorageException.Cancelled("interrupted while waiting for " + peer);
      }
    }
  }
}
