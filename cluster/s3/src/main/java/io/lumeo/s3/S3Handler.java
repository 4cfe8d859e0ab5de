package io.lumeo.s3;

import io.lumeo.cluster.files.FileStore;
import io.lumeo.cluster.protocol.RequestLog;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ServerExchange;
import io.lumeo.http.HttpServer;
import io.lumeo.http.PercentEncoding;
import io.lumeo.s3.S3Exception.Code;
import io.lumeo.s3.auth.AccessKeys;
import io.lumeo.s3.auth.Signature;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.InstantSource;
import org.jspecify.annotations.Nullable;

/// Authenticates and routes S3 requests, and converts failures to S3 error responses.
final class S3Handler implements HttpServer.Handler {
  private static final System.Logger LOG = System.getLogger(S3Handler.class.getName());

  private final InstantSource clock;
  private final @Nullable String domain;
  private final AccessKeys keys;
  private final Router router;
  private final RequestLog log;
  private final Admission admission =
      new Admission(32, 24, Duration.ofSeconds(30), System::nanoTime);

  S3Handler(FileStore files, @Nullable String domain, InstantSource clock, RequestLog log) {

    this.log = log;
    this.domain = domain;
    this.clock = clock;
    this.keys = new AccessKeys(files, clock);
    this.router = new Router(files, clock);
  }

  @Override
  public ApiResponse handle(io.lumeo.http.HttpServerRequest received) {
    var logged =
        new LoggedRequest(
            log, received.id(), received.address(), received.method(), received.rawPath());
    var response = answerOrRefusal(received, logged);
    logged.answered(response);
    received.exchange().onClose(() -> close(response));
    var answer =
        ApiResponse.streaming("", response.lengthBytes(), out -> write(response, out))
            .withStatus(response.status());
    for (var header : response.headers().entrySet()) {
      answer = answer.withHeader(header.getKey(), header.getValue());
    }
    return answer.withHeader("x-amz-request-id", received.id());
  }

  /// The flush starts the response: a failure then closes the connection, and S3 clients retry.
  private static void write(Response response, OutputStream out) throws IOException {
    if (response.lengthBytes() > 0) {
      out.flush();
      response.body().transferTo(out);
    }
  }

  private static void close(Response response) {
    try {
      response.body().close();
    } catch (IOException e) {
      LOG.log(Level.WARNING, "cannot close the response body", e);
    }
  }

  private Response answerOrRefusal(io.lumeo.http.HttpServerRequest received, LoggedRequest logged) {
    var id = received.id();
    try {
      var request =
          Request.of(
              received.method(),
              received.rawPath(),
              received.rawQuery(),
              received.fields(),
              received.body());
      return route(request, received.exchange(), logged);
    } catch (IOException | RuntimeException e) {
      var refusal = S3Exception.of(e);
      logged.refused(refusal);
      var what =
          "S3 request %s, %s %s: %s"
              .formatted(
                  id,
                  received.method(),
                  PercentEncoding.encodePath(received.rawPath()),
                  refusal.code().text);
      LOG.log(refusal.code() == Code.INTERNAL_ERROR ? Level.ERROR : Level.DEBUG, what, e);
      return Response.of(refusal, id);
    }
  }

  private Response route(Request signed, ServerExchange exchange, LoggedRequest logged)
      throws IOException {
    var request = signed.hoisted().inPathStyle(domain);
    logged.understood(request);
    var signature = Signature.of(signed, clock.instant());
    var issued =
        keys.valid(signature.keyId())
            .orElseThrow(() ->
                Code.INVALID_ACCESS_KEY_ID.because(
                    "the access key is unknown, revoked, expired, or suspended after a restore"));
    var chain = signature.verify(issued.secret());
    logged.signedBy(issued.key());
    exchange.markAuthenticated("key " + signature.keyId());
    var pace = new Pace(System::nanoTime);
    exchange.setTransferListener(pace);
    exchange.onClose(admission.enter(signature.keyId(), pace, exchange::disconnect));
    var names = request.path().substring(1).split("/", 2);
    var key = names.length == 2 ? names[1] : "";
    return router.answer(
        new Call(request, issued.key(), names[0], key, new Payload(request, chain), logged));
  }
}
