package io.lumeo.s3;

import io.helidon.common.buffers.DataReader;
import io.helidon.http.HeaderValues;
import io.helidon.http.Headers;
import io.helidon.http.Status;
import io.helidon.webserver.CloseConnectionException;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.http.ServerRequest;
import io.helidon.webserver.http.ServerResponse;
import io.helidon.webserver.http1.Http1ConnectionListener;
import io.lumeo.cluster.files.FileStore;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.RequestLog;
import io.lumeo.http.ConnectionLimits;
import io.lumeo.http.Exchange;
import io.lumeo.s3.S3Exception.Code;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/// Takes a request from the web server, proves who has sent it, and sends the [Router]'s answer.
final class HttpAdapter implements Http1ConnectionListener {
  private static final System.Logger LOG = System.getLogger(HttpAdapter.class.getName());

  /// A connection has a thread of its own, and only a listener is told its reader.
  private static final ThreadLocal<DataReader> CONNECTION = new ThreadLocal<>();

  private final InstantSource clock;
  private final @Nullable String domain;
  private final AccessKeys keys;
  private final Router router;
  private final ConnectionLimits connections;
  private final RequestLog log;
  private final Admission admission =
      new Admission(32, 24, Duration.ofSeconds(30), System::nanoTime);

  HttpAdapter(
      FileStore files,
      @Nullable String domain,
      InstantSource clock,
      ConnectionLimits connections,
      RequestLog log) {
    this.log = log;
    this.domain = domain;
    this.clock = clock;
    this.keys = new AccessKeys(files, clock);
    this.router = new Router(files, clock);
    this.connections = connections;
  }

  @Override
  public void headers(ConnectionContext context, Headers headers) {
    CONNECTION.set(context.dataReader());
  }

  void handle(ServerRequest received, ServerResponse sent) {
    var id = HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextLong());
    var ends =
        new ConnectionLimits.Ends(received.localPeer().address(), received.remotePeer().address());
    try (var exchange = new Exchange(connections, ends)) {
      var body = new ReceivedBody(received, CONNECTION.get(), exchange);
      var prologue = received.prologue();
      var logged =
          new LoggedRequest(
              log,
              id,
              received.remotePeer().host(),
              prologue.method().text(),
              prologue.uriPath().rawPath());
      var answer = answerOrRefusal(id, received, body, exchange, logged);
      logged.answered(answer);
      boolean goesOn =
          Request.hasOneEnd(headersOf(received))
              && body.finish()
              && !received.headers().containsToken(HeaderValues.CONNECTION_CLOSE);
      if (!goesOn) {
        sent.header(HeaderValues.CONNECTION_CLOSE);
      }
      sent.header("x-amz-request-id", id);
      send(answer, prologue.method().text().equals("HEAD"), sent, exchange);
      if (!goesOn) {
        // The web server says so, and then waits for the next request all the same.
        throw new CloseConnectionException("this was the last answer");
      }
    } catch (IOException | UncheckedIOException e) {
      LOG.log(
          e instanceof ClusterException ? Level.WARNING : Level.DEBUG,
          "the answer to " + id + " is cut short",
          e);
      throw new CloseConnectionException("the answer is shorter than was announced", e);
    }
  }

  private Response answerOrRefusal(
      String id,
      ServerRequest received,
      InputStream body,
      Exchange exchange,
      LoggedRequest logged) {
    try {
      return answer(request(received, body), exchange, logged);
    } catch (IOException | RuntimeException e) {
      var refusal = S3Exception.of(e);
      logged.refused(refusal);
      var what =
          "S3 request %s, %s %s: %s"
              .formatted(
                  id,
                  received.prologue().method(),
                  PercentCoding.encodePath(received.prologue().uriPath().rawPath()),
                  refusal.code().text);
      LOG.log(refusal.code() == Code.INTERNAL_ERROR ? Level.ERROR : Level.DEBUG, what, e);
      return Response.of(refusal, id);
    }
  }

  private Response answer(Request signed, Exchange exchange, LoggedRequest logged)
      throws IOException {
    var request = signed.hoisted().inPathStyle(domain);
    logged.understood(request);
    var signature = Signature.of(signed, clock.instant());
    var issued =
        keys.valid(signature.keyId())
            .orElseThrow(() ->
                Code.INVALID_ACCESS_KEY_ID.because(
                    "the access key is unknown, revoked or expired, or suspended since a restore"));
    var chain = signature.verify(issued.secret());
    logged.signedBy(issued.key());
    exchange.authenticated("key " + signature.keyId());
    var pace = new Pace(System::nanoTime);
    exchange.watch(pace);
    exchange.onClose(admission.enter(signature.keyId(), pace, exchange::disconnect));
    var names = request.path().substring(1).split("/", 2);
    var key = names.length == 2 ? names[1] : "";
    return router.answer(
        new Call(request, issued.key(), names[0], key, new Payload(request, chain), logged));
  }

  private static Map<String, String> headersOf(ServerRequest received) {
    var headers = new HashMap<String, String>();
    for (var header : received.headers()) {
      headers.put(header.headerName().lowerCase(), String.join(",", header.allValues()));
    }
    return headers;
  }

  private static Request request(ServerRequest received, InputStream body) throws S3Exception {
    var prologue = received.prologue();
    return Request.of(
        prologue.method().text(),
        prologue.uriPath().rawPath(),
        prologue.query().rawValue(),
        headersOf(received),
        body);
  }

  private static void send(
      Response response, boolean onlyHead, ServerResponse sent, Exchange exchange)
      throws IOException {
    try (var body = response.body()) {
      sent.status(Status.create(response.status()));
      response.headers().forEach(sent::header);
      sent.contentLength(response.lengthBytes());
      if (onlyHead || response.lengthBytes() == 0) {
        exchange.inTime(sent::send);
        return;
      }
      var out = exchange.body(sent.outputStream());
      body.transferTo(out);
      out.close(); // not after a failure, which must break the connection
    }
  }
}
