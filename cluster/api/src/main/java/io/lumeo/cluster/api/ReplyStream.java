package io.lumeo.cluster.api;

import io.lumeo.cluster.network.HttpConnection;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/// Sends one [Reply]: its head with the first byte of its body, and in chunks if the length is not
/// known. A client that stops reading loses its connection.
final class ReplyStream extends OutputStream {
  /// So much must be taken within the patience.
  private static final int PIECE_BYTES = 256 << 10;

  private static final DateTimeFormatter DATE =
      DateTimeFormatter.ofPattern("EEE, dd MMM yyyy HH:mm:ss 'GMT'", Locale.ENGLISH)
          .withZone(ZoneOffset.UTC);

  private final HttpConnection connection;
  private final Reply reply;
  private final Duration patience;
  private boolean begun;

  ReplyStream(HttpConnection connection, Reply reply, Duration patience) {
    this.connection = connection;
    this.reply = reply;
    this.patience = patience;
  }

  void send() throws IOException {
    reply.body().writeTo(this);
    try (var _ = new Deadline(connection, patience)) {
      begin();
      if (isChunked()) {
        put("0\r\n\r\n");
      }
      connection.output().flush();
    }
  }

  /// Whether it is too late for another reply.
  boolean hasBegun() {
    return begun;
  }

  @Override
  public void write(int value) throws IOException {
    write(new byte[] {(byte) value}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) throws IOException {
    for (int done = 0; done < length; done += PIECE_BYTES) {
      int count = Math.min(PIECE_BYTES, length - done);
      try (var _ = new Deadline(connection, patience)) {
        begin();
        put(isChunked() ? Integer.toHexString(count) + "\r\n" : "");
        connection.output().write(bytes, offset + done, count);
        put(isChunked() ? "\r\n" : "");
      }
    }
  }

  private void begin() throws IOException {
    if (begun) {
      return;
    }
    begun = true;
    var head =
        new StringBuilder(
            "HTTP/1.1 %d %s\r\n".formatted(reply.status(), Problem.reason(reply.status())));
    head.append("Date: " + DATE.format(Instant.now()) + "\r\n");
    reply.headers().forEach((name, value) -> head.append(name + ": " + value + "\r\n"));
    head.append(
        isChunked() ? "Transfer-Encoding: chunked" : "Content-Length: " + reply.lengthBytes());
    // What somebody has stored must not run in a browser with an administrator's rights.
    head.append("\r\nContent-Security-Policy: sandbox\r\nX-Content-Type-Options: nosniff");
    put(head + "\r\nConnection: close\r\n\r\n");
  }

  private boolean isChunked() {
    return reply.lengthBytes() == Reply.UNKNOWN_LENGTH;
  }

  private void put(String text) throws IOException {
    connection.output().write(text.getBytes(StandardCharsets.US_ASCII));
  }
}
