package io.lumeo.service.remote;

import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.http.ErrorResponse;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.ReentrantLock;

/// Serves one client: reads its requests, runs them on other threads, and writes the replies. The
/// client may be hostile, so its memory and threads are bounded. For one use.
public final class PoolRequestServer {
  /// A client that sends nothing for this long is gone. Without the limit, a broken link would keep
  /// its copy open for as long as `sshd` does not notice, and the copy could not be resumed.
  static final Duration SILENCE_LIMIT = Duration.ofSeconds(40);

  /// How long a pool without a server stays open, and locked, for the next request.
  private static final Duration LINGER = Duration.ofMillis(500);

  private static final int MAX_REQUEST_JSON_BYTES = 2 << 20;
  private static final int MAX_IN_FLIGHT = 48;
  private static final System.Logger LOG = System.getLogger(PoolRequestServer.class.getName());

  private final DataInputStream in;
  private final DataOutputStream out;
  private final PoolRequestHandler handler;
  private final ReentrantLock sending = new ReentrantLock(true);
  private final Semaphore slots = new Semaphore(MAX_IN_FLIGHT);
  private final ExecutorService workers =
      Executors.newCachedThreadPool(Thread.ofPlatform().daemon().name("request-", 0).factory());
  private final CompletableFuture<Boolean> ended = new CompletableFuture<>();

  /// The last request of each channel. Used only by the thread that reads.
  private final Map<Integer, CompletableFuture<Void>> lastOnChannel = new HashMap<>();

  private volatile long heardNanos = System.nanoTime();

  /// Creates a server on the streams of a client.
  public PoolRequestServer(InputStream in, OutputStream out, PoolEndpoint.Opener opener) {
    this.in = new DataInputStream(new BufferedInputStream(new ListeningStream(in)));
    this.out = new DataOutputStream(new BufferedOutputStream(out));
    this.handler = new PoolRequestHandler(opener);
  }

  /// Serves until the client leaves, and closes what it has left open.
  ///
  /// @throws IOException if the client breaks the protocol or falls silent
  public void run() throws IOException, InterruptedException {
    PoolFrame.greet(out);
    Thread.ofPlatform().daemon().name("requests").start(this::readRequests);
    try (handler) {
      try {
        supervise();
      } finally {
        // A worker that writes to a dead link never ends.
        var _ = slots.tryAcquire(MAX_IN_FLIGHT, SILENCE_LIMIT.toSeconds(), TimeUnit.SECONDS);
        workers.shutdown();
      }
    }
  }

  private void supervise() throws IOException, InterruptedException {
    while (true) {
      try {
        ended.get(LINGER.toMillis(), TimeUnit.MILLISECONDS);
        return;
      } catch (ExecutionException e) {
        throw new IOException(Objects.requireNonNull(e.getCause()).getMessage(), e);
      } catch (TimeoutException _) {
        if (slots.hasQueuedThreads()) {
          heardNanos = System.nanoTime(); // the disk is slow, and nobody listens
        } else if (System.nanoTime() - heardNanos > SILENCE_LIMIT.toNanos()) {
          throw new SocketTimeoutException("the client has fallen silent");
        }
        handler.releaseIfUnusedFor(LINGER);
      }
    }
  }

  private void readRequests() {
    try {
      PoolFrame.awaitGreeting(in);
      while (!ended.isDone()) {
        dispatch(PoolFrame.read(in, MAX_REQUEST_JSON_BYTES));
      }
    } catch (EOFException _) {
      ended.complete(true);
    } catch (IOException | InterruptedException | RuntimeException e) {
      ended.completeExceptionally(e);
    }
  }

  private void dispatch(PoolFrame frame) throws IOException, InterruptedException {
    PoolRequest request;
    try {
      request = JsonRecordMapper.fromTree(frame.tree(), PoolRequest.class);
    } catch (InvalidJsonException unknown) {
      send(failure(frame, unknown)); // it may be one of a later release
      return;
    }
    if (request instanceof PoolRequest.Ping) {
      return;
    }
    slots.acquire();
    Runnable work = () -> answer(frame, request);
    if (request instanceof PoolRequest.OnChannel onChannel) {
      lastOnChannel.values().removeIf(CompletableFuture::isDone);
      var previous =
          lastOnChannel.getOrDefault(onChannel.channel(), CompletableFuture.completedFuture(null));
      lastOnChannel.put(onChannel.channel(), previous.thenRunAsync(work, workers));
    } else {
      workers.execute(work);
    }
  }

  private void answer(PoolFrame frame, PoolRequest request) {
    try {
      send(reply(frame, request));
    } catch (IOException | RuntimeException | Error e) {
      ended.completeExceptionally(e);
    } finally {
      slots.release();
    }
  }

  private PoolFrame reply(PoolFrame frame, PoolRequest request) {
    try {
      var response = handler.handle(request, frame.data().content());
      var reply = new PoolReply(JsonRecordMapper.toTree(response.result()), null);
      return PoolFrame.of(frame.id(), reply, response.data());
    } catch (IOException e) {
      return failure(frame, e);
    } catch (RuntimeException bug) {
      LOG.log(System.Logger.Level.WARNING, "a request failed unexpectedly", bug);
      return failure(frame, new IOException("the request failed unexpectedly: " + bug, bug));
    }
  }

  private static PoolFrame failure(PoolFrame request, IOException failure) {
    return PoolFrame.of(
        request.id(), new PoolReply(null, ErrorResponse.of(failure)), PoolSession.NO_DATA);
  }

  private void send(PoolFrame reply) throws IOException {
    sending.lock();
    try {
      reply.write(out);
    } finally {
      sending.unlock();
    }
  }

  /// Notes every arrival: on a slow link, one frame can take longer than the limit of silence.
  private final class ListeningStream extends FilterInputStream {
    ListeningStream(InputStream source) {
      super(source);
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
      int count = super.read(target, offset, length);
      heardNanos = System.nanoTime();
      return count;
    }
  }
}
