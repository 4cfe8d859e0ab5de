package io.lumeo.rest;

import io.helidon.common.socket.SocketWriterException;
import io.helidon.http.HeaderName;
import io.helidon.http.HeaderNames;
import io.helidon.http.HeaderValues;
import io.helidon.http.Method;
import io.helidon.http.Status;
import io.helidon.webserver.CloseConnectionException;
import io.helidon.webserver.http.ServerRequest;
import io.helidon.webserver.http.ServerResponse;
import io.lumeo.http.ConnectionLimits;
import io.lumeo.http.Exchange;
import io.lumeo.problem.ProblemCode;
import io.lumeo.service.client.DriverBodies;
import io.lumeo.service.client.ErrorResponse;
import io.lumeo.service.client.Token;
import io.lumeo.thin.Progress;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.MDC;

/// Adapts the web server's requests and responses to the [Dispatcher].
final class HttpAdapter {
  private static final HeaderName FORWARDED_FOR = HeaderNames.create(Proxies.FORWARDED_FOR);
  private static final HeaderName CHALLENGE = HeaderNames.create(Token.CHALLENGE);
  private static final Logger LOG = System.getLogger(HttpAdapter.class.getName());

  private final Token token;
  private final Dispatcher dispatcher;
  private final SlowRequests slow;
  private final Proxies proxies;
  private final ConnectionLimits connections;

  private final AtomicLong count = new AtomicLong();

  HttpAdapter(
      Token token,
      Dispatcher dispatcher,
      SlowRequests slow,
      Proxies proxies,
      ConnectionLimits connections) {
    this.token = token;
    this.dispatcher = dispatcher;
    this.slow = slow;
    this.proxies = proxies;
    this.connections = connections;
  }

  /// Answers a request, by whose number the log names it, and the list of slow ones.
  void handle(ServerRequest received, ServerResponse response) {
    long number = count.incrementAndGet();
    var ends =
        new ConnectionLimits.Ends(received.localPeer().address(), received.remotePeer().address());
    try (var _ = MDC.putCloseable("request", Long.toString(number));
        var exchange = new Exchange(connections, ends)) {
      answer(number, received, response, exchange);
    } catch (CloseConnectionException | SocketWriterException | UncheckedIOException e) {
      throw e; // the client is gone, or is to go
    } catch (RuntimeException e) {
      // The web server would log it too, but also every early disconnect.
      LOG.log(Level.ERROR, "a request was not answered", e);
      throw e;
    }
  }

  private void answer(
      long number, ServerRequest received, ServerResponse response, Exchange exchange) {
    long begun = System.nanoTime();
    prove(received, response);
    var request = request(received, exchange);
    var lines = new ProgressLines(() -> exchange.body(begin(response)));
    var answer = dispatcher.answer(request, isWatched(request) ? lines : Progress.NONE);
    if (!(answer.content() instanceof Answer.Flowing)) {
      slow.done(number, request, System.nanoTime() - begun);
    }
    if (lines.isBegun()) {
      lines.end(answer);
    } else if (isOnlyHead(received)) {
      sendHead(answer, response);
    } else {
      send(answer, response, exchange);
    }
    if (response.headers().containsToken(HeaderValues.CONNECTION_CLOSE)) {
      // The web server says so, and then waits for the next request all the same.
      throw new CloseConnectionException("this was the last answer");
    }
  }

  /// Answers a client's challenge before it sends the token.
  private void prove(ServerRequest received, ServerResponse response) {
    received
        .headers()
        .first(CHALLENGE)
        .map(challenge ->
            token.proof(challenge, received.remotePeer().address(), received.localPeer().address()))
        .ifPresent(proof -> response.header(Token.PROOF, proof));
  }

  private static boolean isWatched(Request request) {
    return request.header("Accept").contains(DriverBodies.PROGRESS_MEDIA_TYPE);
  }

  /// HEAD, which monitors use, is handled as GET.
  private static boolean isOnlyHead(ServerRequest received) {
    return received.prologue().method().equals(Method.HEAD);
  }

  private Request request(ServerRequest received, Exchange exchange) {
    var headers = received.headers();
    return new Request(
        isOnlyHead(received) ? "GET" : received.prologue().method().text(),
        received.path().rawPath(),
        received.authority(),
        address(received),
        query(received),
        name -> headers.first(HeaderNames.create(name)),
        new ReceivedBody(
            headers.first(HeaderNames.CONTENT_TYPE).orElse(""),
            () -> received.content().inputStream(),
            exchange),
        exchange);
  }

  /// The numeric address: its owner controls the DNS name, so that is neither recorded nor counted.
  private String address(ServerRequest received) {
    if (!(received.remotePeer().address() instanceof InetSocketAddress peer)) {
      throw new CloseConnectionException("the connection was closed to make room for another");
    }
    var row = received.headers().values(FORWARDED_FOR);
    return proxies.asker(peer.getAddress(), row).getHostAddress();
  }

  private static Map<String, String> query(ServerRequest request) {
    var query = new HashMap<String, String>();
    for (var name : request.query().names()) {
      query.put(name, request.query().get(name));
    }
    return query;
  }

  private static OutputStream begin(ServerResponse response) {
    guard(response);
    response.header("Content-Type", DriverBodies.PROGRESS_MEDIA_TYPE);
    return response.outputStream();
  }

  /// Default headers; some responses override them.
  private static void guard(ServerResponse response) {
    response.header("Cache-Control", "no-store");
    response.header("X-Content-Type-Options", "nosniff");
  }

  /// A stream's length is unknown in advance, unless it is a file.
  private static void sendHead(Answer answer, ServerResponse response) {
    if (answer.content() instanceof Answer.Whole(var bytes)) {
      response.contentLength(bytes.length);
    }
    if (answer.content() instanceof Answer.Whole
        || answer.headers().containsKey("Content-Length")) {
      begin(answer, response);
      response.header("Content-Type", answer.mediaType());
      response.send();
    } else {
      var problem = ErrorResponse.of(ProblemCode.METHOD_NOT_ALLOWED, "this is only sent whole");
      sendHead(Answer.of(problem).with("Allow", "GET"), response);
    }
  }

  private static void begin(Answer answer, ServerResponse response) {
    response.status(Status.create(answer.status()));
    guard(response);
    answer.headers().forEach(response::header);
  }

  private static void send(Answer answer, ServerResponse response, Exchange exchange) {
    begin(answer, response);
    switch (answer.content()) {
      case Answer.Whole(var bytes) when bytes.length == 0 -> response.send();
      case Answer.Whole(var bytes) -> {
        response.header("Content-Type", answer.mediaType());
        response.contentLength(bytes.length);
        flow(out -> out.write(bytes), response, exchange);
      }
      case Answer.Flowing(var source) -> {
        response.header("Content-Type", answer.mediaType());
        flow(source, response, exchange);
      }
    }
  }

  /// The web server has its own exceptions for a lost connection.
  private static void flow(Answer.Source source, ServerResponse response, Exchange exchange) {
    try (var out = exchange.body(response.outputStream())) {
      source.writeTo(out);
    } catch (IOException | UncheckedIOException | CloseConnectionException e) {
      LOG.log(Level.DEBUG, "A client that was being answered is gone", e);
      if (response.headers().contains(HeaderNames.CONTENT_LENGTH)) {
        throw new CloseConnectionException("the answer is shorter than was announced", e);
      }
    }
  }
}
