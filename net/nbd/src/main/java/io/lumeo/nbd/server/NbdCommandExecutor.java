package io.lumeo.nbd.server;

import static io.lumeo.nbd.protocol.NbdProtocol.CMD_FLAG_DF;
import static io.lumeo.nbd.protocol.NbdProtocol.CMD_FLAG_FAST_ZERO;
import static io.lumeo.nbd.protocol.NbdProtocol.CMD_FLAG_FUA;
import static io.lumeo.nbd.protocol.NbdProtocol.CMD_FLAG_NO_HOLE;
import static io.lumeo.nbd.protocol.NbdProtocol.CMD_FLAG_REQ_ONE;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.block.aio.IoCompletion;
import io.lumeo.block.aio.IoQueue;
import io.lumeo.block.aio.IoQueue.Direction;
import io.lumeo.block.aio.NativeBufferPool;
import io.lumeo.nbd.protocol.NbdCommand;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;

/// Performs the admitted requests of one connection on its device. A read or write is first
/// [submitted][BlockDevice#submit], and takes a blocking call only if that does not complete it.
/// Thread-safe.
final class NbdCommandExecutor {
  /// The READ length from which holes are detected and not sent. For shorter reads the query costs
  /// more than it saves.
  static final int SPARSE_BYTES = 64 << 10;

  /// Written if a device does not support zeroing.
  private static final MemorySegment ZEROES = Arena.global().allocate(64 << 10, 4096).asReadOnly();

  private static final System.Logger LOG = System.getLogger(NbdCommandExecutor.class.getName());

  private final NbdRequestProcessor.Target target;
  private final BlockDevice device;
  private final IoQueue queue;
  private final NbdCallDispatcher calls;
  private final NbdResponder responder;
  private final NativeBufferPool pool;
  private final Runnable disconnect;
  private final HoleSearchBackoff holeSearch = new HoleSearchBackoff();

  /// A step of a request, which either ends it or passes it on.
  @FunctionalInterface
  private interface Step {
    void run() throws IOException;
  }

  NbdCommandExecutor(
      NbdRequestProcessor.Target target,
      IoQueue queue,
      NbdCallDispatcher calls,
      NbdResponder responder,
      NativeBufferPool pool,
      Runnable disconnect) {
    this.target = target;
    this.device = target.device();
    this.queue = queue;
    this.calls = calls;
    this.responder = responder;
    this.pool = pool;
    this.disconnect = disconnect;
  }

  /// Starts a request, which has its payload. Does not block.
  void start(NbdRequest request) {
    responder.markPending(request);
    switch (request.command) {
      case READ -> calls.runOnLoop(guarded(request, () -> read(request)));
      case WRITE -> startWrite(request);
      case FLUSH -> calls.run(request.command, true, guarded(request, () -> flush(request)));
      case TRIM -> change(request, () -> trim(request));
      case WRITE_ZEROES -> change(request, () -> writeZeroes(request));
      case CACHE -> calls.run(request.command, true, guarded(request, () -> cache(request)));
      case BLOCK_STATUS ->
          calls.run(request.command, false, guarded(request, () -> blockStatus(request)));
      case DISCONNECT -> throw new AssertionError("a disconnect has no reply");
    }
  }

  /// Writes the piece of a streamed WRITE that is in its buffer, and replies after the last one.
  ///
  /// @param next runs when the buffer is free
  void writePiece(NbdRequest request, long doneBytes, int pieceBytes, Runnable next) {
    responder.markPending(request);
    calls.runOnWorker(() -> {
      try {
        if (request.failure == null) {
          device.write(request.offset + doneBytes, request.data(pieceBytes));
        }
      } catch (IOException | RuntimeException | Error e) {
        request.failure = e;
      }
      if (doneBytes + pieceBytes < request.lengthBytes) {
        responder.clearPending(request);
      } else if (request.failure != null) {
        responder.fail(request, request.failure);
      } else {
        guarded(request, () -> completeChange(request)).run();
      }
      next.run();
    });
  }

  private void read(NbdRequest request) {
    if (request.lengthBytes == 0) {
      responder.succeed(request);
    } else if (request.pieceBytes(0) < request.lengthBytes) {
      request.buffer = pool.acquire(request.bufferBytes());
      readPiece(request, 0);
    } else if (request.lengthBytes >= SPARSE_BYTES
        && target.session().structuredReplies()
        && !request.has(CMD_FLAG_DF)
        && holeSearch.isDue()) {
      calls.run(NbdCommand.BLOCK_STATUS, false, guarded(request, () -> findHoles(request)));
    } else {
      readDense(request);
    }
  }

  private void readDense(NbdRequest request) {
    request.buffer = pool.acquire(request.bufferBytes());
    var data = request.data(request.lengthBytes);
    submit(Direction.READ, request, data);
  }

  private void submit(Direction direction, NbdRequest request, MemorySegment data) {
    boolean isRead = direction == Direction.READ;
    Step reply = isRead ? () -> responder.sendData(request) : () -> responder.succeed(request);
    Step blocking =
        () -> {
          if (isRead) {
            device.read(request.offset, data);
          } else {
            device.write(request.offset, data);
          }
          reply.run();
        };
    Step repeat =
        () ->
            calls.run(
                request.command, isRead || device.hasBlockingWrites(), guarded(request, blocking));
    device.submit(
        direction,
        request.offset,
        data,
        queue,
        result -> guarded(request, () -> (result.needsRepeat() ? repeat : reply).run()).run());
  }

  private void findHoles(NbdRequest request) {
    var map = SparseReadMap.of(device, request.offset, (int) request.lengthBytes);
    holeSearch.record(map.hasHoles());
    if (map.hasHoles()) {
      calls.run(request.command, true, guarded(request, () -> readSparse(request, map)));
    } else {
      readDense(request);
    }
  }

  private void readSparse(NbdRequest request, SparseReadMap map) throws IOException {
    var buffer = pool.acquire(map.replyBytes());
    request.buffer = buffer;
    responder.sendBuffer(request, buffer.bytes(0, map.read(device, request.cookie, buffer)));
  }

  private void readPiece(NbdRequest request, long doneBytes) {
    int pieceBytes = request.pieceBytes(doneBytes);
    long offset = request.offset + doneBytes;
    var data = request.data(pieceBytes);
    Step send =
        () -> {
          responder.clearPending(request);
          responder.sendPiece(
              request, doneBytes, pieceBytes, () -> readPiece(request, doneBytes + pieceBytes));
        };
    Step blocking =
        () -> {
          device.read(offset, data);
          send.run();
        };
    Step repeat = () -> calls.runOnWorker(guardedPiece(request, doneBytes, blocking));
    IoCompletion done =
        result ->
            guardedPiece(request, doneBytes, () -> (result.needsRepeat() ? repeat : send).run())
                .run();
    responder.markPending(request);
    calls.runOnLoop(
        guardedPiece(
            request, doneBytes, () -> device.submit(Direction.READ, offset, data, queue, done)));
  }

  /// A failure after the first piece closes the connection, because the header has announced the
  /// full length.
  private Runnable guardedPiece(NbdRequest request, long doneBytes, Step step) {
    if (doneBytes == 0) {
      return guarded(request, step);
    }
    return () -> {
      try {
        step.run();
      } catch (IOException | RuntimeException | Error e) {
        LOG.log(Level.WARNING, "Dropping a client: a read failed in the middle of its reply", e);
        disconnect.run();
        responder.release(request);
      }
    };
  }

  private void startWrite(NbdRequest request) {
    var data = request.data(request.lengthBytes);
    if (request.has(CMD_FLAG_FUA)) {
      calls.runOnWorker(
          guarded(
              request,
              () -> {
                device.writeThrough(request.offset, data);
                responder.succeed(request);
              }));
    } else {
      calls.runOnLoop(guarded(request, () -> submit(Direction.WRITE, request, data)));
    }
  }

  private void flush(NbdRequest request) throws IOException {
    device.flush();
    responder.succeed(request);
  }

  private void change(NbdRequest request, Step change) {
    calls.run(
        request.command,
        false,
        guarded(
            request,
            () -> {
              change.run();
              completeChange(request);
            }));
  }

  private void completeChange(NbdRequest request) throws IOException {
    if (request.has(CMD_FLAG_FUA)) {
      device.flush();
    }
    responder.succeed(request);
  }

  private void trim(NbdRequest request) throws IOException {
    if (target.trimZeroes()) {
      writeZeroes(request);
    } else {
      device.discard(request.offset, request.lengthBytes);
    }
  }

  /// Only a FAST_ZERO request may fail as unsupported or slow; others fall back to writing zeroes.
  private void writeZeroes(NbdRequest request) throws IOException {
    boolean mustBeFast = request.has(CMD_FLAG_FAST_ZERO);
    if (mustBeFast && !device.zeroesByPunching(request.offset, request.lengthBytes)) {
      throw new StorageException.Unsupported("fast zeroing is not supported for this range");
    }
    var mode =
        request.has(CMD_FLAG_NO_HOLE) ? WriteZeroesMode.KEEP_ALLOCATED : WriteZeroesMode.MAY_PUNCH;
    try {
      device.writeZeroes(request.offset, request.lengthBytes, mode);
    } catch (StorageException.Unsupported e) {
      if (mustBeFast) {
        throw e;
      }
      long end = request.offset + request.lengthBytes;
      for (long at = request.offset; at < end; at += ZEROES.byteSize()) {
        device.write(at, ZEROES.asSlice(0, Math.min(ZEROES.byteSize(), end - at)));
      }
    }
  }

  /// Caches the range by reading it. CACHE is advisory, so it does nothing on a limited volume, or
  /// if memory is short.
  private void cache(NbdRequest request) throws IOException {
    if (!request.isStreamed && !target.session().export().ioLimits().isLimited()) {
      request.buffer = pool.acquire(request.bufferBytes());
      long end = request.offset + request.lengthBytes;
      for (long at = request.offset; at < end; at += NbdRequest.PIECE_BYTES) {
        device.read(at, request.data(Math.min(NbdRequest.PIECE_BYTES, end - at)));
      }
    }
    responder.succeed(request);
  }

  private void blockStatus(NbdRequest request) throws IOException {
    var contexts = new ArrayList<BlockStatusReply>();
    for (var selected : target.session().contexts()) {
      contexts.add(
          BlockStatusReply.of(
              selected, request.offset, request.lengthBytes, request.has(CMD_FLAG_REQ_ONE)));
    }
    responder.sendStatus(request, contexts);
  }

  private Runnable guarded(NbdRequest request, Step step) {
    return () -> {
      try {
        step.run();
      } catch (IOException | RuntimeException | Error e) {
        responder.fail(request, e);
      }
    };
  }
}
