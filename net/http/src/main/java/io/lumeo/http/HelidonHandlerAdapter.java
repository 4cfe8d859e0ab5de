package io.lumeo.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.helidon.common.buffers.DataReader;
import io.helidon.http.HeaderNames;
import io.helidon.http.HeaderValues;
import io.helidon.http.Headers;
import io.helidon.http.HttpLogConfig;
import io.helidon.http.HttpPrologue;
import io.helidon.http.Status;
import io.helidon.webserver.CloseConnectionException;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.http.RoutingResponse;
import io.helidon.webserver.http.ServerRequest;
import io.helidon.webserver.http.ServerResponse;
import io.helidon.webserver.http1.Http1ConnectionListener;
import io.helidon.webserver.http1.Http1LoggingConnectionListener;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.ProblemDescribingException;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnixDomainSocketAddress;
import java.util.HashMap;
import org.slf4j.MDC;

/// Converts Helidon's request to a [HttpServerRequest], calls the handler, and sends its
/// [ApiResponse].
record HelidonHandlerAdapter(
    HttpServer.Handler handler,
    TrustedProxies proxies,
    HttpConnectionLimiter connections,
    HttpHandlerThreads threads) {
  private static final Logger LOG = System.getLogger(HelidonHandlerAdapter.class.getName());

  /// Each connection has its own thread, and Helidon exposes its reader only to listeners.
  private static final ThreadLocal<DataReader> READER = new ThreadLocal<>();

  /// Also calls the debug logger that it replaces. With two listeners, Helidon passes the headers
  /// to neither.
  static final Http1ConnectionListener LISTENER =
      new Http1ConnectionListener() {
        private final Http1ConnectionListener log =
            Http1LoggingConnectionListener.create(HttpLogConfig.create(), "recv");

        @Override
        public void prologue(ConnectionContext context, HttpPrologue prologue) {
          log.prologue(context, prologue);
        }

        @Override
        public void headers(ConnectionContext context, Headers headers) {
          log.headers(context, headers);
          READER.set(context.dataReader());
        }
      };

  void handle(ServerRequest received, ServerResponse serverResponse) {
    var reader = READER.get();
    if (!threads.tryRun(() -> respond(handler, received, reader, serverResponse))) {
      respond(HelidonHandlerAdapter::refuse, received, reader, serverResponse);
    }
  }

  private static ApiResponse refuse(HttpServerRequest request) throws HttpProblemException {
    throw new HttpProblemException(
        ProblemCode.TOO_MANY,
        "cannot handle this %s request: too many are in progress; try again later"
            .formatted(request.method()),
        "Retry-After",
        "1");
  }

  private void respond(
      HttpServer.Handler responder,
      ServerRequest received,
      DataReader reader,
      ServerResponse serverResponse) {
    var id = HttpServerRequest.newId();
    var endpoints =
        new HttpConnectionLimiter.Endpoints(
            received.localPeer().address(), received.remotePeer().address());
    try (var _ = MDC.putCloseable("request", id);
        var exchange = new HttpServerExchange(connections, endpoints)) {
      var progressHead =
          ApiResponse.streaming(JsonProgressStream.MEDIA_TYPE, ApiResponse.BodyWriter.EMPTY)
              .withSecurityHeaders();
      var lines =
          new JsonProgressStream(exchange.body(new ResponseBody(progressHead, serverResponse)));
      var request = request(id, received, reader, lines, exchange);
      var response = responder.handleOrError(request);
      boolean keepAlive =
          HeaderValidator.hasUnambiguousFraming(request.fields())
              && request.body().finish()
              && !received.headers().containsToken(HeaderValues.CONNECTION_CLOSE)
              && !"close".equals(response.headers().get("Connection"));
      if (lines.isStarted()) {
        lines.end(response);
      } else {
        if (!keepAlive) {
          serverResponse.header(HeaderValues.CONNECTION_CLOSE);
        }
        send(request, response, serverResponse);
      }
      if (!keepAlive) {
        // Helidon sends the header, but would still wait for another request.
        exchange.runWithTimeout(((RoutingResponse) serverResponse)::commit);
        throw new CloseConnectionException("closing the connection after its final response");
      }
    } catch (IOException | UncheckedIOException e) {
      var isServerError =
          e instanceof ProblemDescribingException && ErrorResponse.of(e).status() >= 500;
      LOG.log(
          isServerError ? Level.WARNING : Level.DEBUG,
          "the response to request " + id + " is incomplete",
          e);
      throw new CloseConnectionException("the response is incomplete", e);
    } catch (CloseConnectionException e) {
      throw e;
    } catch (RuntimeException e) {
      LOG.log(Level.ERROR, "the response to request " + id + " failed", e);
      throw new CloseConnectionException("the response failed", e);
    }
  }

  private HttpServerRequest request(
      String id,
      ServerRequest received,
      DataReader reader,
      JsonProgressStream lines,
      HttpServerExchange exchange) {
    var peer =
        switch (received.remotePeer().address()) {
          case InetSocketAddress remote -> remote.getAddress();
          case UnixDomainSocketAddress _ -> InetAddress.getLoopbackAddress();
          case null, default ->
              throw new CloseConnectionException(
                  "the connection was closed to enforce a connection limit");
        };

    var fields = new HashMap<String, String>();
    for (var header : received.headers()) {
      var name = header.headerName().lowerCase();
      var value = String.join(",", header.allValues());
      // Helidon has a character for each byte, and S3 clients sign UTF-8.
      fields.put(name, new String(value.getBytes(ISO_8859_1), UTF_8));
    }
    var forwarded = received.headers().values(HeaderNames.create(TrustedProxies.FORWARDED_FOR));
    var prologue = received.prologue();
    return new HttpServerRequest(
        id,
        prologue.method().text(),
        prologue.uriPath().rawPath(),
        prologue.query().rawValue(),
        proxies.clientAddress(peer, forwarded).getHostAddress(),
        fields,
        new HttpRequestBody(received, reader, exchange),
        fields.getOrDefault("accept", "").contains(JsonProgressStream.MEDIA_TYPE)
            ? lines
            : ProgressListener.NONE,
        exchange);
  }

  private static void send(
      HttpServerRequest request, ApiResponse response, ServerResponse serverResponse)
      throws IOException {
    boolean isHead = request.method().equals("HEAD");
    switch (response.content()) {
      case ApiResponse.BufferedBody(var bytes) when isHead || bytes.length == 0 ->
          sendHead(request, response, serverResponse);
      case ApiResponse.BufferedBody(var bytes) ->
          sendBody(request, response, out -> out.write(bytes), serverResponse);
      case ApiResponse.StreamingBody(var source) when !isHead ->
          sendBody(request, response, source, serverResponse);
      case ApiResponse.StreamingBody _ when response.headers().containsKey("Content-Length") ->
          sendHead(request, response, serverResponse);
      case ApiResponse.StreamingBody _ ->
          sendHead(
              request,
              RequestRouter.methodNotAllowed(request, "GET").toResponse().withSecurityHeaders(),
              serverResponse);
    }
  }

  private static void sendHead(
      HttpServerRequest request, ApiResponse response, ServerResponse serverResponse)
      throws IOException {
    setHead(response, serverResponse);
    request.exchange().runWithTimeout(serverResponse::send);
  }

  private static void sendBody(
      HttpServerRequest request,
      ApiResponse response,
      ApiResponse.BodyWriter source,
      ServerResponse serverResponse)
      throws IOException {
    var body = new ResponseBody(response, serverResponse);
    var out = request.exchange().body(body);
    try {
      source.writeTo(out);
    } catch (IOException failure) {
      if (body.started) {
        throw failure;
      }
      send(request, ApiResponse.of(failure).withSecurityHeaders(), serverResponse);
      return;
    }
    if (body.started) {
      out.close();
    } else {
      sendHead(request, response, serverResponse);
    }
  }

  private static void setHead(ApiResponse response, ServerResponse serverResponse) {
    serverResponse.status(Status.create(response.status()));
    if (!response.mediaType().isEmpty()) {
      serverResponse.header("Content-Type", response.mediaType());
    }
    if (response.content() instanceof ApiResponse.BufferedBody(var bytes)) {
      serverResponse.contentLength(bytes.length);
    }
    response
        .headers()
        .forEach((name, value) ->
            serverResponse.header(name, new String(value.getBytes(UTF_8), ISO_8859_1)));
  }

  /// Starts the response at its first use. Until then an error response can replace it.
  private static final class ResponseBody extends OutputStream {
    private final ApiResponse response;
    private final ServerResponse serverResponse;
    private OutputStream out = nullOutputStream();
    private boolean started;

    ResponseBody(ApiResponse response, ServerResponse serverResponse) {
      this.response = response;
      this.serverResponse = serverResponse;
    }

    @Override
    public void write(int octet) throws IOException {
      begin().write(octet);
    }

    @Override
    public void write(byte[] bytes, int from, int lengthBytes) throws IOException {
      begin().write(bytes, from, lengthBytes);
    }

    @Override
    public void flush() throws IOException {
      begin().flush();
    }

    @Override
    public void close() throws IOException {
      begin().close();
    }

    private OutputStream begin() {
      if (!started) {
        started = true;
        setHead(response, serverResponse);
        out = serverResponse.outputStream();
      }
      return out;
    }
  }
}
