package io.lumeo.http;

import io.helidon.common.concurrency.limits.FixedLimit;
import io.helidon.http.DirectHandler;
import io.helidon.http.HeaderNames;
import io.helidon.http.Status;
import io.helidon.http.encoding.ContentEncodingContext;
import io.helidon.http.media.MediaContext;
import io.helidon.webserver.CloseConnectionException;
import io.helidon.webserver.ListenerConfig;
import io.helidon.webserver.WebServer;
import io.helidon.webserver.http.DirectHandlers;
import io.helidon.webserver.http.HttpRouting;
import io.helidon.webserver.http1.Http1Config;
import io.helidon.webserver.http1.Http1ConnectionSelector;
import io.lumeo.common.TcpPorts;
import io.lumeo.common.json.Json;
import io.lumeo.problem.ProblemCode;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The HTTP/1.1 server, on Helidon. It [listens][#listen] on ports of its own, or [serves][#serve]
/// connections that another listener has accepted. All of its connections share one set of
/// [HttpLimits]. Thread-safe.
public final class HttpServer implements AutoCloseable {
  private static final Logger LOG = System.getLogger(HttpServer.class.getName());
  private static final Duration STOP_GRACE = Duration.ofSeconds(5);

  /// Helidon's default.
  private static final int MAX_HEADERS_KIB = 16;

  /// A file name of 1,024 bytes is three times as long when encoded, and a listing names two.
  static final int MAX_REQUEST_LINE_BYTES = 16 << 10;

  private final Profile profile;
  private final TrustedProxies proxies;
  private final HttpConnectionLimiter connections;
  private final HttpHandlerThreads threads;
  private final Http1Config protocol;
  private final ListenerConfig accepted;
  private final List<WebServer> listeners = new ArrayList<>();
  private final List<CertificateReloader> reloaders = new ArrayList<>();

  /// The requests that a server accepts.
  public enum Profile {
    /// Strictly validated requests with bodies of at most [HttpRequestBody#MAX_BYTES].
    API,
    /// Bodies of any size. Paths and headers are user data that the handler validates: Helidon
    /// would refuse an object with a `Content-Encoding`, for example.
    FILES
  }

  /// Handles requests, each on a platform thread.
  @FunctionalInterface
  public interface Handler {
    /// Returns the response to a request.
    ///
    /// @throws IOException to send an [ErrorResponse]
    ApiResponse handle(HttpServerRequest request) throws IOException;

    /// Converts a failure to an [ErrorResponse], and logs an unexpected one.
    default ApiResponse handleOrError(HttpServerRequest request) {
      try {
        return handle(request);
      } catch (IOException e) {
        return ApiResponse.of(e);
      } catch (RuntimeException e) {
        LOG.log(Level.ERROR, request + " failed", e);
        return ApiResponse.of(e);
      }
    }
  }

  /// Creates a server that does not listen yet.
  ///
  /// @param proxies the trusted reverse proxies
  public HttpServer(Profile profile, HttpLimits limits, Set<InetAddress> proxies) {
    this.profile = profile;
    this.proxies = new TrustedProxies(proxies);
    this.connections = new HttpConnectionLimiter(limits, proxies);
    this.threads = new HttpHandlerThreads(limits.concurrentRequests());
    var http = Http1Config.builder().addReceiveListener(HelidonHandlerAdapter.LISTENER);
    if (profile == Profile.FILES) {
      http.maxPrologueLength(MAX_REQUEST_LINE_BYTES)
          .validatePath(false)
          .validatePrologue(false)
          .validateRequestHeaders(false);
    }
    this.protocol = http.build();
    this.accepted = configure(ListenerConfig.builder()).build();
  }

  /// Starts a listener and returns its address.
  ///
  /// @param address port 0 selects a free port
  /// @param certificates are reloaded when their files change; null for plain HTTP
  /// @throws BindException if the address is in use or not of this machine
  public synchronized InetSocketAddress listen(
      InetSocketAddress address, @Nullable TlsCertificateFiles certificates, Handler handler)
      throws IOException {
    // Helidon only logs why it cannot bind.
    TcpPorts.requireBindable(address);
    var builder =
        configure(WebServer.builder())
            .shutdownHook(false)
            .shutdownGracePeriod(STOP_GRACE)
            .address(address.getAddress())
            .port(address.getPort())
            .connectionOptions(connections)
            .routing(routing(handler));
    if (certificates != null) {
      // With NIO it would ask a name server about each client.
      builder.useNio(false).tls(certificates.read());
    } else if (profile == Profile.FILES) {
      var http = Http1ConnectionSelector.builder().config(protocol).build();
      builder
          .protocols(List.of())
          .addConnectionSelector(new PlainHttpConnectionSelector(http, connections, threads));
    }
    var listener = builder.build().start();
    if (!listener.isRunning()) {
      throw new BindException("the listener did not start; see the log");
    }
    listeners.add(listener);
    if (certificates != null) {
      reloaders.add(new CertificateReloader(certificates, listener::reloadTls));
    }
    return new InetSocketAddress(address.getAddress(), listener.port());
  }

  /// Starts a listener on a Unix socket, whose permissions are the only access control. Its clients
  /// appear as the loopback address, and the connection limits do not apply to them.
  ///
  /// @param socket must not exist
  /// @throws BindException if the socket cannot be created
  public synchronized void listen(Path socket, Handler handler) throws BindException {
    var listener =
        configure(WebServer.builder())
            .shutdownHook(false)
            .shutdownGracePeriod(STOP_GRACE)
            .bindAddress(UnixDomainSocketAddress.of(socket))
            .routing(routing(handler))
            .build()
            .start();
    if (!listener.isRunning()) {
      throw new BindException("cannot listen on %s; see the log".formatted(socket));
    }
    listeners.add(listener);
  }

  /// Serves one request on the calling thread, and closes the socket. The request's head must
  /// arrive within the transfer timeout.
  ///
  /// @param socket the TCP socket; `in` and `out` may be those of a TLS layer above it
  /// @throws IOException if the socket fails or the thread is interrupted
  public void serve(Socket socket, InputStream in, OutputStream out, Handler handler)
      throws IOException {
    socket.setSoTimeout(0); // every transfer has a deadline
    var endpoints = connections.register(socket);
    var headTimeout = connections.closeAfterTimeout(endpoints);
    Handler once =
        request -> {
          headTimeout.cancel();
          return handler.handleOrError(request).withHeader("Connection", "close");
        };
    try {
      var context = new HelidonConnectionAdapter(socket, in, out, accepted, routing(once));
      Http1ConnectionSelector.builder()
          .config(protocol)
          .build()
          .connection(context)
          .handle(FixedLimit.create());
    } catch (CloseConnectionException e) {
      LOG.log(Level.TRACE, "a connection has ended", e);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the server is stopping");
    } finally {
      headTimeout.cancel();
      connections.close(endpoints);
    }
  }

  /// Stops listening, gives running requests a few seconds, and closes all connections.
  @Override
  public synchronized void close() {
    reloaders.forEach(CertificateReloader::close);
    listeners.forEach(WebServer::stop);
    connections.closeAll();
    threads.close();
  }

  private HttpRouting.Builder routing(Handler handler) {
    return HttpRouting.builder()
        .any(new HelidonHandlerAdapter(handler, proxies, connections, threads)::handle);
  }

  private <B extends ListenerConfig.BuilderBase<B, ?>> B configure(B listener) {
    var errorHandlers = DirectHandlers.builder();
    for (var event : DirectHandler.EventType.values()) {
      errorHandlers.addHandler(event, HttpServer::reject);
    }
    return listener
        .protocolsDiscoverServices(false)
        .addProtocol(protocol)
        .mediaContext(MediaContext.create())
        .contentEncoding(ContentEncodingContext.create())
        .maxPayloadSize(profile == Profile.API ? HttpRequestBody.MAX_BYTES : -1)
        .directHandlers(errorHandlers.build());
  }

  /// Responds to a request that never reached a handler: malformed, too large or of an unsupported
  /// version.
  private static DirectHandler.TransportResponse reject(
      DirectHandler.TransportRequest request,
      DirectHandler.EventType event,
      Status status,
      io.helidon.http.ServerResponseHeaders headers,
      String message) {
    var kind =
        switch (status.code()) {
          case 404 -> ProblemCode.NOT_FOUND;
          case 413 -> ProblemCode.TOO_LARGE;
          case 500 -> ProblemCode.INTERNAL;
          default -> ProblemCode.BAD_REQUEST;
        };
    var detail =
        switch (kind) {
          case INTERNAL -> "internal server error; see the server's log";
          case BAD_REQUEST ->
              ("%s: expected HTTP/1.1 with one Host header, one body length and at most %d"
                      + " KiB of headers")
                  .formatted(status.reasonPhrase(), MAX_HEADERS_KIB);
          default -> status.reasonPhrase();
        };
    var problem = ErrorResponse.of(kind, detail);
    return DirectHandler.TransportResponse.builder()
        .status(Status.create(problem.status()))
        .headers(headers)
        .header(HeaderNames.CONTENT_TYPE, ErrorResponse.MEDIA_TYPE)
        .keepAlive(false)
        .entity(Json.write(problem))
        .build();
  }
}
