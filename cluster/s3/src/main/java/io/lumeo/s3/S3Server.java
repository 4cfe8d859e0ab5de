package io.lumeo.s3;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.files.FileStore;
import io.lumeo.cluster.protocol.RequestLog;
import io.lumeo.http.Certificates;
import io.lumeo.http.HttpLimits;
import io.lumeo.http.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.time.InstantSource;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Serves the files of a cluster as the objects of S3, with buckets in the path or the host name.
/// It keeps nothing, so any number of them can stand behind one name.
///
/// A request goes from the [S3Handler], which has its [io.lumeo.s3.auth.Signature] proved, to the
/// [Router]. An operation gets a path only from [Call], which knows what the key may do, and a body
/// only as a [Payload].
public final class S3Server implements AutoCloseable {
  private final HttpServer server =
      new HttpServer(HttpServer.Profile.FILES, HttpLimits.DEFAULT, Set.of());

  private S3Server() {}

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
    var s3 = new S3Server();
    try {
      s3.server.listen(
          address, certificates, new S3Handler(files, domain, InstantSource.system(), log));
    } catch (SocketException _) {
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
    server.close();
  }
}
