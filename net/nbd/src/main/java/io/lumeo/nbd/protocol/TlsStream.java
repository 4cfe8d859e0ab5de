package io.lumeo.nbd.protocol;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SocketChannel;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.SSLException;

/// Connects an [SSLEngine] to a socket, for one reader and one writer.
///
/// Unlike `SSLSocket`, it moves several records per system call, and its reader never waits for a
/// blocked writer. Records are on the heap, because the JDK's AES-GCM intrinsics work on arrays.
final class TlsStream {
  /// The NBD specification requires TLS 1.2, and `nbd-client` offers nothing newer by default.
  private static final String[] PROTOCOLS = {"TLSv1.3", "TLSv1.2"};

  private static final String[] CIPHER_SUITES = {
    "TLS_AES_128_GCM_SHA256",
    "TLS_AES_256_GCM_SHA384",
    "TLS_CHACHA20_POLY1305_SHA256",
    "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
    "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
    "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
    "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384"
  };

  /// The largest record of TLS 1.2 (RFC 5246, section 6.2.3).
  private static final int RECORD_BYTES = 5 + (16 << 10) + 2048;

  /// The limit to which the buffers grow under load. An idle or hostile peer costs less.
  private static final int BATCH_BYTES = 8 * RECORD_BYTES;

  private final SocketChannel socket;
  private final SSLEngine engine;

  /// Received records, ready to be read.
  private ByteBuffer inbound = ByteBuffer.allocate(RECORD_BYTES).flip();

  /// The rest of a decrypted record that did not fit the reader's buffer, ready to be read.
  private final ByteBuffer plaintext = ByteBuffer.allocate(RECORD_BYTES).flip();

  /// Encrypted records, ready to be sent.
  private ByteBuffer outbound = ByteBuffer.allocate(2 * RECORD_BYTES).flip();

  /// The reader's answers to key updates, which the next write sends first. Its monitor is held
  /// while wrapping, so that records leave in the order of their sequence numbers.
  private final ByteBuffer control = ByteBuffer.allocate(RECORD_BYTES);

  private TlsStream(SocketChannel socket, SSLEngine engine) {
    this.socket = socket;
    this.engine = engine;
  }

  static TlsStream handshake(SocketChannel socket, SSLEngine engine, Executor tasks)
      throws IOException {
    engine.setEnabledProtocols(PROTOCOLS);
    engine.setEnabledCipherSuites(CIPHER_SUITES);
    var stream = new TlsStream(socket, engine);
    try {
      stream.handshake(tasks);
      return stream;
    } catch (SSLException e) {
      try {
        stream.closeOutbound(); // sends the alert
      } catch (IOException alsoFailed) {
        e.addSuppressed(alsoFailed);
      }
      throw e;
    }
  }

  private void handshake(Executor tasks) throws IOException {
    engine.beginHandshake();
    while (socket.isOpen()) {
      switch (engine.getHandshakeStatus()) {
        case NEED_WRAP -> write(ByteBuffer.allocate(0));
        case NEED_TASK -> tasks.execute(engine.getDelegatedTask());
        case NEED_UNWRAP, NEED_UNWRAP_AGAIN -> {
          var status = unwrapToPlaintext();
          if (status == Status.CLOSED || (status == Status.BUFFER_UNDERFLOW && receive() < 0)) {
            throw new EOFException("the peer disconnected during the TLS handshake");
          }
        }
        case FINISHED, NOT_HANDSHAKING -> {
          return;
        }
      }
    }
    throw new ClosedChannelException();
  }

  /// Decrypts all received records that fit, and reads the socket only if there is none. A missing
  /// `close_notify` is not an error, because every NBD message has a length.
  int read(ByteBuffer target) throws IOException {
    int start = target.position();
    while (target.hasRemaining()) {
      if (plaintext.hasRemaining()) {
        int count = Math.min(plaintext.remaining(), target.remaining());
        target.put(plaintext.array(), plaintext.position(), count);
        plaintext.position(plaintext.position() + count);
        continue;
      }
      var status = inbound.hasRemaining() ? unwrap(target) : Status.BUFFER_UNDERFLOW;
      if (status != Status.OK) {
        if (target.position() > start) {
          break;
        }
        int count = engine.isInboundDone() ? -1 : receive();
        if (count <= 0) {
          return count;
        }
      }
    }
    return target.position() - start;
  }

  /// Encrypts and sends up to [#BATCH_BYTES], and returns whether the socket has taken it all.
  boolean write(ByteBuffer... sources) throws IOException {
    var last = sources[sources.length - 1];
    if ((last.remaining() > RECORD_BYTES || sources.length > 2)
        && outbound.capacity() < BATCH_BYTES) {
      outbound = ByteBuffer.allocate(BATCH_BYTES);
    }
    synchronized (control) {
      outbound.clear().put(control.flip());
      control.clear();
      do {
        if (engine.wrap(sources, outbound).bytesProduced() == 0 && last.hasRemaining()) {
          throw new ClosedChannelException();
        }
      } while (last.hasRemaining() && outbound.remaining() >= RECORD_BYTES);
    }
    outbound.flip();
    return flush();
  }

  boolean flush() throws IOException {
    while (outbound.hasRemaining()) {
      if (socket.write(outbound) == 0) {
        return false;
      }
    }
    return true;
  }

  void closeOutbound() throws IOException {
    engine.closeOutbound();
    write(ByteBuffer.allocate(0));
  }

  private Status unwrap(ByteBuffer target) throws IOException {
    var result = engine.unwrap(inbound, target);
    if (result.getHandshakeStatus() == HandshakeStatus.NEED_TASK) {
      // It could replace the certificate that access was granted to.
      throw new SSLException("TLS renegotiation is not supported");
    }
    if (result.getHandshakeStatus() == HandshakeStatus.NEED_WRAP) {
      answerKeyUpdate();
    }
    return result.getStatus() == Status.BUFFER_OVERFLOW ? unwrapToPlaintext() : result.getStatus();
  }

  private void answerKeyUpdate() throws SSLException {
    synchronized (control) {
      if (engine.wrap(ByteBuffer.allocate(0), control).getStatus() == Status.BUFFER_OVERFLOW) {
        throw new SSLException("the peer sent too many key updates");
      }
    }
  }

  private Status unwrapToPlaintext() throws SSLException {
    var status = engine.unwrap(inbound, plaintext.clear()).getStatus();
    plaintext.flip();
    if (status == Status.BUFFER_OVERFLOW) {
      throw oversizedRecord();
    }
    return status;
  }

  /// Returns the byte count, or -1 at the end of the stream.
  private int receive() throws IOException {
    if (inbound.remaining() >= RECORD_BYTES) {
      throw oversizedRecord();
    }
    boolean grows = inbound.limit() == inbound.capacity() && inbound.capacity() < BATCH_BYTES;
    inbound = grows ? ByteBuffer.allocate(BATCH_BYTES).put(inbound) : inbound.compact();
    int count = socket.read(inbound);
    inbound.flip();
    return count;
  }

  private static SSLException oversizedRecord() {
    return new SSLException("the peer sent an oversized TLS record");
  }
}
