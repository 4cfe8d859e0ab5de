package io.lumeo.nbd.server;

import io.lumeo.block.StorageException;
import io.lumeo.block.aio.NativeBufferPool;
import io.lumeo.nbd.protocol.NbdCommand;
import io.lumeo.nbd.protocol.NbdError;
import io.lumeo.nbd.protocol.NbdProtocol;
import io.lumeo.nbd.protocol.NbdReplyChunkLayout;
import io.lumeo.nbd.protocol.NbdSimpleReplyLayout;
import io.lumeo.nbd.protocol.NbdStringCodec;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.BooleanSupplier;

/// Ends the requests of a connection: counts them, encodes their replies and releases what they
/// hold. Thread-safe.
final class NbdResponder {
  private static final System.Logger LOG = System.getLogger(NbdResponder.class.getName());

  private final NbdHandshakeResult session;
  private final NbdReplyWriter replies;
  private final InFlightRequestLimiter inFlight;
  private final NativeBufferPool pool;
  private final NbdExportCounters counters;
  private final BooleanSupplier isRestarting;

  NbdResponder(
      NbdHandshakeResult session,
      NbdReplyWriter replies,
      InFlightRequestLimiter inFlight,
      NativeBufferPool pool,
      NbdExportCounters counters,
      BooleanSupplier isRestarting) {
    this.session = session;
    this.replies = replies;
    this.inFlight = inFlight;
    this.pool = pool;
    this.counters = counters;
    this.isRestarting = isRestarting;
  }

  /// Counts a request as pending, once it waits for neither its client nor an I/O limit.
  void markPending(NbdRequest request) {
    counters.io().markPending(request, System.nanoTime());
  }

  void clearPending(NbdRequest request) {
    counters.io().clearPending(request);
  }

  /// Replies to a command other than READ, or to an empty READ.
  void succeed(NbdRequest request) {
    boolean isChunk = session.structuredReplies() && request.command == NbdCommand.READ;
    var reply = new byte[isChunk ? NbdReplyChunkLayout.BYTES : NbdSimpleReplyLayout.BYTES];
    var segment = MemorySegment.ofArray(reply);
    if (isChunk) {
      NbdReplyChunkLayout.write(
          segment, 0, NbdProtocol.CHUNK_FLAG_DONE, NbdProtocol.CHUNK_NONE, request.cookie, 0);
    } else {
      NbdSimpleReplyLayout.write(segment, 0, 0, request.cookie);
    }
    recordSuccess(request);
    replies.send(reply);
    release(request);
  }

  /// Replies to a READ whose buffer has its data.
  void sendData(NbdRequest request) {
    sendBuffer(request, withHeader(request, (int) request.lengthBytes));
  }

  /// Sends a complete reply that is in the request's buffer.
  void sendBuffer(NbdRequest request, ByteBuffer reply) {
    recordSuccess(request);
    replies.send(reply, () -> release(request));
  }

  /// Sends the piece of a streamed READ that is in its buffer.
  ///
  /// @param next runs when the buffer is free for the next piece, if there is one
  void sendPiece(NbdRequest request, long doneBytes, int pieceBytes, Runnable next) {
    var piece =
        doneBytes == 0
            ? withHeader(request, pieceBytes)
            : request
                .requireBuffer()
                .bytes(NbdRequest.DATA_OFFSET, NbdRequest.DATA_OFFSET + pieceBytes);
    boolean isLast = doneBytes + pieceBytes == request.lengthBytes;
    if (isLast) {
      recordSuccess(request);
    }
    replies.sendPiece(
        piece,
        isLast,
        () -> {
          if (isLast || replies.isBroken()) {
            release(request);
          } else {
            next.run();
          }
        });
  }

  /// @param contexts the status for each selected context
  void sendStatus(NbdRequest request, List<BlockStatusReply> contexts) {
    var reply = new byte[contexts.stream().mapToInt(BlockStatusReply::replyBytes).sum()];
    int at = 0;
    for (var context : contexts) {
      context.write(
          MemorySegment.ofArray(reply), at, request.cookie, context == contexts.getLast());
      at += context.replyBytes();
    }
    recordSuccess(request);
    replies.send(reply);
    release(request);
  }

  /// Replies with an error. A device exception fails only this request, not the connection.
  void fail(NbdRequest request, Throwable failure) {
    var command = request.command;
    try {
      counters.recordLatency(command, 0, request.arrivalNanos);
      if (failure instanceof StorageException.OutOfSpace && isRestarting.getAsBoolean()) {
        return; // the stop has ended its wait, so the client must resend it to the next server
      }
      counters.recordFailure(command);
      if (failure instanceof IOException known) {
        var text = known.getMessage() == null ? known.toString() : known.getMessage();
        var error = NbdError.of(command, known);
        var level = counters.logThrottle().level(error, System.nanoTime());
        LOG.log(
            level,
            "{0} request on export \"{1}\" failed: {2}",
            command,
            session.exportName(),
            text);
        sendError(request.cookie, error, text);
      } else {
        LOG.log(Level.ERROR, command + " of export \"" + session.exportName() + "\"", failure);
        var error = failure instanceof OutOfMemoryError ? NbdError.ENOMEM : NbdError.EIO;
        sendError(request.cookie, error, "Internal server error; see the server's log");
      }
    } finally {
      release(request);
    }
  }

  /// Replies to a request that was not admitted.
  void reject(NbdRequest request, NbdRequestRejection rejection) {
    counters.recordFailure(request.command);
    sendError(request.cookie, rejection.error(), rejection.message());
  }

  /// Sends an error reply, with the message if structured replies are enabled.
  void sendError(long cookie, NbdError error, String message) {
    if (!session.structuredReplies()) {
      var reply = new byte[NbdSimpleReplyLayout.BYTES];
      NbdSimpleReplyLayout.write(MemorySegment.ofArray(reply), 0, error.code(), cookie);
      replies.send(reply);
      return;
    }
    var text = NbdStringCodec.encodeTruncated(message);
    var reply = new byte[NbdReplyChunkLayout.ERROR_PREFIX_BYTES + text.length];
    NbdReplyChunkLayout.writeErrorPrefix(
        MemorySegment.ofArray(reply),
        0,
        NbdProtocol.CHUNK_FLAG_DONE,
        cookie,
        error.code(),
        text.length);
    System.arraycopy(text, 0, reply, NbdReplyChunkLayout.ERROR_PREFIX_BYTES, text.length);
    replies.send(reply);
  }

  /// Ends an admitted request, without a reply of its own. Idempotent.
  void release(NbdRequest request) {
    if (request.isReleased) {
      return;
    }
    request.isReleased = true;
    clearPending(request);
    if (request.buffer != null) {
      pool.release(request.buffer);
      request.buffer = null;
    }
    inFlight.release(request);
  }

  private void recordSuccess(NbdRequest request) {
    clearPending(request);
    counters.recordSuccess(request.command, request.lengthBytes);
    counters.recordLatency(request.command, request.lengthBytes, request.arrivalNanos);
  }

  /// Puts the header of a single-chunk READ reply before the data.
  private ByteBuffer withHeader(NbdRequest request, int dataBytes) {
    var buffer = request.requireBuffer();
    int start;
    if (session.structuredReplies()) {
      start = NbdRequest.DATA_OFFSET - NbdReplyChunkLayout.DATA_PREFIX_BYTES;
      NbdReplyChunkLayout.writeDataPrefix(
          buffer.segment(),
          start,
          NbdProtocol.CHUNK_FLAG_DONE,
          request.cookie,
          request.offset,
          request.lengthBytes);
    } else {
      start = NbdRequest.DATA_OFFSET - NbdSimpleReplyLayout.BYTES;
      NbdSimpleReplyLayout.write(buffer.segment(), start, 0, request.cookie);
    }
    return buffer.bytes(start, NbdRequest.DATA_OFFSET + dataBytes);
  }
}
