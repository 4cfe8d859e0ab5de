package io.lumeo.s3;

import io.helidon.webserver.WebServer;
import io.helidon.webserver.http1.Http1Config;
import io.lumeo.block.StorageException;
import io.lumeo.cluster.files.FileStore;
import io.lumeo.cluster.protocol.RequestLog;
import io.lumeo.http.CertificateWatch;
import io.lumeo.http.Certificates;
import io.lumeo.http.ConnectionLimits;
import io.lumeo.http.HttpLimits;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Serves the files of a cluster as the objects of S3, with buckets in the path or the host name.
/// It keeps nothing, so any number of them can stand behind one name.
///
/// A request goes from the [HttpAdapter], which has its [Signature] proved, to the [Router]. An
/// operation gets a path only from [Call], which knows what the key may do, and a body only as a
/// [Payload].
public final class S3Server implements AutoCloseable {
  private static final Duration STOP_GRACE = Duration.ofSeconds(5);

  /// A key of 1,024 bytes is thrice as long when encoded, and a list names two.
  private static final int MAX_REQUEST_LINE_BYTES = 12 << 10;

  private final ConnectionLimits connections = new ConnectionLimits(HttpLimits.DEFAULT, Set.of());
  private final WebServer server;
  private final @Nullable CertificateWatch watch;

  private S3Server(
      InetSocketAddress address,
      @Nullable String domain,
      @Nullable Certificates certificates,
      FileStore files,
      RequestLog log)
      throws IOException {
    var adapter = new HttpAdapter(files, domain, InstantSource.system(), connections, log);
    // Paths and headers are the client's data here, and are checked as that: the web server would
    // refuse an object that has a Content-Encoding.
    var http =
        Http1Config.builder()
            .maxPrologueLength(MAX_REQUEST_LINE_BYTES)
            .validatePath(false)
            .validatePrologue(false)
            .validateRequestHeaders(false)
            .addReceiveListener(adapter);
    var builder =
        WebServer.builder()
            .shutdownHook(false)
            .shutdownGracePeriod(STOP_GRACE)
            .address(address.getAddress())
            .port(address.getPort())
            .connectionOptions(connections)
            .addProtocol(http.build())
            .routing(routing -> routing.any(adapter::handle));
    if (certificates != null) {
      // With NIO it would ask a name server about each client.
      builder.useNio(false).tls(certificates.read());
    }
    server = builder.build();
    watch = certificates == null ? null : new CertificateWatch(certificates, server::reloadTls);
  }

  /// Starts one.
  ///
  /// @param domain in lower case: requests to `BUCKET.domain` address that bucket; null for path
  ///   style only
  /// @param certificates null for plain HTTP
  /// @param files is not closed with the server
  /// @param log is told of each request
  /// @throws StorageException.Busy if it cannot listen there
  public static S3Server start(
      InetSocketAddress address,
      @Nullable String domain,
      @Nullable Certificates certificates,
      FileStore files,
      RequestLog log)
      throws IOException {
    var s3 = new S3Server(address, domain, certificates, files, log);
    if (!s3.server.start().isRunning()) {
      s3.close();
      throw new StorageException.Busy(
          "S3 cannot listen on %s:%d; stop what listens there, or choose another 's3_address'"
              .formatted(address.getHostString(), address.getPort()));
    }
    return s3;
  }

  /// Takes no new requests, gives those under way a few seconds, and stops.
  @Override
  public void close() {
    if (watch != null) {
      watch.close();
    }
    server.stop();
    connections.closeAll();
  }
}
