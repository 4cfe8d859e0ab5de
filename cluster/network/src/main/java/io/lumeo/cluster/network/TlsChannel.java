package io.lumeo.cluster.network;

import io.lumeo.block.aio.Payload;
import io.netty.util.ReferenceCountUtil;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.ClosedChannelException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReentrantLock;
import java.util.regex.Pattern;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLPeerUnverifiedException;

/// TLS on a socket. Large native buffers are encrypted and decrypted where they are; small and heap
/// buffers are gathered into records first. One thread may read while another writes.
final class TlsChannel implements ByteChannel {
  private static final int RECORD_BYTES = 16 << 10;

  /// More than an engine needs for the largest record, whether encrypted or not.
  private static final int RECORD_SPACE_BYTES = 20 << 10;

  /// The most that one system call transfers.
  private static final int BATCH_BYTES = 108 << 10;

  /// How BoringSSL names an alert that it has received.
  private static final Pattern ALERT = Pattern.compile("V\\d_ALERT_(\\w+)");

  private final NodeSocket socket;
  private final SSLEngine engine;
  private final Payload memory = Payload.allocate(2 * (BATCH_BYTES + RECORD_SPACE_BYTES), 0);
  private final LongAdder transferredBytes = new LongAdder();

  // Guarded by `reading`, and ready to be read from.
  private final ReentrantLock reading = new ReentrantLock();
  private final ByteBuffer received;
  private final ByteBuffer decrypted;

  // Guarded by `writing`, and ready to be written to.
  private final ReentrantLock writing = new ReentrantLock();
  private final ByteBuffer gathered;
  private final ByteBuffer encrypted;

  /// Set under both locks.
  private boolean closed;

  TlsChannel(NodeSocket socket, SSLEngine engine) {
    this.socket = socket;
    this.engine = engine;
    var buffers = memory.segment().asByteBuffer();
    this.received = buffers.slice(0, BATCH_BYTES).flip();
    this.encrypted = buffers.slice(BATCH_BYTES, BATCH_BYTES);
    this.decrypted = buffers.slice(2 * BATCH_BYTES, RECORD_SPACE_BYTES).flip();
    this.gathered = buffers.slice(2 * BATCH_BYTES + RECORD_SPACE_BYTES, RECORD_BYTES);
  }

  /// Authenticates both ends. No other thread may use or close the channel meanwhile.
  ///
  /// @throws SSLHandshakeException if either end refuses the other
  void handshake() throws IOException {
    try {
      engine.beginHandshake();
      while (continueHandshake()) {
        send();
      }
    } catch (SSLException e) {
      sendAlert(e);
      throw new SSLHandshakeException(reason(e), e);
    }
  }

  /// The protocol that ALPN has chosen; empty or null if there is none.
  String applicationProtocol() {
    return engine.getApplicationProtocol();
  }

  /// The peer's certificate chain; empty if it has shown none.
  List<Certificate> peerCertificates() {
    try {
      return List.of(engine.getSession().getPeerCertificates());
    } catch (SSLPeerUnverifiedException _) {
      return List.of();
    }
  }

  /// The encrypted bytes in both directions so far.
  long transferredBytes() {
    return transferredBytes.sum();
  }

  /// Reads at least one byte, or returns -1 at the end.
  @Override
  public int read(ByteBuffer target) throws IOException {
    reading.lock();
    try {
      requireOpen();
      int before = target.position();
      while (target.position() == before && target.hasRemaining()) {
        readRecord(target);
      }
      return target.position() - before;
    } catch (EOFException _) {
      return -1;
    } catch (SSLException e) {
      throw new SSLException(reason(e), e);
    } finally {
      reading.unlock();
    }
  }

  /// Whether decrypted bytes are waiting to be read. Only for the thread that reads.
  boolean hasBufferedInput() {
    return decrypted.hasRemaining();
  }

  /// Takes all of `source`. The bytes may stay in a buffer until [#flush].
  @Override
  public int write(ByteBuffer source) throws IOException {
    writing.lock();
    try {
      requireOpen();
      int count = source.remaining();
      if (source.isDirect() && count >= RECORD_BYTES) {
        encryptGathered();
        encrypt(source);
      }
      while (source.hasRemaining()) {
        move(source, gathered);
        if (!gathered.hasRemaining()) {
          encryptGathered();
        }
      }
      return count;
    } finally {
      writing.unlock();
    }
  }

  /// Sends all that was written.
  void flush() throws IOException {
    writing.lock();
    try {
      requireOpen();
      encryptGathered();
      send();
    } finally {
      writing.unlock();
    }
  }

  @Override
  public boolean isOpen() {
    return socket.isOpen();
  }

  /// Closes the socket, which ends any read or write, and then frees the buffers and the engine.
  /// Unsent bytes are dropped.
  @Override
  public void close() {
    socket.close();
    reading.lock();
    writing.lock();
    try {
      if (!closed) {
        closed = true;
        memory.release();
        ReferenceCountUtil.release(engine);
      }
    } finally {
      writing.unlock();
      reading.unlock();
    }
  }

  /// Returns false once the handshake is complete.
  private boolean continueHandshake() throws IOException {
    switch (engine.getHandshakeStatus()) {
      case NEED_TASK -> engine.getDelegatedTask().run();
      case NEED_WRAP -> wrap(ByteBuffer.allocate(0));
      case NEED_UNWRAP, NEED_UNWRAP_AGAIN -> {
        // After a task, BoringSSL may go on without further input.
        if (!unwrapIntoBuffer() && engine.getHandshakeStatus() == HandshakeStatus.NEED_UNWRAP) {
          receive();
        }
      }
      case FINISHED, NOT_HANDSHAKING -> {
        return false;
      }
    }
    return true;
  }

  /// Tells the peer why the handshake has failed.
  private void sendAlert(SSLException failure) {
    try {
      var _ = engine.wrap(ByteBuffer.allocate(0), encrypted);
      send();
    } catch (IOException e) {
      failure.addSuppressed(e);
    }
  }

  private void readRecord(ByteBuffer target) throws IOException {
    boolean fits = target.isDirect() && target.remaining() >= RECORD_SPACE_BYTES;
    if (decrypted.hasRemaining()) {
      move(decrypted, target);
    } else if (!received.hasRemaining() || !(fits ? unwrap(target) : unwrapIntoBuffer())) {
      receive();
    }
  }

  private boolean unwrapIntoBuffer() throws IOException {
    try {
      return unwrap(decrypted.compact());
    } finally {
      decrypted.flip();
    }
  }

  /// Decrypts a record, or returns false if it is incomplete.
  private boolean unwrap(ByteBuffer target) throws IOException {
    return switch (engine.unwrap(received, target).getStatus()) {
      case OK -> true;
      case BUFFER_UNDERFLOW -> false;
      case BUFFER_OVERFLOW -> throw new SSLException("the peer sent an oversized TLS record");
      case CLOSED -> throw new EOFException();
    };
  }

  private void receive() throws IOException {
    try {
      int count = socket.read(received.compact());
      if (count < 0) {
        throw new EOFException();
      }
      transferredBytes.add(count);
    } finally {
      received.flip();
    }
  }

  private void encryptGathered() throws IOException {
    encrypt(gathered.flip());
    gathered.clear();
  }

  private void encrypt(ByteBuffer source) throws IOException {
    while (source.hasRemaining()) {
      if (encrypted.remaining() < RECORD_SPACE_BYTES) {
        send();
      }
      wrap(source);
    }
  }

  private void wrap(ByteBuffer source) throws IOException {
    var result = engine.wrap(source, encrypted);
    if (result.getStatus() != Status.OK && result.bytesProduced() == 0) {
      throw new EOFException();
    }
  }

  private void send() throws IOException {
    transferredBytes.add(socket.write(encrypted.flip()));
    encrypted.clear();
  }

  private void requireOpen() throws ClosedChannelException {
    if (closed) {
      throw new ClosedChannelException();
    }
  }

  private static void move(ByteBuffer source, ByteBuffer target) {
    int count = Math.min(source.remaining(), target.remaining());
    target.put(target.position(), source, source.position(), count);
    target.position(target.position() + count);
    source.position(source.position() + count);
  }

  /// BoringSSL's own messages are error codes, and hide the reason of a trust manager.
  private static String reason(SSLException failure) {
    for (var cause = failure.getCause(); cause != null; cause = cause.getCause()) {
      if (cause instanceof CertificateException) {
        return String.valueOf(cause.getMessage());
      }
    }
    var message = String.valueOf(failure.getMessage());
    var alert = ALERT.matcher(message);
    return alert.find()
        ? "it sent the TLS alert " + alert.group(1).toLowerCase(Locale.ROOT)
        : message;
  }
}
