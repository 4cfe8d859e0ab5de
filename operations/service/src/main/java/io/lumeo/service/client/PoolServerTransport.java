package io.lumeo.service.client;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.json.Json;
import io.lumeo.http.HttpClient;
import io.lumeo.http.JsonProgressStream;
import io.lumeo.http.SecretGenerator;
import io.lumeo.nbd.SocketAddressFormatter;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Sends JSON requests to the local server, each on its own connection.
///
/// The token is sent only to a server that passes a challenge; any other is rejected with
/// [StorageException.Denied].
record PoolServerTransport(InetSocketAddress address, @Nullable OwnerAccessToken token) {
  private static final int MAX_BODY_BYTES = 256 << 20;

  /// A response, with the JSON tree of its body.
  record Response(int status, @Nullable Object body) {}

  /// Sends one request; `body` is a record, a list of records, or null for none.
  ///
  /// @throws ConnectException if nothing was sent
  Response send(String method, String path, @Nullable Object body, ReadTimeout timeout)
      throws IOException {
    try (var socket = connect(timeout)) {
      return readResponse(sendRequest(socket, method, path, body, "application/json"));
    }
  }

  /// Posts a long-running request and reports its progress. If `progress` cancels, it disconnects;
  /// the server notices and stops.
  ///
  /// @throws ConnectException if nothing was sent
  /// @throws InterruptedIOException if `progress` stopped it
  Response postWithProgress(
      String path,
      @Nullable Object body,
      String description,
      ProgressMonitor progress,
      ReadTimeout timeout)
      throws IOException {
    try (var socket = connect(timeout)) {
      var response = sendRequest(socket, "POST", path, body, JsonProgressStream.MEDIA_TYPE);
      return response.header("Content-Type").startsWith(JsonProgressStream.MEDIA_TYPE)
          ? readProgressStream(new BufferedInputStream(response.body()), description, progress)
          : readResponse(response);
    }
  }

  /// A connect timeout may only mean that the server's accept queue is full.
  private Socket connect(ReadTimeout timeout) throws IOException {
    long begunNanos = System.nanoTime();
    while (true) {
      var socket = timeout.newSocket();
      try {
        socket.connect(address, Math.toIntExact(timeout.probeInterval().toMillis()));
        return socket;
      } catch (SocketTimeoutException _) {
        socket.close();
        timeout.checkSilence(Duration.ofNanos(System.nanoTime() - begunNanos));
      } catch (IOException e) {
        socket.close();
        throw e;
      }
    }
  }

  private HttpClient.Response sendRequest(
      Socket socket, String method, String path, @Nullable Object body, String accept)
      throws IOException {
    var headers = new HashMap<>(Map.of("Connection", "close", "Accept", accept));
    if (token != null) {
      authenticateServer(token, socket);
      headers.put("Authorization", token.authorization());
    }
    if (body != null) {
      headers.put("Content-Type", "application/json");
    }
    return HttpClient.send(
        socket, method, path, headers, body == null ? new byte[0] : Json.write(body));
  }

  /// Runs on every connection: any process can bind the port of a server that has just exited.
  private void authenticateServer(OwnerAccessToken secret, Socket socket) throws IOException {
    var challenge = SecretGenerator.next();
    var response =
        HttpClient.send(
            socket,
            "HEAD",
            "/health/live",
            Map.of(OwnerAccessToken.CHALLENGE, challenge),
            new byte[0]);
    var expected =
        secret.proof(challenge, socket.getLocalSocketAddress(), socket.getRemoteSocketAddress());
    // A challenge is used once, so the comparison's timing leaks nothing.
    if (!expected.equals(response.header(OwnerAccessToken.PROOF))) {
      throw new StorageException.Denied(
          ("the server at %s failed authentication, so the token was not sent; check which"
                  + " process is listening, and restart it if it is your server")
              .formatted(SocketAddressFormatter.format(address)));
    }
  }

  private static Response readResponse(HttpClient.Response response) throws IOException {
    return new Response(response.status(), Json.read(response.bytes(MAX_BODY_BYTES)));
  }

  /// Reports each line to `progress`; the last line is the response.
  private static Response readProgressStream(
      InputStream in, String description, ProgressMonitor progress) throws IOException {
    var text = new ByteArrayOutputStream();
    while (text.size() <= MAX_BODY_BYTES) {
      int octet = in.read();
      if (octet < 0) {
        throw new EOFException("the server closed the connection before the operation finished");
      }
      text.write(octet);
      if (octet == '\n') {
        var last = handleLine(Json.read(text.toByteArray()), description, progress);
        if (last != null) {
          return last;
        }
        text.reset();
      }
    }
    throw new IOException("the server sent a line that is too long");
  }

  /// Returns the response, or null for a progress line.
  private static @Nullable Response handleLine(
      @Nullable Object tree, String description, ProgressMonitor progress) throws IOException {
    if (!(tree instanceof Map<?, ?> line)) {
      throw new IOException("the server sent a line that is not a JSON object");
    }
    if (line.get("problem") instanceof Map<?, ?> problem) {
      return new Response(
          problem.get("status") instanceof Long code ? code.intValue() : 500, problem);
    }
    if (line.get("done") instanceof Long done && line.get("total") instanceof Long total) {
      progress.report(description, done, total);
      if (progress.isCancelled()) {
        throw new InterruptedIOException("stopped; completed work is kept");
      }
    }
    return line.containsKey("result") ? new Response(200, line.get("result")) : null;
  }
}
