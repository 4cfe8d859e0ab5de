package io.lumeo.nbd.server;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.IoLimits;
import io.lumeo.block.StorageException;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.block.stats.IoRecorder;
import io.lumeo.nbd.protocol.NbdChannel;
import io.lumeo.nbd.protocol.NbdCommand;
import io.lumeo.nbd.protocol.NbdError;
import io.lumeo.nbd.protocol.NbdProtocol;
import io.lumeo.nbd.protocol.NbdRequestLayout;
import java.io.EOFException;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// Runs the transmission phase of one connection: reads requests, executes them on the device and
/// replies in completion order.
///
/// **The reader.** One thread at a time reads the connection and executes non-blocking requests
/// inline, moving bytes between the socket buffers and the device's memory without an extra copy or
/// thread.
///
/// Requests that may block take one of two paths:
///
/// - Disk reads, flushes, FUA writes and [blocking writes][BlockDevice#hasBlockingWrites] run
///   concurrently on the [ElasticThreadPool].
/// - Other writes, discards and similar requests usually take microseconds, less than waking a
///   thread, but sometimes a minute (when a pool waits for space, or the kernel throttles writers).
///   The reader runs them inline, monitored by the [ConnectionWatchdog]. If one exceeds
///   [#HANDOFF_DELAY_NANOS], reading is handed off to another thread, and the old one finishes that
///   request. `slowSince` arbitrates: both threads try to swap it to 0, and the winner is the
///   reader.
///
/// ```
///            begin slow work           done first: swap to 0
///   READING ----------------> SLOW ----------------------------> READING
///                              |  watchdog first: swap to 0
///                              +----> another thread is READING; this one replies and exits
/// ```
///
/// **Memory.** [InFlightRequestLimiter] accounts for each waiting request and buffer before the
/// buffer is acquired. At the limit the reader stops reading, which applies backpressure to the
/// client. No thread waits for memory while holding some; a handoff only tries to acquire it. No
/// thread waits for other connections' memory either, because a full pool or a client that reads no
/// replies may hold it indefinitely. The reader executes a request that gets no memory itself,
/// through the connection's own buffers.
final class NbdRequestProcessor {
  /// How long a reader may block before another thread takes over.
  static final long HANDOFF_DELAY_NANOS = Duration.ofMillis(1).toNanos();

  /// The READ length from which holes are detected and not sent. For shorter reads the query costs
  /// more than it saves.
  static final int SPARSE_BYTES = 64 << 10;

  private static final int CACHE_PIECE_BYTES = 1 << 20;

  /// Written if a device does not support zeroing.
  private static final MemorySegment ZEROES = Arena.global().allocate(64 << 10, 4096).asReadOnly();

  private static final NbdRequestRejection SHUTTING_DOWN =
      new NbdRequestRejection(NbdError.ESHUTDOWN, "The server is shutting down");
  private static final System.Logger LOG = System.getLogger(NbdRequestProcessor.class.getName());

  private final NbdHandshakeResult session;
  private final boolean trimZeroes;
  private volatile boolean hasDisconnectRequest;
  private final BlockDevice device;
  private final String volumeId;
  private final NbdRequestValidator validator;
  private final NbdServerContext resources;
  private final NbdExportCounters counters;
  private final BooleanSupplier isRestarting;
  private final Runnable onEnd;
  private final int streamBytes;
  private final NbdRequestReader requests;
  private final NbdReplyWriter replies;
  private final InFlightRequestLimiter inFlight;
  private final HoleSearchBackoff holeSearch = new HoleSearchBackoff(); // used by the reader only
  private final ReadLatencyEstimator readLatency = new ReadLatencyEstimator();
  private final AtomicLong slowSince = new AtomicLong();

  /// Whether a thread has been started to take over from the reader.
  private final AtomicBoolean handoffPending = new AtomicBoolean();

  private volatile @Nullable Thread reader;
  private volatile boolean draining;
  private volatile boolean dropping;

  /// When the request that the reader serves was received. Used by the reader only.
  private long arrivalNanos;

  /// When the reader last stopped waiting for an I/O limit or a payload. Used by the reader only.
  private long resumedNanos = System.nanoTime();

  /// A device operation that may block. Returns the reply payload, or null for plain success.
  private interface DeviceOperation {
    @Nullable ReplyPayload run() throws IOException;
  }

  /// An [DeviceOperation] that writes these bytes.
  private interface WriteOperation {
    @Nullable ReplyPayload run(MemorySegment bytes) throws IOException;
  }

  /// The content of a successful reply.
  sealed interface ReplyPayload {}

  /// A complete reply at the start of a pooled buffer.
  record DataPayload(NativeBuffer buffer, int lengthBytes) implements ReplyPayload {}

  /// @param contexts the status for each selected context
  private record StatusPayload(List<BlockStatusReply> contexts) implements ReplyPayload {}

  /// @param trimZeroes whether a trimmed range must read as zeroes
  /// @param onEnd called once, after reading has ended and the last request has completed
  NbdRequestProcessor(
      NbdChannel channel,
      NbdHandshakeResult session,
      BlockDevice device,
      boolean trimZeroes,
      NbdServerContext resources,
      NbdExportCounters counters,
      BooleanSupplier isRestarting,
      Runnable onEnd) {
    this.session = session;
    this.trimZeroes = trimZeroes;
    this.device = device;
    this.volumeId = session.volumeId();
    this.validator = new NbdRequestValidator(session, resources.limits().payloadBytes());
    this.resources = resources;
    this.counters = counters;
    this.isRestarting = isRestarting;
    this.onEnd = onEnd;
    this.streamBytes = resources.acquireStreamBudget();
    try {
      this.requests = new NbdRequestReader(channel, resources.pool(), streamBytes);
    } catch (RuntimeException | Error e) {
      resources.releaseStreamBudget(streamBytes);
      throw e;
    }
    try {
      this.replies =
          new NbdReplyWriter(channel, resources.pool(), streamBytes, session.structuredReplies());
    } catch (RuntimeException | Error e) {
      requests.close();
      resources.releaseStreamBudget(streamBytes);
      throw e;
    }
    var limits = resources.limits();
    this.inFlight =
        new InFlightRequestLimiter(
            limits.requestsPerConnection(),
            Math.max(limits.bytesPerConnection(), NbdServerContext.largestBuffer(limits)),
            resources.budget(),
            resources.payloads());
  }

  /// Serves requests until the client disconnects or another thread takes over.
  void run() {
    try {
      if (!serve()) {
        return; // another thread reads now
      }
    } catch (IOException e) {
      LOG.log(Level.DEBUG, "Dropping a client of export \"{0}\": {1}", session.exportName(), e);
    } catch (InterruptedException e) {
      throw new AssertionError("a connection thread was unexpectedly interrupted", e);
    } catch (RuntimeException | Error e) {
      LOG.log(Level.ERROR, "Dropping a client of export \"" + session.exportName() + "\"", e);
      if (!Thread.currentThread().equals(reader)) {
        return; // the connection ends when its reader does
      }
    } finally {
      counters.io().clearPending();
    }
    end();
  }

  boolean hasDisconnectRequest() {
    return hasDisconnectRequest;
  }

  /// Fails all later requests with ESHUTDOWN, or drops them without a reply.
  void drain(boolean dropRequests) {
    dropping = dropRequests;
    draining = true;
  }

  /// Waits until no request is in flight. Returns false on timeout.
  boolean awaitDrained(Duration timeout) throws InterruptedException {
    return inFlight.awaitIdle(timeout);
  }

  /// Whether the client has kept the connection waiting in the middle of a message for too long.
  boolean isStalled(long nowNanos) {
    long limitNanos = resources.limits().stall().toNanos();
    return requests.stallTimer().exceeds(limitNanos, nowNanos)
        || replies.stallTimer().exceeds(limitNanos, nowNanos);
  }

  /// Hands reading off to another thread if the reader has been blocked too long. Called by the
  /// watchdog.
  ///
  /// The new thread performs the switch, so the reader keeps its role if no thread can be started.
  void handOffReader(long nowNanos) {
    long since = slowSince.get();
    if (since == 0
        || nowNanos - since < HANDOFF_DELAY_NANOS
        || !handoffPending.compareAndSet(false, true)) {
      return;
    }
    if (!inFlight.tryAcquirePayload(handoffBytes())) {
      handoffPending.set(false);
      return;
    }
    try {
      var next = allocatePayload(streamBytes);
      try {
        resources.readers().execute(() -> takeOver(since, next));
      } catch (RuntimeException | Error e) {
        releasePayload(next);
        throw e;
      }
    } catch (OutOfMemoryError | RejectedExecutionException _) {
      handoffPending.set(false); // the watchdog's next check retries
    } catch (RuntimeException | Error e) {
      handoffPending.set(false);
      throw e;
    }
  }

  /// Becomes the reader, unless the old reader has resumed in the meantime.
  private void takeOver(long since, NativeBuffer next) {
    boolean won;
    synchronized (requests) { // the old reader must not free its buffer during the copy
      won = slowSince.compareAndSet(since, 0);
      if (won) {
        reader = Thread.currentThread();
        requests.switchBuffer(next);
      }
    }
    handoffPending.set(false);
    if (won) {
      run();
    } else {
      releasePayload(next);
    }
  }

  /// Returns the memory that a handoff needs, because the old reader keeps its buffer.
  private int handoffBytes() {
    return NativeBufferPool.sizeBytes(streamBytes);
  }

  /// Returns true if the client disconnected, false if another thread took over.
  private boolean serve() throws IOException, InterruptedException {
    reader = Thread.currentThread();
    replies.beginBatch();
    arrivalNanos = 0;
    while (true) {
      if (requests.available() < NbdRequestLayout.BYTES) {
        counters.io().clearPending();
        arrivalNanos = 0;
        replies.endBatch();
        if (!requests.fillHeader(NbdRequestLayout.BYTES)) {
          return true;
        }
        replies.beginBatch();
      }
      noteArrival();
      var segment = requests.segment();
      int at = requests.position();
      int magic = NbdRequestLayout.magic(segment, at);
      if (magic != NbdRequestLayout.MAGIC) {
        throw new IOException("invalid request magic 0x%08x".formatted(magic));
      }
      int flags = NbdRequestLayout.flags(segment, at);
      var command = NbdCommand.of(NbdRequestLayout.type(segment, at));
      long cookie = NbdRequestLayout.cookie(segment, at);
      long offset = NbdRequestLayout.offset(segment, at);
      long lengthBytes = NbdRequestLayout.lengthBytes(segment, at);
      requests.consume(NbdRequestLayout.BYTES);
      if (command == NbdCommand.DISCONNECT) {
        hasDisconnectRequest = true;
        return true;
      }
      if (!serve(command, flags, cookie, offset, lengthBytes)) {
        return false;
      }
    }
  }

  /// Marks the reader as busy once for all requests of a socket read, which keeps it off the path
  /// of cached reads.
  private void noteArrival() {
    if (arrivalNanos != requests.receivedNanos()) {
      arrivalNanos = requests.receivedNanos();
      counters.io().markPending(pendingSinceNanos());
    }
  }

  /// A wait for an I/O limit or for the client is no stall.
  private long pendingSinceNanos() {
    return resumedNanos - arrivalNanos > 0 ? resumedNanos : arrivalNanos;
  }

  private void resumePending() {
    resumedNanos = System.nanoTime();
    counters.io().markPending(resumedNanos);
  }

  /// Receives a payload. The time that this takes is no part of the request's latency.
  private void receive(IoRecorder.Request transfer) throws IOException {
    counters.io().clearPending();
    long startNanos = System.nanoTime();
    transfer.run();
    resumePending();
    arrivalNanos += resumedNanos - startNanos;
  }

  /// Serves one request. Returns whether this thread is still the reader.
  private boolean serve(
      @Nullable NbdCommand command, int flags, long cookie, long offset, long lengthBytes)
      throws IOException, InterruptedException {
    if (command == null) {
      replies.sendError(cookie, NbdError.EINVAL, "Unknown command");
      return true;
    }
    var rejection = validate(command, flags, offset, lengthBytes);
    if (rejection == null && session.export().ioLimits().isLimited()) {
      throttle(command, flags, lengthBytes);
      rejection =
          validate(command, flags, offset, lengthBytes); // the server may be stopping by now
    }
    if (rejection != null) {
      return reject(command, cookie, lengthBytes, rejection);
    }
    return switch (command) {
      case READ -> read(flags, cookie, offset, (int) lengthBytes);
      case WRITE -> write(flags, cookie, offset, (int) lengthBytes);
      case FLUSH -> flush(cookie);
      case TRIM -> runInline(command, cookie, lengthBytes, () -> trim(flags, offset, lengthBytes));
      case CACHE -> cache(cookie, offset, lengthBytes);
      case WRITE_ZEROES ->
          runInline(command, cookie, lengthBytes, () -> writeZeroes(flags, offset, lengthBytes));
      case BLOCK_STATUS ->
          runInline(command, cookie, lengthBytes, () -> blockStatus(flags, offset, lengthBytes));
      case DISCONNECT -> throw new AssertionError("a disconnect has no reply");
    };
  }

  private @Nullable NbdRequestRejection validate(
      NbdCommand command, int flags, long offset, long lengthBytes) {
    return draining ? SHUTTING_DOWN : validator.validate(command, flags, offset, lengthBytes);
  }

  /// Applies the export's limits. The reader itself waits, so a limited client holds no shared
  /// thread or memory. A large request is charged in slices, so that other connections can pass it.
  private void throttle(NbdCommand command, int flags, long lengthBytes) throws IOException {
    if (command == NbdCommand.FLUSH || command == NbdCommand.BLOCK_STATUS) {
      return;
    }
    boolean transfers =
        command == NbdCommand.READ
            || command == NbdCommand.WRITE
            || (flags & NbdProtocol.CMD_FLAG_NO_HOLE) != 0;
    long leftBytes = transfers ? lengthBytes : 0;
    for (int count = 1; (count > 0 || leftBytes > 0) && !draining; count = 0) {
      var limits = session.export().ioLimits();
      long sliceBytes = Math.min(leftBytes, IoThrottle.SLICE_BYTES);
      leftBytes -= sliceBytes;
      long delayNanos = resources.throttle().reserve(volumeId, limits, count, sliceBytes);
      if (delayNanos > 0) {
        awaitTurn(delayNanos, limits);
      }
    }
  }

  private void awaitTurn(long delayNanos, IoLimits limits) throws IOException {
    replies.endBatch();
    counters.io().clearPending();
    resources
        .throttle()
        .await(
            delayNanos,
            () -> draining || replies.isBroken() || !limits.equals(session.export().ioLimits()),
            counters.io()::recordThrottled);
    if (replies.isBroken()) {
      // Its queued writes must not trickle in after those of its successor.
      throw new EOFException("the client disconnected while its requests were throttled");
    }
    resumePending();
    replies.beginBatch();
  }

  private boolean reject(
      NbdCommand command, long cookie, long lengthBytes, NbdRequestRejection rejection)
      throws IOException {
    if (!dropping) {
      counters.recordFailure(command);
      replies.sendError(cookie, rejection.error(), rejection.message());
    }
    if (command == NbdCommand.WRITE) {
      replies.endBatch();
      requests.skip(lengthBytes);
      replies.beginBatch();
    }
    return true;
  }

  // The commands.

  private boolean read(int flags, long cookie, long offset, int lengthBytes)
      throws InterruptedException {
    if (lengthBytes == 0) {
      reply(NbdCommand.READ, cookie, 0, null);
      return true;
    }
    boolean mayFragment = (flags & NbdProtocol.CMD_FLAG_DF) == 0 && session.structuredReplies();
    if (mayFragment && lengthBytes >= SPARSE_BYTES && holeSearch.isDue()) {
      return readSparse(cookie, offset, lengthBytes);
    }
    return readDense(cookie, offset, lengthBytes);
  }

  private boolean readDense(long cookie, long offset, int lengthBytes) throws InterruptedException {
    try {
      if (replies.tryRead(device, cookie, offset, lengthBytes)) {
        counters.recordSuccess(NbdCommand.READ, lengthBytes);
        counters.recordLatency(NbdCommand.READ, lengthBytes, arrivalNanos);
        return true;
      }
    } catch (IOException | RuntimeException | Error e) {
      fail(NbdCommand.READ, cookie, e);
      return true;
    }
    int heldBytes = readBytes(lengthBytes);
    if (!acquire(heldBytes)) {
      streamRead(cookie, offset, lengthBytes);
      return true;
    }
    DeviceOperation operation = () -> read(cookie, offset, lengthBytes);
    if (readLatency.isFast()) {
      return runInlineAndRelease(heldBytes, NbdCommand.READ, cookie, lengthBytes, operation);
    }
    runOnWorker(NbdCommand.READ, cookie, lengthBytes, () -> inFlight.release(heldBytes), operation);
    return true;
  }

  private void streamRead(long cookie, long offset, int lengthBytes) {
    try {
      replies.streamRead(device, cookie, offset, lengthBytes);
      counters.recordSuccess(NbdCommand.READ, lengthBytes);
      counters.recordLatency(NbdCommand.READ, lengthBytes, arrivalNanos);
    } catch (IOException | RuntimeException | Error e) {
      fail(NbdCommand.READ, cookie, e);
    }
  }

  /// Returns the buffer size for a single-chunk READ reply.
  private int readBytes(int lengthBytes) {
    return NativeBufferPool.sizeBytes(replies.readPrefixBytes() + lengthBytes);
  }

  private ReplyPayload read(long cookie, long offset, int lengthBytes) throws IOException {
    int prefixBytes = replies.readPrefixBytes();
    var buffer = resources.pool().acquire(prefixBytes + lengthBytes);
    try {
      long start = System.nanoTime();
      device.read(offset, buffer.slice(prefixBytes, lengthBytes));
      readLatency.record(System.nanoTime() - start);
    } catch (IOException | RuntimeException | Error e) {
      resources.pool().release(buffer);
      throw e;
    }
    replies.writeReadPrefix(buffer.segment(), 0, cookie, offset, lengthBytes);
    return new DataPayload(buffer, prefixBytes + lengthBytes);
  }

  /// Reads the data ranges and sends the rest as holes.
  private boolean readSparse(long cookie, long offset, int lengthBytes)
      throws InterruptedException {
    int heldBytes = readBytes(lengthBytes);
    if (!acquire(heldBytes)) {
      return readDense(cookie, offset, lengthBytes);
    }
    var used = requests.buffer();
    long arrived = arrivalNanos; // a handoff gives the field to another thread
    long since = beginSlow();
    var map = SparseReadMap.of(device, offset, lengthBytes);
    boolean stillReader = endSlow(since);
    if (stillReader && !map.hasHoles()) {
      inFlight.release(heldBytes);
      return readDense(cookie, offset, lengthBytes);
    }
    DeviceOperation operation =
        map.hasHoles()
            ? () -> map.read(device, cookie, resources.pool())
            : () -> read(cookie, offset, lengthBytes);
    if (stillReader) {
      holeSearch.onHoleFound();
      int neededBytes = NativeBufferPool.sizeBytes(map.replyBytes());
      inFlight.reduce(heldBytes - neededBytes);
      runOnWorker(
          NbdCommand.READ, cookie, lengthBytes, () -> inFlight.release(neededBytes), operation);
      return true;
    }
    try {
      perform(NbdCommand.READ, cookie, lengthBytes, arrived, operation);
    } finally {
      retire(used);
      inFlight.release(heldBytes);
    }
    return false;
  }

  private boolean write(int flags, long cookie, long offset, int lengthBytes)
      throws IOException, InterruptedException {
    if (lengthBytes > requests.buffer().sizeBytes() || isWorthOwnBuffer(lengthBytes)) {
      return writeLarge(flags, cookie, offset, lengthBytes);
    }
    if (requests.available() < lengthBytes) {
      replies.endBatch();
      receive(() -> requests.fillPayload(lengthBytes));
      replies.beginBatch();
    }
    var payload = requests.buffer().slice(requests.position(), lengthBytes);
    if ((flags & NbdProtocol.CMD_FLAG_FUA) != 0) {
      return writeAsync(cookie, payload, bytes -> writeThrough(offset, bytes));
    }
    if (device.hasBlockingWrites() && (requests.available() > lengthBytes || !inFlight.isEmpty())) {
      return writeAsync(cookie, payload, bytes -> write(offset, bytes));
    }
    requests.consume(lengthBytes);
    return runInline(NbdCommand.WRITE, cookie, lengthBytes, () -> write(offset, payload));
  }

  /// Whether a payload should be received in a buffer of its own, which is aligned for direct I/O
  /// and can go to a worker without a copy.
  private boolean isWorthOwnBuffer(int lengthBytes) {
    return lengthBytes >= NbdRequestReader.LARGE_BYTES
        && device.hasBlockingWrites()
        && inFlight.canAcquirePayload(NativeBufferPool.sizeBytes(lengthBytes));
  }

  private @Nullable ReplyPayload write(long offset, MemorySegment payload) throws IOException {
    device.write(offset, payload);
    return null;
  }

  /// Handles a large write, using a dedicated buffer.
  private boolean writeLarge(int flags, long cookie, long offset, int lengthBytes)
      throws IOException, InterruptedException {
    replies.endBatch();
    if (!inFlight.acquirePayload(NativeBufferPool.sizeBytes(lengthBytes))) {
      inFlight.acquire();
      try {
        streamWrite(flags, cookie, offset, lengthBytes);
      } finally {
        inFlight.release(0);
      }
      replies.beginBatch();
      return true;
    }
    NativeBuffer buffer;
    try {
      buffer = allocatePayload(lengthBytes);
    } catch (OutOfMemoryError e) {
      fail(NbdCommand.WRITE, cookie, e);
      requests.skip(lengthBytes);
      replies.beginBatch();
      return true;
    }
    try {
      receive(() -> requests.read(buffer, lengthBytes));
      replies.beginBatch();
    } catch (IOException | RuntimeException | Error e) {
      releasePayload(buffer);
      throw e;
    }
    var payload = buffer.slice(0, lengthBytes);
    DeviceOperation operation =
        (flags & NbdProtocol.CMD_FLAG_FUA) != 0
            ? () -> writeThrough(offset, payload)
            : () -> write(offset, payload);
    if (device.hasBlockingWrites()) {
      runOnWorker(NbdCommand.WRITE, cookie, lengthBytes, () -> releasePayload(buffer), operation);
      return true;
    }
    try {
      return runInline(NbdCommand.WRITE, cookie, lengthBytes, operation);
    } finally {
      releasePayload(buffer);
    }
  }

  /// Streams a large write through the request buffer when no memory is available. Pieces are
  /// aligned so that most device blocks are written in full.
  private void streamWrite(int flags, long cookie, long offset, int lengthBytes)
      throws IOException {
    long end = offset + lengthBytes;
    for (long at = offset; at < end; ) {
      int piece = (int) Math.min(end - at, streamBytes - at % streamBytes);
      receive(() -> requests.fillPayload(piece));
      try {
        device.write(at, requests.buffer().slice(requests.position(), piece));
      } catch (IOException | RuntimeException | Error e) {
        requests.skip(end - at);
        fail(NbdCommand.WRITE, cookie, e);
        return;
      }
      requests.consume(piece);
      at += piece;
    }
    perform(NbdCommand.WRITE, cookie, lengthBytes, arrivalNanos, () -> flushIfFua(flags));
  }

  /// Allocates a payload buffer that is already accounted for. Releases the accounting on failure.
  private NativeBuffer allocatePayload(int lengthBytes) {
    try {
      return resources.pool().acquire(lengthBytes);
    } catch (RuntimeException | Error e) {
      inFlight.releasePayload(NativeBufferPool.sizeBytes(lengthBytes));
      throw e;
    }
  }

  private void releasePayload(NativeBuffer buffer) {
    resources.pool().release(buffer);
    inFlight.releasePayload(buffer.sizeBytes());
  }

  /// Copies the payload and writes it on a worker, so that later requests need not wait.
  private boolean writeAsync(long cookie, MemorySegment payload, WriteOperation writer)
      throws InterruptedException {
    int lengthBytes = (int) payload.byteSize();
    if (!acquirePayload(NativeBufferPool.sizeBytes(lengthBytes))) {
      requests.consume(lengthBytes);
      return runInline(NbdCommand.WRITE, cookie, lengthBytes, () -> writer.run(payload));
    }
    NativeBuffer copy;
    try {
      copy = allocatePayload(lengthBytes);
    } catch (OutOfMemoryError e) {
      requests.consume(lengthBytes);
      fail(NbdCommand.WRITE, cookie, e);
      return true;
    }
    MemorySegment.copy(payload, 0, copy.segment(), 0, lengthBytes);
    requests.consume(lengthBytes);
    runOnWorker(
        NbdCommand.WRITE,
        cookie,
        lengthBytes,
        () -> releasePayload(copy),
        () -> writer.run(copy.slice(0, lengthBytes)));
    return true;
  }

  private @Nullable ReplyPayload writeThrough(long offset, MemorySegment payload)
      throws IOException {
    device.writeThrough(offset, payload);
    return null;
  }

  private boolean flush(long cookie) throws InterruptedException {
    acquire(0);
    runOnWorker(
        NbdCommand.FLUSH,
        cookie,
        0,
        () -> inFlight.release(0),
        () -> flushIfFua(NbdProtocol.CMD_FLAG_FUA));
    return true;
  }

  private @Nullable ReplyPayload trim(int flags, long offset, long lengthBytes) throws IOException {
    if (trimZeroes) {
      return writeZeroes(flags, offset, lengthBytes);
    }
    device.discard(offset, lengthBytes);
    return flushIfFua(flags);
  }

  /// Only a FAST_ZERO request may fail as unsupported or slow; others fall back to writing zeroes.
  private @Nullable ReplyPayload writeZeroes(int flags, long offset, long lengthBytes)
      throws IOException {
    if ((flags & NbdProtocol.CMD_FLAG_FAST_ZERO) != 0
        && !device.zeroesByPunching(offset, lengthBytes)) {
      throw new StorageException.Unsupported("fast zeroing is not supported for this range");
    }
    var mode =
        (flags & NbdProtocol.CMD_FLAG_NO_HOLE) == 0
            ? WriteZeroesMode.MAY_PUNCH
            : WriteZeroesMode.KEEP_ALLOCATED;
    try {
      device.writeZeroes(offset, lengthBytes, mode);
    } catch (StorageException.Unsupported e) {
      if ((flags & NbdProtocol.CMD_FLAG_FAST_ZERO) != 0) {
        throw e;
      }
      writeExplicitZeroes(offset, lengthBytes);
    }
    return flushIfFua(flags);
  }

  private void writeExplicitZeroes(long offset, long lengthBytes) throws IOException {
    long end = offset + lengthBytes;
    for (long at = offset; at < end; at += ZEROES.byteSize()) {
      device.write(at, ZEROES.asSlice(0, Math.min(ZEROES.byteSize(), end - at)));
    }
  }

  private @Nullable ReplyPayload flushIfFua(int flags) throws IOException {
    if ((flags & NbdProtocol.CMD_FLAG_FUA) != 0) {
      device.flush();
    }
    return null;
  }

  /// CACHE is advisory, so it does nothing on a limited volume, or if no memory is available.
  private boolean cache(long cookie, long offset, long lengthBytes) throws InterruptedException {
    int heldBytes = NativeBufferPool.sizeBytes(CACHE_PIECE_BYTES);
    if (session.export().ioLimits().isLimited() || !acquire(heldBytes)) {
      reply(NbdCommand.CACHE, cookie, lengthBytes, null);
      return true;
    }
    return runInlineAndRelease(
        heldBytes, NbdCommand.CACHE, cookie, lengthBytes, () -> cache(offset, lengthBytes));
  }

  /// Caches the range by reading it.
  private @Nullable ReplyPayload cache(long offset, long lengthBytes) throws IOException {
    var buffer = resources.pool().acquire(CACHE_PIECE_BYTES);
    try {
      long end = offset + lengthBytes;
      for (long at = offset; at < end; at += CACHE_PIECE_BYTES) {
        device.read(at, buffer.slice(0, Math.min(CACHE_PIECE_BYTES, end - at)));
      }
    } finally {
      resources.pool().release(buffer);
    }
    return null;
  }

  private ReplyPayload blockStatus(int flags, long offset, long lengthBytes) throws IOException {
    boolean one = (flags & NbdProtocol.CMD_FLAG_REQ_ONE) != 0;
    var contexts = new ArrayList<BlockStatusReply>();
    for (var selected : session.contexts()) {
      contexts.add(BlockStatusReply.of(selected, offset, lengthBytes, one));
    }
    return new StatusPayload(contexts);
  }

  // The two paths for requests that may block.

  /// Like [#runInline], and then releases the `heldBytes` acquired for the request.
  private boolean runInlineAndRelease(
      long heldBytes,
      NbdCommand command,
      long cookie,
      long lengthBytes,
      DeviceOperation operation) {
    try {
      return runInline(command, cookie, lengthBytes, operation);
    } finally {
      inFlight.release(heldBytes);
    }
  }

  /// Runs an operation on the reader, monitored by the watchdog. Returns whether this thread is
  /// still the reader.
  private boolean runInline(
      NbdCommand command, long cookie, long lengthBytes, DeviceOperation operation) {
    if (!inFlight.canAcquirePayload(handoffBytes())) {
      replies.endBatch(); // no handoff is possible, so flush before blocking
      replies.beginBatch();
    }
    var used = requests.buffer();
    long arrived = arrivalNanos; // a handoff gives the field to another thread
    long since = beginSlow();
    ReplyPayload payload = null;
    Throwable failure = null;
    try {
      payload = operation.run();
    } catch (IOException | RuntimeException | Error e) {
      failure = e;
    }
    counters.recordLatency(command, failure == null ? lengthBytes : 0, arrived);
    boolean stillReader = endSlow(since);
    try {
      if (failure == null) {
        reply(command, cookie, lengthBytes, payload);
      } else {
        fail(command, cookie, failure);
      }
    } finally {
      if (!stillReader) {
        retire(used);
      }
    }
    return stillReader;
  }

  private long beginSlow() {
    long since = System.nanoTime() | 1; // 0 means "reading"
    slowSince.set(since);
    resources.watchdog().signalActivity();
    return since;
  }

  private boolean endSlow(long since) {
    return slowSince.compareAndSet(since, 0);
  }

  /// Releases the old reader's buffer after a handoff.
  private void retire(NativeBuffer used) {
    synchronized (requests) {
      resources.pool().release(used);
    }
    inFlight.releasePayload(used.sizeBytes());
  }

  /// Admits a request, flushing buffered replies before any wait. Returns false, with no effect, if
  /// the server-wide budget is exhausted.
  private boolean acquire(long heldBytes) throws InterruptedException {
    if (inFlight.tryAcquire(heldBytes)) {
      return true;
    }
    replies.endBatch();
    boolean acquired = inFlight.acquire(heldBytes);
    replies.beginBatch();
    return acquired;
  }

  /// Like [#acquire], for a write payload.
  private boolean acquirePayload(long heldBytes) throws InterruptedException {
    if (inFlight.tryAcquirePayload(heldBytes)) {
      return true;
    }
    replies.endBatch();
    boolean acquired = inFlight.acquirePayload(heldBytes);
    replies.beginBatch();
    return acquired;
  }

  /// Runs an operation on a worker. If none is available, the reader runs it instead of waiting for
  /// one, because the requests of other connections may hold them all indefinitely.
  ///
  /// @param cleanup releases the request's resources
  private void runOnWorker(
      NbdCommand command,
      long cookie,
      long lengthBytes,
      Runnable cleanup,
      DeviceOperation operation) {
    long arrived = arrivalNanos;
    long pendingSince = pendingSinceNanos();
    Runnable work =
        () -> {
          try {
            counters.io().markPending(pendingSince);
            perform(command, cookie, lengthBytes, arrived, operation);
          } finally {
            counters.io().clearPending();
            cleanup.run();
          }
        };
    try {
      resources.workers().execute(work);
    } catch (OutOfMemoryError | RejectedExecutionException _) {
      replies.endBatch();
      work.run();
      counters.io().markPending(pendingSince);
      replies.beginBatch();
    }
  }

  private void perform(
      NbdCommand command, long cookie, long lengthBytes, long arrived, DeviceOperation operation) {
    ReplyPayload payload;
    try {
      payload = operation.run();
    } catch (IOException | RuntimeException | Error e) {
      counters.recordLatency(command, 0, arrived);
      fail(command, cookie, e);
      return;
    }
    counters.recordLatency(command, lengthBytes, arrived);
    reply(command, cookie, lengthBytes, payload);
  }

  private void reply(
      NbdCommand command, long cookie, long lengthBytes, @Nullable ReplyPayload payload) {
    counters.recordSuccess(command, lengthBytes);
    switch (payload) {
      case null -> replies.sendSuccess(command, cookie);
      case StatusPayload(var contexts) -> {
        for (var context : contexts) {
          replies.sendStatus(cookie, context, context == contexts.getLast());
        }
      }
      case DataPayload(var buffer, int bytes) -> {
        replies.send(buffer, bytes);
        resources.pool().release(buffer);
      }
    }
  }

  /// Replies with an error. A device exception fails only this request, not the connection.
  private void fail(NbdCommand command, long cookie, Throwable failure) {
    if (failure instanceof StorageException.OutOfSpace && isRestarting.getAsBoolean()) {
      return; // the stop has ended its wait, so the client must resend it to the next server
    }
    counters.recordFailure(command);
    if (failure instanceof IOException known) {
      var message = known.getMessage();
      var text = message == null ? known.toString() : message;
      var error = NbdError.of(command, known);
      var level = counters.logThrottle().level(error, System.nanoTime());
      LOG.log(
          level, "{0} request on export \"{1}\" failed: {2}", command, session.exportName(), text);
      replies.sendError(cookie, error, text);
    } else {
      LOG.log(Level.ERROR, command + " of export \"" + session.exportName() + "\"", failure);
      var error = failure instanceof OutOfMemoryError ? NbdError.ENOMEM : NbdError.EIO;
      replies.sendError(cookie, error, "Internal server error; see the server's log");
    }
  }

  private void end() {
    replies.endBatch();
    try {
      inFlight.awaitIdle();
    } catch (InterruptedException e) {
      throw new AssertionError("a connection thread was unexpectedly interrupted", e);
    }
    requests.close();
    replies.close();
    resources.releaseStreamBudget(streamBytes);
    resources.throttle().removeIdle();
    onEnd.run();
  }
}
