package io.lumeo.nbd.server;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.ZeroMode;
import io.lumeo.nbd.protocol.Command;
import io.lumeo.nbd.protocol.NbdError;
import io.lumeo.nbd.protocol.Protocol;
import io.lumeo.nbd.protocol.RequestLayout;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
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
/// - Disk reads, flushes and FUA writes run concurrently on the [Workers].
/// - Writes, discards and similar requests usually take microseconds, less than waking a thread,
///   but sometimes a minute (when a pool waits for space, or the kernel throttles writers). The
///   reader runs them inline, monitored by the [Watch]. If one exceeds [#PATIENCE_NANOS], reading
///   is handed off to another thread, and the old one finishes that request. `slowSince`
///   arbitrates: both threads try to swap it to 0, and the winner is the reader.
///
/// ```
///            begin slow work           done first: swap to 0
///   READING ----------------> SLOW ----------------------------> READING
///                              |  watchdog first: swap to 0
///                              +----> another thread is READING; this one replies and exits
/// ```
///
/// **Memory.** [InFlight] accounts for each waiting request and buffer before the buffer is
/// acquired. At the limit the reader stops reading, which applies backpressure to the client. No
/// thread waits for memory while holding some; a handoff only tries to acquire it. No thread waits
/// for other connections' memory either, because a full pool or a client that reads no replies may
/// hold it indefinitely. The reader executes a request that gets no memory itself, through the
/// connection's own buffers.
final class Transmission {
  /// How long a reader may block before another thread takes over.
  static final long PATIENCE_NANOS = Duration.ofMillis(1).toNanos();

  /// The READ length from which holes are detected and not sent. For shorter reads the query costs
  /// more than it saves.
  static final int SPARSE_BYTES = 64 << 10;

  private static final int CACHE_PIECE_BYTES = 1 << 20;

  /// Written if a device does not support zeroing.
  private static final MemorySegment ZEROES = Arena.global().allocate(64 << 10, 4096).asReadOnly();

  private static final Refusal SHUTTING_DOWN =
      new Refusal(NbdError.ESHUTDOWN, "The server is shutting down");
  private static final System.Logger LOG = System.getLogger(Transmission.class.getName());

  private final Session session;
  private final BlockDevice device;
  private final Admission admission;
  private final Resources resources;
  private final ExportCounters counters;
  private final Runnable afterEnd;
  private final int streamBytes;
  private final RequestStream requests;
  private final ReplyStream replies;
  private final InFlight inFlight;
  private final HoleSearch holeSearch = new HoleSearch(); // used by the reader only
  private final ReadPace readPace = new ReadPace();
  private final AtomicLong slowSince = new AtomicLong();

  /// Whether a thread has been started to take over from the reader.
  private final AtomicBoolean relieving = new AtomicBoolean();

  private volatile @Nullable Thread reader;
  private volatile boolean draining;
  private volatile boolean ignoring;

  /// A device operation that may block. Returns the reply payload, or null for plain success.
  private interface Operation {
    @Nullable Payload run() throws IOException;
  }

  /// An [Operation] that writes these bytes.
  private interface Writing {
    @Nullable Payload run(MemorySegment bytes) throws IOException;
  }

  /// The content of a successful reply.
  sealed interface Payload {}

  /// A complete reply at the start of a pooled buffer.
  record Bytes(Buffer buffer, int lengthBytes) implements Payload {}

  /// @param contexts the status for each selected context
  private record Status(List<BlockStatus> contexts) implements Payload {}

  /// @param afterEnd called once, after reading has ended and the last request has completed
  Transmission(
      SocketChannel channel,
      Session session,
      Resources resources,
      ExportCounters counters,
      Runnable afterEnd) {
    this.session = session;
    this.device = session.export().device();
    this.admission = new Admission(session, resources.limits().payloadBytes());
    this.resources = resources;
    this.counters = counters;
    this.afterEnd = afterEnd;
    this.streamBytes = resources.takeStreams();
    try {
      this.requests = new RequestStream(channel, resources.pool(), streamBytes);
    } catch (RuntimeException | Error e) {
      resources.giveStreams(streamBytes);
      throw e;
    }
    try {
      this.replies =
          new ReplyStream(channel, resources.pool(), streamBytes, session.structuredReplies());
    } catch (RuntimeException | Error e) {
      requests.close();
      resources.giveStreams(streamBytes);
      throw e;
    }
    var limits = resources.limits();
    this.inFlight =
        new InFlight(
            limits.requestsPerConnection(),
            Math.max(limits.bytesPerConnection(), Resources.largestBuffer(limits)),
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
      throw new AssertionError("connection threads are never interrupted", e);
    } catch (RuntimeException | Error e) {
      LOG.log(Level.ERROR, "Dropping a client of export \"" + session.exportName() + "\"", e);
      if (!Thread.currentThread().equals(reader)) {
        return; // the connection ends when its reader does
      }
    }
    end();
  }

  /// Fails all later requests with ESHUTDOWN, or drops them without a reply.
  void drain(boolean unanswered) {
    ignoring = unanswered;
    draining = true;
  }

  /// Waits until no request is in flight. Returns false on timeout.
  boolean awaitDrained(Duration timeout) throws InterruptedException {
    return inFlight.awaitNone(timeout);
  }

  /// Whether the client has kept the connection waiting in the middle of a message for too long.
  boolean isStalled(long nowNanos) {
    long limitNanos = resources.limits().stall().toNanos();
    return requests.stall().exceeds(limitNanos, nowNanos)
        || replies.stall().exceeds(limitNanos, nowNanos);
  }

  /// Hands reading off to another thread if the reader has been blocked too long. Called by the
  /// watchdog.
  ///
  /// The new thread performs the switch, so the reader keeps its role if no thread can be started.
  void relieveReader(long nowNanos) {
    long since = slowSince.get();
    if (since == 0 || nowNanos - since < PATIENCE_NANOS || !relieving.compareAndSet(false, true)) {
      return;
    }
    if (!inFlight.tryEnterWithPayload(reliefBytes())) {
      relieving.set(false);
      return;
    }
    try {
      var next = takeCounted(streamBytes);
      try {
        resources.readers().execute(() -> takeOver(since, next));
      } catch (RuntimeException | Error e) {
        giveBack(next);
        throw e;
      }
    } catch (OutOfMemoryError _) {
      relieving.set(false); // the watchdog's next check retries
    } catch (RuntimeException | Error e) {
      relieving.set(false);
      throw e;
    }
  }

  /// Becomes the reader, unless the old reader has resumed in the meantime.
  private void takeOver(long since, Buffer next) {
    boolean won;
    synchronized (requests) { // the old reader must not free its buffer during the copy
      won = slowSince.compareAndSet(since, 0);
      if (won) {
        reader = Thread.currentThread();
        requests.moveTo(next);
      }
    }
    relieving.set(false);
    if (won) {
      run();
    } else {
      giveBack(next);
    }
  }

  /// Returns the memory that a handoff needs, because the old reader keeps its buffer.
  private int reliefBytes() {
    return BufferPool.sizeBytes(streamBytes);
  }

  /// Returns true if the client disconnected, false if another thread took over.
  private boolean serve() throws IOException, InterruptedException {
    reader = Thread.currentThread();
    replies.gather();
    while (true) {
      if (requests.available() < RequestLayout.BYTES) {
        replies.release();
        if (!requests.fillHeader(RequestLayout.BYTES)) {
          return true;
        }
        replies.gather();
      }
      var segment = requests.segment();
      int at = requests.position();
      int magic = RequestLayout.magic(segment, at);
      if (magic != RequestLayout.MAGIC) {
        throw new IOException("invalid request magic 0x%08x".formatted(magic));
      }
      int flags = RequestLayout.flags(segment, at);
      var command = Command.of(RequestLayout.type(segment, at));
      long cookie = RequestLayout.cookie(segment, at);
      long offset = RequestLayout.offset(segment, at);
      long lengthBytes = RequestLayout.lengthBytes(segment, at);
      requests.consume(RequestLayout.BYTES);
      if (command == Command.DISCONNECT) {
        return true;
      }
      if (!serve(command, flags, cookie, offset, lengthBytes)) {
        return false;
      }
    }
  }

  /// Serves one request. Returns whether this thread is still the reader.
  private boolean serve(
      @Nullable Command command, int flags, long cookie, long offset, long lengthBytes)
      throws IOException, InterruptedException {
    if (command == null) {
      replies.failure(cookie, NbdError.EINVAL, "Unknown command");
      return true;
    }
    var refusal = refusal(command, flags, offset, lengthBytes);
    if (refusal != null) {
      return refuse(command, cookie, lengthBytes, refusal);
    }
    return switch (command) {
      case READ -> read(flags, cookie, offset, (int) lengthBytes);
      case WRITE -> write(flags, cookie, offset, (int) lengthBytes);
      case FLUSH -> flush(cookie);
      case TRIM -> inPlace(command, cookie, lengthBytes, () -> trim(flags, offset, lengthBytes));
      case CACHE -> cache(cookie, offset, lengthBytes);
      case WRITE_ZEROES ->
          inPlace(command, cookie, lengthBytes, () -> writeZeroes(flags, offset, lengthBytes));
      case BLOCK_STATUS ->
          inPlace(command, cookie, lengthBytes, () -> blockStatus(flags, offset, lengthBytes));
      case DISCONNECT -> throw new AssertionError("a disconnect has no reply");
    };
  }

  private @Nullable Refusal refusal(Command command, int flags, long offset, long lengthBytes) {
    return draining ? SHUTTING_DOWN : admission.refusal(command, flags, offset, lengthBytes);
  }

  private boolean refuse(Command command, long cookie, long lengthBytes, Refusal refusal)
      throws IOException {
    if (!ignoring) {
      counters.failed(command);
      replies.failure(cookie, refusal.error(), refusal.message());
    }
    if (command == Command.WRITE) {
      replies.release();
      requests.skip(lengthBytes);
      replies.gather();
    }
    return true;
  }

  // The commands.

  private boolean read(int flags, long cookie, long offset, int lengthBytes)
      throws InterruptedException {
    if (lengthBytes == 0) {
      answer(Command.READ, cookie, 0, null);
      return true;
    }
    boolean mayFragment = (flags & Protocol.CMD_FLAG_DF) == 0 && session.structuredReplies();
    if (mayFragment && lengthBytes >= SPARSE_BYTES && holeSearch.isDue()) {
      return readSparse(cookie, offset, lengthBytes);
    }
    return readDense(cookie, offset, lengthBytes);
  }

  private boolean readDense(long cookie, long offset, int lengthBytes) throws InterruptedException {
    try {
      if (replies.tryRead(device, cookie, offset, lengthBytes)) {
        counters.succeeded(Command.READ, lengthBytes);
        return true;
      }
    } catch (IOException | RuntimeException | Error e) {
      fail(Command.READ, cookie, e);
      return true;
    }
    int heldBytes = readBytes(lengthBytes);
    if (!enter(heldBytes)) {
      readInPieces(cookie, offset, lengthBytes);
      return true;
    }
    Operation operation = () -> read(cookie, offset, lengthBytes);
    if (readPace.isFast()) {
      return inPlaceHolding(heldBytes, Command.READ, cookie, lengthBytes, operation);
    }
    execute(Command.READ, cookie, lengthBytes, () -> inFlight.leave(heldBytes), operation);
    return true;
  }

  private void readInPieces(long cookie, long offset, int lengthBytes) {
    try {
      replies.readInPieces(device, cookie, offset, lengthBytes);
      counters.succeeded(Command.READ, lengthBytes);
    } catch (IOException | RuntimeException | Error e) {
      fail(Command.READ, cookie, e);
    }
  }

  /// Returns the buffer size for a single-chunk READ reply.
  private int readBytes(int lengthBytes) {
    return BufferPool.sizeBytes(replies.readPrefixBytes() + lengthBytes);
  }

  private Payload read(long cookie, long offset, int lengthBytes) throws IOException {
    int prefixBytes = replies.readPrefixBytes();
    var buffer = resources.pool().take(prefixBytes + lengthBytes);
    try {
      long start = System.nanoTime();
      device.read(offset, buffer.slice(prefixBytes, lengthBytes));
      readPace.took(System.nanoTime() - start);
    } catch (IOException | RuntimeException | Error e) {
      resources.pool().give(buffer);
      throw e;
    }
    replies.writeReadPrefix(buffer.segment(), 0, cookie, offset, lengthBytes);
    return new Bytes(buffer, prefixBytes + lengthBytes);
  }

  /// Reads the data ranges and sends the rest as holes.
  private boolean readSparse(long cookie, long offset, int lengthBytes)
      throws InterruptedException {
    int heldBytes = readBytes(lengthBytes);
    if (!enter(heldBytes)) {
      return readDense(cookie, offset, lengthBytes);
    }
    var used = requests.buffer();
    long since = beginSlow();
    var map = SparseMap.of(device, offset, lengthBytes);
    boolean stillReads = endSlow(since);
    if (stillReads && !map.hasHoles()) {
      inFlight.leave(heldBytes);
      return readDense(cookie, offset, lengthBytes);
    }
    Operation operation =
        map.hasHoles()
            ? () -> map.read(device, cookie, resources.pool())
            : () -> read(cookie, offset, lengthBytes);
    if (stillReads) {
      holeSearch.found();
      int neededBytes = BufferPool.sizeBytes(map.replyBytes());
      inFlight.reduce(heldBytes - neededBytes);
      execute(Command.READ, cookie, lengthBytes, () -> inFlight.leave(neededBytes), operation);
      return true;
    }
    try {
      perform(Command.READ, cookie, lengthBytes, operation);
    } finally {
      retire(used);
      inFlight.leave(heldBytes);
    }
    return false;
  }

  private boolean write(int flags, long cookie, long offset, int lengthBytes)
      throws IOException, InterruptedException {
    if (lengthBytes > requests.buffer().sizeBytes()) {
      return writeLarge(flags, cookie, offset, lengthBytes);
    }
    if (requests.available() < lengthBytes) {
      replies.release();
      requests.fillPayload(lengthBytes);
      replies.gather();
    }
    var payload = requests.buffer().slice(requests.position(), lengthBytes);
    if ((flags & Protocol.CMD_FLAG_FUA) != 0) {
      return writeAside(cookie, payload, bytes -> writeThrough(offset, bytes));
    }
    if (device.isRemote() && (requests.available() > lengthBytes || !inFlight.isEmpty())) {
      return writeAside(cookie, payload, bytes -> write(offset, bytes));
    }
    requests.consume(lengthBytes);
    return inPlace(Command.WRITE, cookie, lengthBytes, () -> write(offset, payload));
  }

  private @Nullable Payload write(long offset, MemorySegment payload) throws IOException {
    device.write(offset, payload);
    return null;
  }

  /// Handles a write larger than the request buffer, using a dedicated buffer.
  private boolean writeLarge(int flags, long cookie, long offset, int lengthBytes)
      throws IOException, InterruptedException {
    replies.release();
    if (!inFlight.enterWithPayload(BufferPool.sizeBytes(lengthBytes))) {
      inFlight.enter();
      try {
        writeInPieces(flags, cookie, offset, lengthBytes);
      } finally {
        inFlight.leave(0);
      }
      replies.gather();
      return true;
    }
    Buffer buffer;
    try {
      buffer = takeCounted(lengthBytes);
    } catch (OutOfMemoryError e) {
      fail(Command.WRITE, cookie, e);
      requests.skip(lengthBytes);
      replies.gather();
      return true;
    }
    try {
      requests.read(buffer, lengthBytes);
      replies.gather();
    } catch (IOException | RuntimeException | Error e) {
      giveBack(buffer);
      throw e;
    }
    var payload = buffer.slice(0, lengthBytes);
    Operation operation =
        (flags & Protocol.CMD_FLAG_FUA) != 0
            ? () -> writeThrough(offset, payload)
            : () -> write(offset, payload);
    if (device.isRemote()) {
      execute(Command.WRITE, cookie, lengthBytes, () -> giveBack(buffer), operation);
      return true;
    }
    try {
      return inPlace(Command.WRITE, cookie, lengthBytes, operation);
    } finally {
      giveBack(buffer);
    }
  }

  /// Streams a large write through the request buffer when no memory is available. Pieces are
  /// aligned so that most device blocks are written in full.
  private void writeInPieces(int flags, long cookie, long offset, int lengthBytes)
      throws IOException {
    long end = offset + lengthBytes;
    for (long at = offset; at < end; ) {
      int piece = (int) Math.min(end - at, streamBytes - at % streamBytes);
      requests.fillPayload(piece);
      try {
        device.write(at, requests.buffer().slice(requests.position(), piece));
      } catch (IOException | RuntimeException | Error e) {
        requests.skip(end - at);
        fail(Command.WRITE, cookie, e);
        return;
      }
      requests.consume(piece);
      at += piece;
    }
    perform(Command.WRITE, cookie, lengthBytes, () -> flushIfAsked(flags));
  }

  /// Allocates a payload buffer that is already accounted for. Releases the accounting on failure.
  private Buffer takeCounted(int lengthBytes) {
    try {
      return resources.pool().take(lengthBytes);
    } catch (RuntimeException | Error e) {
      inFlight.leaveWithPayload(BufferPool.sizeBytes(lengthBytes));
      throw e;
    }
  }

  private void giveBack(Buffer buffer) {
    resources.pool().give(buffer);
    inFlight.leaveWithPayload(buffer.sizeBytes());
  }

  /// Copies the payload and writes it on a worker, so that later requests need not wait.
  private boolean writeAside(long cookie, MemorySegment payload, Writing writing)
      throws InterruptedException {
    int lengthBytes = (int) payload.byteSize();
    if (!enterWithPayload(BufferPool.sizeBytes(lengthBytes))) {
      requests.consume(lengthBytes);
      return inPlace(Command.WRITE, cookie, lengthBytes, () -> writing.run(payload));
    }
    Buffer copy;
    try {
      copy = takeCounted(lengthBytes);
    } catch (OutOfMemoryError e) {
      requests.consume(lengthBytes);
      fail(Command.WRITE, cookie, e);
      return true;
    }
    MemorySegment.copy(payload, 0, copy.segment(), 0, lengthBytes);
    requests.consume(lengthBytes);
    execute(
        Command.WRITE,
        cookie,
        lengthBytes,
        () -> giveBack(copy),
        () -> writing.run(copy.slice(0, lengthBytes)));
    return true;
  }

  private @Nullable Payload writeThrough(long offset, MemorySegment payload) throws IOException {
    device.writeThrough(offset, payload);
    return null;
  }

  private boolean flush(long cookie) throws InterruptedException {
    enter(0);
    execute(
        Command.FLUSH,
        cookie,
        0,
        () -> inFlight.leave(0),
        () -> flushIfAsked(Protocol.CMD_FLAG_FUA));
    return true;
  }

  private @Nullable Payload trim(int flags, long offset, long lengthBytes) throws IOException {
    device.discard(offset, lengthBytes);
    return flushIfAsked(flags);
  }

  /// Only a FAST_ZERO request may fail as unsupported or slow; others fall back to writing zeroes.
  private @Nullable Payload writeZeroes(int flags, long offset, long lengthBytes)
      throws IOException {
    if ((flags & Protocol.CMD_FLAG_FAST_ZERO) != 0
        && !device.zeroesByPunching(offset, lengthBytes)) {
      throw new StorageException.Unsupported("fast zeroing is not supported for this range");
    }
    var mode =
        (flags & Protocol.CMD_FLAG_NO_HOLE) == 0 ? ZeroMode.MAY_PUNCH : ZeroMode.KEEP_ALLOCATED;
    try {
      device.writeZeroes(offset, lengthBytes, mode);
    } catch (StorageException.Unsupported e) {
      if ((flags & Protocol.CMD_FLAG_FAST_ZERO) != 0) {
        throw e;
      }
      writeZeroesOut(offset, lengthBytes);
    }
    return flushIfAsked(flags);
  }

  private void writeZeroesOut(long offset, long lengthBytes) throws IOException {
    long end = offset + lengthBytes;
    for (long at = offset; at < end; at += ZEROES.byteSize()) {
      device.write(at, ZEROES.asSlice(0, Math.min(ZEROES.byteSize(), end - at)));
    }
  }

  private @Nullable Payload flushIfAsked(int flags) throws IOException {
    if ((flags & Protocol.CMD_FLAG_FUA) != 0) {
      device.flush();
    }
    return null;
  }

  /// CACHE is advisory, so it does nothing if no memory is available.
  private boolean cache(long cookie, long offset, long lengthBytes) throws InterruptedException {
    int heldBytes = BufferPool.sizeBytes(CACHE_PIECE_BYTES);
    if (!enter(heldBytes)) {
      answer(Command.CACHE, cookie, lengthBytes, null);
      return true;
    }
    return inPlaceHolding(
        heldBytes, Command.CACHE, cookie, lengthBytes, () -> cache(offset, lengthBytes));
  }

  /// Caches the range by reading it.
  private @Nullable Payload cache(long offset, long lengthBytes) throws IOException {
    var buffer = resources.pool().take(CACHE_PIECE_BYTES);
    try {
      long end = offset + lengthBytes;
      for (long at = offset; at < end; at += CACHE_PIECE_BYTES) {
        device.read(at, buffer.slice(0, Math.min(CACHE_PIECE_BYTES, end - at)));
      }
    } finally {
      resources.pool().give(buffer);
    }
    return null;
  }

  private Payload blockStatus(int flags, long offset, long lengthBytes) throws IOException {
    boolean one = (flags & Protocol.CMD_FLAG_REQ_ONE) != 0;
    var contexts = new ArrayList<BlockStatus>();
    for (var selected : session.contexts()) {
      contexts.add(BlockStatus.of(selected, offset, lengthBytes, one));
    }
    return new Status(contexts);
  }

  // The two paths for requests that may block.

  /// Like [#inPlace], and then releases the `heldBytes` acquired for the request.
  private boolean inPlaceHolding(
      long heldBytes, Command command, long cookie, long lengthBytes, Operation operation) {
    try {
      return inPlace(command, cookie, lengthBytes, operation);
    } finally {
      inFlight.leave(heldBytes);
    }
  }

  /// Runs an operation on the reader, monitored by the watchdog. Returns whether this thread is
  /// still the reader.
  private boolean inPlace(Command command, long cookie, long lengthBytes, Operation operation) {
    if (!inFlight.hasRoomForPayload(reliefBytes())) {
      replies.release(); // no handoff is possible, so flush before blocking
      replies.gather();
    }
    var used = requests.buffer();
    long since = beginSlow();
    Payload payload = null;
    Throwable failure = null;
    try {
      payload = operation.run();
    } catch (IOException | RuntimeException | Error e) {
      failure = e;
    }
    boolean stillReads = endSlow(since);
    try {
      if (failure == null) {
        answer(command, cookie, lengthBytes, payload);
      } else {
        fail(command, cookie, failure);
      }
    } finally {
      if (!stillReads) {
        retire(used);
      }
    }
    return stillReads;
  }

  private long beginSlow() {
    long since = System.nanoTime() | 1; // 0 means "reading"
    slowSince.set(since);
    resources.watch().notice();
    return since;
  }

  private boolean endSlow(long since) {
    return slowSince.compareAndSet(since, 0);
  }

  /// Releases the old reader's buffer after a handoff.
  private void retire(Buffer used) {
    synchronized (requests) {
      resources.pool().give(used);
    }
    inFlight.leaveWithPayload(used.sizeBytes());
  }

  /// Admits a request, flushing buffered replies before any wait. Returns false, with no effect, if
  /// the server-wide budget is exhausted.
  private boolean enter(long heldBytes) throws InterruptedException {
    if (inFlight.tryEnter(heldBytes)) {
      return true;
    }
    replies.release();
    boolean entered = inFlight.enter(heldBytes);
    replies.gather();
    return entered;
  }

  /// Like [#enter], for a write payload.
  private boolean enterWithPayload(long heldBytes) throws InterruptedException {
    if (inFlight.tryEnterWithPayload(heldBytes)) {
      return true;
    }
    replies.release();
    boolean entered = inFlight.enterWithPayload(heldBytes);
    replies.gather();
    return entered;
  }

  /// Runs an operation on a worker.
  ///
  /// @param afterwards releases the request's resources, whether or not it ran
  private void execute(
      Command command, long cookie, long lengthBytes, Runnable afterwards, Operation operation) {
    try {
      resources
          .workers()
          .execute(() -> {
            try {
              perform(command, cookie, lengthBytes, operation);
            } finally {
              afterwards.run();
            }
          });
    } catch (OutOfMemoryError e) {
      afterwards.run(); // no worker could be started
      fail(command, cookie, e);
    }
  }

  private void perform(Command command, long cookie, long lengthBytes, Operation operation) {
    Payload payload;
    try {
      payload = operation.run();
    } catch (IOException | RuntimeException | Error e) {
      fail(command, cookie, e);
      return;
    }
    answer(command, cookie, lengthBytes, payload);
  }

  private void answer(Command command, long cookie, long lengthBytes, @Nullable Payload payload) {
    counters.succeeded(command, lengthBytes);
    switch (payload) {
      case null -> replies.success(command, cookie);
      case Status(var contexts) -> {
        for (var context : contexts) {
          replies.status(cookie, context, context == contexts.getLast());
        }
      }
      case Bytes(var buffer, int bytes) -> {
        replies.send(buffer, bytes);
        resources.pool().give(buffer);
      }
    }
  }

  /// Replies with an error. A device exception fails only this request, not the connection.
  private void fail(Command command, long cookie, Throwable failure) {
    counters.failed(command);
    if (failure instanceof IOException known) {
      var message = known.getMessage();
      var text = message == null ? known.toString() : message;
      var error = NbdError.of(command, known);
      var level = counters.failureLog().level(error, System.nanoTime());
      LOG.log(level, "{0} of export \"{1}\" failed: {2}", command, session.exportName(), text);
      replies.failure(cookie, error, text);
    } else {
      LOG.log(Level.ERROR, command + " of export \"" + session.exportName() + "\"", failure);
      var error = failure instanceof OutOfMemoryError ? NbdError.ENOMEM : NbdError.EIO;
      replies.failure(cookie, error, "Internal server error; see the server's log");
    }
  }

  private void end() {
    replies.release();
    try {
      inFlight.awaitNone();
    } catch (InterruptedException e) {
      throw new AssertionError("connection threads are never interrupted", e);
    }
    requests.close();
    replies.close();
    resources.giveStreams(streamBytes);
    afterEnd.run();
  }
}
