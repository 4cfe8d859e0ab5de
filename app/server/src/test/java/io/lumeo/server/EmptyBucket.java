package io.lumeo.server;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.lumeo.cluster.network.NodeCredentials;
import java.io.BufferedReader;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.security.GeneralSecurityException;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;

/// An HTTPS server on `localhost` that answers every request with an empty S3 listing.
final class EmptyBucket implements Closeable {
  private static final System.Logger LOG = System.getLogger(EmptyBucket.class.getName());
  private static final String LISTING =
      "<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>";
  private static final String ANSWER =
      "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: "
          + LISTING.length()
          + "\r\n\r\n"
          + LISTING;

  private final ServerSocket server;
  private final Queue<String> received = new ConcurrentLinkedQueue<>();

  /// @param node supplies the server certificate; node certificates are valid for `localhost`
  EmptyBucket(NodeCredentials node) throws IOException {
    try {
      var tls = SSLContext.getInstance("TLS");
      tls.init(new KeyManager[] {node.keyManager()}, null, null);
      server =
          tls.getServerSocketFactory().createServerSocket(0, 0, InetAddress.getByName("localhost"));
    } catch (GeneralSecurityException e) {
      throw new IOException(e);
    }
    Thread.ofPlatform().daemon().start(this::serve);
  }

  /// The value for `AWS_ENDPOINT_URL`.
  String url() {
    return "https://localhost:" + server.getLocalPort();
  }

  /// The request lines and headers so far.
  String received() {
    return String.join("\n", received);
  }

  private void serve() {
    while (!server.isClosed()) {
      try (var client = server.accept()) {
        var request = new BufferedReader(new InputStreamReader(client.getInputStream(), US_ASCII));
        for (var line = request.readLine(); line != null; line = request.readLine()) {
          received.add(line);
          if (line.isEmpty()) {
            client.getOutputStream().write(ANSWER.getBytes(US_ASCII));
            break;
          }
        }
      } catch (IOException e) {
        LOG.log(System.Logger.Level.DEBUG, "a connection has failed; its client says why", e);
      }
    }
  }

  @Override
  public void close() throws IOException {
    server.close();
  }
}
