package io.lumeo.http;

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
import io.lumeo.problem.ProblemSource;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.util.HashMap;
import org.slf4j.MDC;

/// Converts Helidon's request to a [Request], calls the handler, and sends its [Answer].
record HttpAdapter(HttpServer.Handler handler, Proxies proxies, ConnectionLimits connections) {
  private static final Logger LOG = System.getLogger(HttpAdapter.class.getName());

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

  void handle(ServerRequest received, ServerResponse response) {
    var id = Request.newId();
    var ends =
        new ConnectionLimits.Ends(received.localPeer().address(), received.remotePeer().address());
    try (var _ = MDC.putCloseable("request", id);
        var exchange = new Exchange(connections, ends)) {
      var progressHead =
          Answer.flowing(ProgressLines.MEDIA_TYPE, Answer.Source.NOTHING).withSecurityHeaders();
      var lines = new ProgressLines(exchange.body(new ResponseBody(progressHead, response)));
      var request = request(id, received, lines, exchange);
      var answer = handler.answerOrError(request);
      boolean keepAlive =
          HeaderSyntax.hasOneEnd(request.fields())
              && request.body().finish()
              && !received.headers().containsToken(HeaderValues.CONNECTION_CLOSE)
              && !"close".equals(answer.headers().get("Connection"));
      if (lines.isBegun()) {
        lines.end(answer);
      } else {
        if (!keepAlive) {
          response.header(HeaderValues.CONNECTION_CLOSE);
        }
        send(request, answer, response);
      }
      if (!keepAlive) {
        // Helidon sends the header, but would still wait for another request.
        exchange.inTime(((RoutingResponse) response)::commit);
        throw new CloseConnectionException("this was the last response");
      }
    } catch (IOException | UncheckedIOException e) {
      var isServerError = e instanceof ProblemSource && ErrorResponse.of(e).status() >= 500;
      LOG.log(
          isServerError ? Level.WARNING : Level.DEBUG,
          "the response to " + id + " is incomplete",
          e);
      throw new CloseConnectionException("the response is incomplete", e);
    } catch (CloseConnectionException e) {
      throw e;
    } catch (RuntimeException e) {
      LOG.log(Level.ERROR, "the response to " + id + " failed", e);
      throw new CloseConnectionException("the response failed", e);
    }
  }

  private Request request(
      String id, ServerRequest received, ProgressLines lines, Exchange exchange) {
    if (!(received.remotePeer().address() instanceof InetSocketAddress peer)) {
      throw new CloseConnectionException("the connection was closed by a connection limit");
    }
    var fields = new HashMap<String, String>();
    for (var header : received.headers()) {
      fields.put(header.headerName().lowerCase(), String.join(",", header.allValues()));
    }
    var forwarded = received.headers().values(HeaderNames.create(Proxies.FORWARDED_FOR));
    var prologue = received.prologue();
    return new Request(
        id,
        prologue.method().text(),
        prologue.uriPath().rawPath(),
        prologue.query().rawValue(),
        proxies.asker(peer.getAddress(), forwarded).getHostAddress(),
        fields,
        new ReceivedBody(received, READER.get(), exchange),
        fields.getOrDefault("accept", "").contains(ProgressLines.MEDIA_TYPE)
            ? lines
            : ProgressListener.NONE,
        exchange);
  }

  private static void send(Request request, Answer answer, ServerResponse response)
      throws IOException {
    boolean isHead = request.method().equals("HEAD");
    switch (answer.content()) {
      case Answer.Whole(var bytes) when isHead || bytes.length == 0 ->
          sendHead(request, answer, response);
      case Answer.Whole(var bytes) -> sendBody(request, answer, out -> out.write(bytes), response);
      case Answer.Flowing(var source) when !isHead -> sendBody(request, answer, source, response);
      case Answer.Flowing _ when answer.headers().containsKey("Content-Length") ->
          sendHead(request, answer, response);
      case Answer.Flowing _ ->
          sendHead(
              request,
              Router.methodNotAllowed(request, "GET").answer().withSecurityHeaders(),
              response);
    }
  }

  private static void sendHead(Request request, Answer answer, ServerResponse response)
      throws IOException {
    setHead(answer, response);
    request.exchange().inTime(response::send);
  }

  private static void sendBody(
      Request request, Answer answer, Answer.Source source, ServerResponse response)
      throws IOException {
    var body = new ResponseBody(answer, response);
    var out = request.exchange().body(body);
    try {
      source.writeTo(out);
    } catch (IOException failure) {
      if (body.hasBegun) {
        throw failure;
      }
      send(request, Answer.of(failure).withSecurityHeaders(), response);
      return;
    }
    if (body.hasBegun) {
      out.close();
    } else {
      sendHead(request, answer, response);
    }
  }

  private static void setHead(Answer answer, ServerResponse response) {
    response.status(Status.create(answer.status()));
    if (!answer.mediaType().isEmpty()) {
      response.header("Content-Type", answer.mediaType());
    }
    if (answer.content() instanceof Answer.Whole(var bytes)) {
      response.contentLength(bytes.length);
    }
    answer.headers().forEach(response::header);
  }

  /// Starts the response at its first use. Until then an error response can replace it.
  private static final class ResponseBody extends OutputStream {
    private final Answer answer;
    private final ServerResponse response;
    private OutputStream out = nullOutputStream();
    private boolean hasBegun;

    ResponseBody(Answer answer, ServerResponse response) {
      this.answer = answer;
      this.response = response;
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
      if (!hasBegun) {
        hasBegun = true;
        setHead(answer, response);
        out = response.outputStream();
      }
      return out;
    }
  }
}
