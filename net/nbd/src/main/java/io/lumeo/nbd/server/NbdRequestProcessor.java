package io.lumeo.nbd.server;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.aio.IoLoop;
import io.lumeo.block.aio.NativeBufferPool;
import io.lumeo.block.linux.ChannelDescriptors;
import io.lumeo.block.linux.PeerProcess;
import io.lumeo.nbd.protocol.NbdChannel;
import io.lumeo.nbd.protocol.NbdCommand;
import io.lumeo.nbd.protocol.NbdError;
import io.lumeo.nbd.protocol.NbdRequestLayout;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// Runs the transmission phase of one connection in an [IoLoop]: receives requests, admits them,
/// and passes them to the [NbdCommandExecutor]. It has no thread of its own, and never blocks.
///
/// At an I/O limit or at the limits of the [InFlightRequestLimiter] it stops reading, so the queue
/// stays in the client.
final class NbdRequestProcessor {
  private static final NbdRequestRejection SHUTTING_DOWN =
      new NbdRequestRejection(NbdError.ESHUTDOWN, "The server is shutting down");

  private static final Duration NO_MEMORY_DELAY = Duration.ofMillis(50);

  private static final System.Logger LOG = System.getLogger(NbdRequestProcessor.class.getName());

  private final NbdChannel channel;
  private final int descriptor;
  private final NbdHandshakeResult session;
  private final NbdServerContext resources;
  private final NativeBufferPool pool;
  private final NbdExportCounters counters;
  private final Runnable onEnd;
  private final NbdRequestValidator validator;
  private final NbdRequestReader requests;
  private final IoLoop.Registration registration;
  private final NbdReplyWriter replies;
  private final InFlightRequestLimiter inFlight;
  private final NbdResponder responder;
  private final NbdCallDispatcher calls;
  private final NbdCommandExecutor executor;

  /// Tracks how long the client has stalled in the middle of a request.
  private final StallTimer stallTimer = new StallTimer();

  private volatile boolean hasDisconnectRequest;
  private volatile boolean draining;
  private volatile boolean dropping;
  private volatile boolean isAborted;
  private volatile boolean isWritingPiece;
  private volatile boolean hasInputEnded;

  /// Used only by the watchdog.
  private boolean hasFailedWaits;

  // Used only by the loop.
  private boolean isReading = true;

  /// A request whose header has arrived, and that is not admitted yet.
  private @Nullable NbdRequest next;

  private IoThrottle.@Nullable Charge charge;
  private @Nullable IncomingWrite incoming;

  /// What is left of the payload of a WRITE that has failed.
  private long skipBytes;

  /// What a connection serves.
  ///
  /// @param trimZeroes whether a trimmed range must read as zeroes
  record Target(NbdHandshakeResult session, BlockDevice device, boolean trimZeroes) {}

  /// Why the input does not continue.
  private enum Progress {
    CONTINUES,
    NEEDS_BYTES,
    PAUSED
  }

  /// An admitted WRITE whose payload is arriving.
  private static final class IncomingWrite {
    private final NbdRequest request;
    private final long admittedNanos = System.nanoTime();

    /// The bytes before the current piece, and those of it that have arrived.
    private long doneBytes;

    private int receivedBytes;

    IncomingWrite(NbdRequest request) {
      this.request = request;
    }
  }

  /// @param onEnd called once, after reading has ended and the last request has completed
  NbdRequestProcessor(
      NbdChannel channel,
      Target target,
      NbdServerContext resources,
      NbdExportCounters counters,
      BooleanSupplier isRestarting,
      Runnable onEnd)
      throws IOException {
    this.channel = channel;
    this.session = target.session();
    this.resources = resources;
    this.pool = resources.pool();
    this.counters = counters;
    this.onEnd = onEnd;
    validator = new NbdRequestValidator(session, resources.limits().payloadBytes());
    requests = new NbdRequestReader(channel, pool);
    channel.socket().configureBlocking(false);
    descriptor = ChannelDescriptors.of(channel.socket());
    registration = resources.loops().register(descriptor, this::serve);
    replies = new NbdReplyWriter(channel, registration);
    inFlight = new InFlightRequestLimiter(resources, registration::wake);
    responder = new NbdResponder(session, replies, inFlight, pool, counters, isRestarting);
    calls = new NbdCallDispatcher(registration.loop(), resources.workers(), inFlight::hasOnlyOne);
    executor =
        new NbdCommandExecutor(target, registration.loop(), calls, responder, pool, this::abort);
  }

  /// Starts to serve. From now on, only this may close the socket.
  void start() {
    registration.wake();
  }

  boolean hasDisconnectRequest() {
    return hasDisconnectRequest;
  }

  /// Fails all later requests with ESHUTDOWN, or drops them without a reply.
  void drain(boolean dropRequests) {
    dropping = dropRequests;
    draining = true;
    registration.wake();
  }

  /// Waits until no request is in flight. Returns false on timeout.
  boolean awaitDrained(Duration timeout) throws InterruptedException {
    return inFlight.awaitIdle(timeout);
  }

  /// Disconnects the client without waiting for in-flight requests.
  void abort() {
    isAborted = true;
    try {
      channel.socket().shutdownOutput();
    } catch (IOException e) {
      LOG.log(Level.DEBUG, "The client has disconnected already", e);
    }
    registration.wake();
  }

  /// Whether the client has kept the connection waiting in the middle of a message for too long.
  boolean isStalled(long nowNanos) {
    long limitNanos = resources.limits().stall().toNanos();
    return stallTimer.exceeds(limitNanos, nowNanos)
        || replies.stallTimer().exceeds(limitNanos, nowNanos);
  }

  /// Fails the writes that wait for space, if their client is gone. They would otherwise keep the
  /// volume in use, also from the deletion that could free that space. Does not block.
  void failAbandonedWrites() {
    if (!hasFailedWaits && !inFlight.isIdle() && isClientGone()) {
      resources.threads().execute(session.export()::stopWaitingForSpace);
      hasFailedWaits = true;
    }
  }

  /// A connection that is at its limits does not read, and so does not see the end of its input.
  private boolean isClientGone() {
    // After a close, the descriptor may have been reused.
    return hasInputEnded || (PeerProcess.hasHungUp(descriptor) && channel.socket().isOpen());
  }

  private void serve(boolean isReadable) {
    boolean closes = isAborted;
    if (closes) {
      isReading = false;
      replies.abandon();
    }
    boolean needsBytes = isReading && receiveAll(isReadable);
    boolean isFinished = false;
    if (!isReading) {
      hasInputEnded = true;
    }
    if (!isReading && !isWritingPiece) {
      dropInput();
      isFinished = inFlight.isEmpty();
    }
    if (replies.flush() && isFinished) {
      end();
      return;
    }
    try {
      registration.watch(needsBytes, replies.isBlocked());
      if (closes) {
        channel.close();
      }
    } catch (IOException e) {
      LOG.log(Level.WARNING, "Dropping a client of export \"" + session.exportName() + "\"", e);
      abort();
    }
  }

  /// Takes the requests that have arrived, and returns whether it waits for the client's next
  /// bytes.
  private boolean receiveAll(boolean isReadable) {
    requests.beginTurn(isReadable);
    long receivedNanos = requests.receivedNanos();
    var progress = Progress.CONTINUES;
    try {
      while (isReading && progress == Progress.CONTINUES) {
        progress = advance();
      }
    } catch (IOException e) {
      LOG.log(Level.DEBUG, "Leaving a client of export \"{0}\": {1}", session.exportName(), e);
      isReading = false;
    } catch (OutOfMemoryError _) {
      registration.wakeAfter(NO_MEMORY_DELAY.toNanos());
    } catch (RuntimeException | Error e) {
      LOG.log(Level.ERROR, "Dropping a client of export \"" + session.exportName() + "\"", e);
      isReading = false;
    }
    requests.endTurn();
    boolean needsBytes = progress == Progress.NEEDS_BYTES;
    if (needsBytes && requests.mayHaveMore()) {
      registration.wake();
    }
    if (!needsBytes || (incoming == null && skipBytes == 0 && requests.available() == 0)) {
      stallTimer.end();
    } else if (requests.receivedNanos() != receivedNanos || !stallTimer.isRunning()) {
      stallTimer.begin();
    }
    return needsBytes;
  }

  private Progress advance() throws IOException {
    if (isWritingPiece) {
      return Progress.PAUSED;
    }
    if (skipBytes > 0) {
      skipBytes -= requests.skip(skipBytes);
      return skipBytes > 0 ? Progress.NEEDS_BYTES : Progress.CONTINUES;
    }
    if (incoming != null) {
      return receivePayload(incoming);
    }
    if (next != null) {
      return admit(next);
    }
    if (replies.isBacklogged()) {
      return Progress.PAUSED;
    }
    var header = requests.take(NbdRequestLayout.BYTES);
    if (header == null) {
      return Progress.NEEDS_BYTES;
    }
    decode(header);
    return Progress.CONTINUES;
  }

  private void decode(MemorySegment header) throws IOException {
    int magic = NbdRequestLayout.magic(header, 0);
    if (magic != NbdRequestLayout.MAGIC) {
      throw new IOException("invalid request magic 0x%08x".formatted(magic));
    }
    var command = NbdCommand.of(NbdRequestLayout.type(header, 0));
    long cookie = NbdRequestLayout.cookie(header, 0);
    if (command == null) {
      responder.sendError(cookie, NbdError.EINVAL, "Unknown command");
    } else if (command == NbdCommand.DISCONNECT) {
      hasDisconnectRequest = true;
      isReading = false;
    } else {
      next =
          new NbdRequest(
              command,
              NbdRequestLayout.flags(header, 0),
              cookie,
              NbdRequestLayout.offset(header, 0),
              NbdRequestLayout.lengthBytes(header, 0),
              requests.receivedNanos());
    }
  }

  private Progress admit(NbdRequest request) throws IOException {
    var rejection =
        draining
            ? SHUTTING_DOWN
            : validator.validate(
                request.command, request.flags, request.offset, request.lengthBytes);
    if (rejection == null && (isThrottled(request) || !inFlight.tryAdmit(request))) {
      return Progress.PAUSED;
    }
    next = null;
    charge = null;
    if (rejection != null) {
      skipPayload(request);
      if (!dropping) {
        responder.reject(request, rejection);
      }
    } else if (request.command == NbdCommand.WRITE) {
      beginWrite(request);
    } else {
      executor.start(request);
    }
    return Progress.CONTINUES;
  }

  /// Applies the export's limits. A request that waits for them holds no thread and no memory.
  private boolean isThrottled(NbdRequest request) throws IOException {
    var limits = session.export().ioLimits();
    if (charge == null) {
      if (!limits.isLimited()) {
        return false;
      }
      charge = resources.throttle().charge(session.volumeId(), request, counters.io());
    } else if (replies.isBroken()) {
      // Its queued writes must not trickle in after those of its successor.
      throw new IOException("the client disconnected while its requests were throttled");
    }
    long delayNanos = charge.pay(limits);
    if (delayNanos > 0) {
      registration.wakeAfter(delayNanos);
    }
    return delayNanos > 0;
  }

  private void beginWrite(NbdRequest request) {
    try {
      request.buffer = pool.acquire(request.bufferBytes());
      incoming = new IncomingWrite(request);
    } catch (OutOfMemoryError e) {
      skipPayload(request);
      responder.fail(request, e);
    }
  }

  private void skipPayload(NbdRequest request) {
    skipBytes = request.command == NbdCommand.WRITE ? request.lengthBytes : 0;
  }

  private Progress receivePayload(IncomingWrite write) throws IOException {
    var request = write.request;
    int pieceBytes = request.pieceBytes(write.doneBytes);
    write.receivedBytes +=
        requests.read(
            request.requireBuffer(),
            NbdRequest.DATA_OFFSET + write.receivedBytes,
            NbdRequest.DATA_OFFSET + pieceBytes);
    if (write.receivedBytes < pieceBytes) {
      return Progress.NEEDS_BYTES;
    }
    long doneBytes = write.doneBytes;
    write.doneBytes += pieceBytes;
    write.receivedBytes = 0;
    if (write.doneBytes == request.lengthBytes) {
      incoming = null;
      // The time that the payload has taken is no part of the latency.
      request.arrivalNanos += Math.max(0, requests.receivedNanos() - write.admittedNanos);
    }
    if (pieceBytes == request.lengthBytes) {
      executor.start(request);
    } else {
      isWritingPiece = true;
      executor.writePiece(request, doneBytes, pieceBytes, this::onPieceWritten);
    }
    return Progress.CONTINUES;
  }

  private void onPieceWritten() {
    isWritingPiece = false;
    registration.wake();
  }

  private void dropInput() {
    stallTimer.end();
    requests.close();
    if (incoming != null) {
      responder.release(incoming.request);
      incoming = null;
    }
  }

  private void end() {
    try {
      registration.watch(false, false);
      if (!replies.isBroken()) {
        channel.finishOutput();
      }
    } catch (IOException e) {
      LOG.log(Level.DEBUG, "The client disconnected first", e);
    }
    calls.runOnWorker(() -> {
      resources.throttle().removeIdle();
      onEnd.run();
    });
    registration.cancel();
  }
}
