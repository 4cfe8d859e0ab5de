package io.lumeo.s3;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.files.VersionedFileStore;
import io.lumeo.cluster.protocol.RequestLog;
import io.lumeo.http.HttpLimits;
import io.lumeo.http.HttpServer;
import io.lumeo.http.TlsCertificateFiles;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.time.InstantSource;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// An S3 server for the cluster's files, with path-style and virtual-hosted addressing. It is
/// stateless, so several instances can serve one endpoint.
///
/// [S3Handler] verifies a request's [io.lumeo.s3.auth.AwsSignatureV4] and passes it to the
/// [S3Router]. Operations obtain paths only from [S3RequestContext], which authorizes them, and
/// bodies only as a [VerifyingPayloadStream].
public final class S3Server implements AutoCloseable {
  private final HttpServer server =
      new HttpServer(HttpServer.Profile.FILES, HttpLimits.OBJECT_STORE, Set.of());

  private S3Server() {}

  /// Starts a server.
  ///
  /// @param domain in lower case: requests to `BUCKET.domain` address that bucket; null for path
  ///   style only
  /// @param certificates null for plain HTTP
  /// @param files not closed with the server
  /// @param log records each request
  /// @throws StorageException.Busy if the address cannot be bound
  public static S3Server start(
      InetSocketAddress address,
      @Nullable String domain,
      @Nullable TlsCertificateFiles certificates,
      VersionedFileStore files,
      RequestLog log)
      throws IOException {
    var s3 = new S3Server();
    try {
      s3.server.listen(
          address, certificates, new S3Handler(files, domain, InstantSource.system(), log));
    } catch (SocketException _) {
      s3.close();
      throw new StorageException.Busy(
          "S3 cannot listen on %s:%d; free the port or change 's3_address'"
              .formatted(address.getHostString(), address.getPort()));
    } catch (IOException | RuntimeException e) {
      s3.close();
      throw e;
    }
    return s3;
  }

  /// Stops accepting requests and waits a few seconds for those in progress.
  @Override
  public void close() {
    server.close();
  }
}
