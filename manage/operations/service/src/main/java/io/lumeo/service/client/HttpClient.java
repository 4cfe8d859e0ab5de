package io.lumeo.service.client;

import io.lumeo.http.Secrets;
import io.lumeo.block.StorageException;
import io.lumeo.nbd.SocketAddresses;
import io.lumeo.storage.Json;
import io.lumeo.storage.Progress;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// A minimal HTTP/1.1 client for our own server: a connection per request, bodies of known length,
/// and progress lines. The JDK's client costs a short command a good part of its time.
///
/// The token is shown only to a server that has proved to know it; any other is refused with
/// [StorageException.Denied].
record HttpClient(InetSocketAddress address, @Nullable Token token) {
  private static final int MAX_BODY_BYTES = 256 << 20;

  /// A response, with the JSON tree of its body.
  record Response(int status, @Nullable Object body) {}

  /// Sends one request; `body` is a record, a list of records, or null for none.
  ///
  /// @throws ConnectException if nothing was sent
  Response send(String method, String path, @Nullable Object body, ReadTimeout timeout)
      throws IOException {
    try (var socket = connect(timeout)) {
      var in = ask(socket, request(method, path, body, "application/json"), timeout);
      return whole(head(in), in);
    }
  }

  /// Posts a long-running request and reports its progress. If `progress` cancels, it disconnects;
  /// the server notices and stops.
  ///
  /// @throws ConnectException if nothing was sent
  /// @throws InterruptedIOException if `progress` stopped it
  Response watch(
      String path, @Nullable Object body, String what, Progress progress, ReadTimeout timeout)
      throws IOException {
    try (var socket = connect(timeout)) {
      var in = ask(socket, request("POST", path, body, DriverBodies.PROGRESS_MEDIA_TYPE), timeout);
      var head = head(in);
      return head.header("content-type").startsWith(DriverBodies.PROGRESS_MEDIA_TYPE)
          ? lastLine(in, what, progress)
          : whole(head, in);
    }
  }

  /// A server whose queue of connections is full is silent, not gone.
  private Socket connect(ReadTimeout timeout) throws IOException {
    long begunNanos = System.nanoTime();
    while (true) {
      var socket = new Socket();
      try {
        socket.connect(address, Math.toIntExact(timeout.step().toMillis()));
        return socket;
      } catch (SocketTimeoutException _) {
        socket.close();
        timeout.bear(Duration.ofNanos(System.nanoTime() - begunNanos));
      } catch (IOException e) {
        socket.close();
        throw e;
      }
    }
  }

  /// Sends a request, and returns the stream of its answer.
  private InputStream ask(Socket socket, byte[] request, ReadTimeout timeout) throws IOException {
    var in = timeout.input(socket);
    if (token != null) {
      requireProof(token, socket, in);
    }
    socket.getOutputStream().write(request);
    return in;
  }

  /// Asked on every connection: anybody can take the port of a server that has just ended.
  private void requireProof(Token secret, Socket socket, InputStream in) throws IOException {
    var challenge = Secrets.next();
    var request =
        "HEAD /health/live HTTP/1.1\r\nHost: 127.0.0.1:%s\r\n%s: %s\r\n\r\n"
            .formatted(address.getPort(), Token.CHALLENGE, challenge);
    socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
    var expected =
        secret.proof(challenge, socket.getLocalSocketAddress(), socket.getRemoteSocketAddress());
    // A challenge is used once, so the comparison's timing leaks nothing.
    if (!expected.equals(head(in).header(Token.PROOF.toLowerCase(Locale.ROOT)))) {
      throw new StorageException.Denied(
          "the server at %s does not prove that it knows the token, so it is not shown the token; see who listens there, and if it is your server, restart it"
              .formatted(SocketAddresses.toText(address)));
    }
  }

  private byte[] request(String method, String path, @Nullable Object body, String accept) {
    var content = body == null ? new byte[0] : Json.write(body);
    var head = new StringBuilder();
    head.append(method).append(' ').append(path).append(" HTTP/1.1\r\n");
    head.append("Host: 127.0.0.1:").append(address.getPort()).append("\r\n");
    head.append("Connection: close\r\n");
    head.append("Accept: ").append(accept).append("\r\n");
    if (token != null) {
      head.append("Authorization: ").append(token.authorization()).append("\r\n");
    }
    if (body != null) {
      head.append("Content-Type: application/json\r\n");
    }
    head.append("Content-Length: ").append(content.length).append("\r\n\r\n");
    var bytes = new ByteArrayOutputStream();
    bytes.writeBytes(head.toString().getBytes(StandardCharsets.US_ASCII));
    bytes.writeBytes(content);
    return bytes.toByteArray();
  }

  /// The response head; header names in lower case.
  private record Head(int status, Map<String, String> headers) {
    String header(String name) {
      return headers.getOrDefault(name, "");
    }
  }

  private static Head head(InputStream in) throws IOException {
    var status = line(in).split(" ", 3);
    if (status.length < 2 || !status[0].startsWith("HTTP/1.") || !status[1].matches("\\d{3}")) {
      throw new IOException("what listens there does not speak HTTP");
    }
    var headers = new HashMap<String, String>();
    for (var header = line(in); !header.isEmpty(); header = line(in)) {
      var colon = header.indexOf(':');
      if (colon > 0) {
        headers.put(
            header.substring(0, colon).toLowerCase(Locale.ROOT),
            header.substring(colon + 1).strip());
      }
    }
    return new Head(Integer.parseInt(status[1]), headers);
  }

  private static Response whole(Head head, InputStream in) throws IOException {
    var length = head.headers().getOrDefault("content-length", "0");
    if (!length.matches("\\d{1,9}")) {
      throw new IOException("the server announces an answer of %s bytes".formatted(length));
    }
    return new Response(head.status(), Json.read(bytes(in, Long.parseLong(length))));
  }

  /// Reports each line of a chunked body to `progress`; the last one is the answer.
  private static Response lastLine(InputStream in, String what, Progress progress)
      throws IOException {
    var text = new ByteArrayOutputStream();
    while (text.size() <= MAX_BODY_BYTES) {
      for (byte octet : chunk(in)) {
        text.write(octet);
        if (octet == '\n') {
          var last = handleLine(Json.read(text.toByteArray()), what, progress);
          if (last != null) {
            return last;
          }
          text.reset();
        }
      }
      line(in); // the line break that ends a chunk
    }
    throw new IOException("the server sends a line that has no end");
  }

  /// Returns the answer, or null for a line of progress.
  private static @Nullable Response handleLine(
      @Nullable Object tree, String what, Progress progress) throws IOException {
    if (!(tree instanceof Map<?, ?> line)) {
      throw new IOException("the server sends a line that is no object");
    }
    if (line.get("problem") instanceof Map<?, ?> problem) {
      return new Response(
          problem.get("status") instanceof Long code ? code.intValue() : 500, problem);
    }
    if (line.get("done") instanceof Long done && line.get("total") instanceof Long total) {
      progress.report(what, done, total);
      if (progress.isCancelled()) {
        throw new InterruptedIOException("stopped; what was done so far stays");
      }
    }
    return line.containsKey("result") ? new Response(200, line.get("result")) : null;
  }

  private static byte[] chunk(InputStream in) throws IOException {
    var size = line(in).split(";", 2)[0].strip();
    if (!size.matches("[0-9A-Fa-f]{1,8}")) {
      throw new IOException("the server sends a chunk of '%s' bytes".formatted(size));
    }
    if (Long.parseLong(size, 16) == 0) {
      throw new EOFException("the server closed the connection before the work was done");
    }
    return bytes(in, Long.parseLong(size, 16));
  }

  private static byte[] bytes(InputStream in, long lengthBytes) throws IOException {
    if (lengthBytes > MAX_BODY_BYTES) {
      throw new IOException("the server announces an answer of %s bytes".formatted(lengthBytes));
    }
    var bytes = in.readNBytes((int) lengthBytes);
    if (bytes.length < lengthBytes) {
      throw new EOFException("the server closed the connection within its answer");
    }
    return bytes;
  }

  private static String line(InputStream in) throws IOException {
    var line = new ByteArrayOutputStream();
    for (int octet = in.read(); octet != '\n'; octet = in.read()) {
      if (octet < 0 || line.size() > 8192) {
        throw new EOFException("the server closed the connection without an answer");
      }
      line.write(octet);
    }
    return line.toString(StandardCharsets.UTF_8).stripTrailing();
  }
}
