package io.lumeo.s3;

import io.lumeo.cluster.files.VersionedFileStore;
import io.lumeo.cluster.protocol.RequestLog;
import io.lumeo.cluster.protocol.files.S3PropertyKeys;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.HttpServer;
import io.lumeo.http.PercentEncoding;
import io.lumeo.s3.S3Exception.Code;
import io.lumeo.s3.auth.AccessKey;
import io.lumeo.s3.auth.AccessKeyStore;
import io.lumeo.s3.auth.ChunkSignatureVerifier;
import io.lumeo.s3.auth.RequestSignature;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Authenticates and routes S3 requests, and converts failures to S3 error responses.
final class S3Handler implements HttpServer.Handler {
  private static final System.Logger LOG = System.getLogger(S3Handler.class.getName());

  private final InstantSource clock;
  private final @Nullable String domain;
  private final VersionedFileStore store;
  private final RequestLog log;
  private final S3AdmissionController admission =
      new S3AdmissionController(32, 24, Duration.ofSeconds(30), System::nanoTime);

  S3Handler(
      VersionedFileStore files, @Nullable String domain, InstantSource clock, RequestLog log) {

    this.log = log;
    this.domain = domain;
    this.clock = clock;
    this.store = files;
  }

  @Override
  public ApiResponse handle(io.lumeo.http.HttpServerRequest received) {
    var logger =
        new S3RequestLogger(
            log, received.id(), received.address(), received.method(), received.rawPath());
    var response = respond(received, logger);
    logger.logResponse(response);
    received.exchange().onClose(() -> close(response));
    var httpResponse =
        ApiResponse.streaming("", response.lengthBytes(), out -> response.body().transferTo(out))
            .withStatus(response.status());
    for (var header : response.headers().entrySet()) {
      httpResponse = httpResponse.withHeader(header.getKey(), header.getValue());
    }
    return httpResponse.withHeader("x-amz-request-id", received.id());
  }

  private static void close(S3Response response) {
    try {
      response.body().close();
    } catch (IOException e) {
      LOG.log(Level.WARNING, "cannot close the response body", e);
    }
  }

  private S3Response respond(io.lumeo.http.HttpServerRequest received, S3RequestLogger logger) {
    var id = received.id();
    Map<String, String> cors = Map.of();
    try {
      var request =
          S3Request.of(
              received.method(),
              received.rawPath(),
              received.rawQuery(),
              received.fields(),
              received.body());
      cors = corsHeaders(request);
      return (request.method().equals("OPTIONS")
              ? preflight(request, cors)
              : route(request, received, logger))
          .with(cors);
    } catch (IOException | RuntimeException e) {
      var error = S3Exception.of(e);
      logger.onError(error);
      var message =
          "S3 request %s, %s %s: %s"
              .formatted(
                  id,
                  received.method(),
                  PercentEncoding.encodePath(received.rawPath()),
                  error.code().text);
      LOG.log(error.code() == Code.INTERNAL_ERROR ? Level.ERROR : Level.DEBUG, message, e);
      return S3Response.of(error, id).with(cors); // so that a page can read the error
    }
  }

  private Map<String, String> corsHeaders(S3Request request) throws IOException {
    if (request.header("origin").isEmpty()) {
      return Map.of();
    }
    var bucket = request.toPathStyle(domain).path().split("/", -1)[1];
    return new BucketManager(store, clock)
        .cors(bucket)
        .map(it -> it.headersFor(request))
        .orElse(Map.of());
  }

  /// It is not signed, so it does not reveal whether a bucket without rules exists.
  private static S3Response preflight(S3Request request, Map<String, String> cors)
      throws S3Exception {
    if (request.header("origin").isEmpty()
        || request.header("access-control-request-method").isEmpty()) {
      throw Code.INVALID_REQUEST.exception(
          "a preflight needs the headers Origin and Access-Control-Request-Method");
    }
    if (cors.isEmpty()) {
      throw Code.ACCESS_DENIED.exception(
          "no CORS rule of the bucket allows this origin, method and headers");
    }
    return S3Response.empty(200);
  }

  private S3Response route(
      S3Request signed, io.lumeo.http.HttpServerRequest received, S3RequestLogger logger)
      throws IOException {
    var pathStyle = signed.withQueryHeaders().toPathStyle(domain);
    logger.onParsed(pathStyle);
    var hostedBucket =
        pathStyle.path().substring(0, pathStyle.path().length() - signed.path().length());
    var signature =
        RequestSignature.parse(signed, hostedBucket + received.rawPath(), clock.instant())
            .orElse(null);
    var request = signature == null ? pathStyle : signature.effectiveRequest().toPathStyle(domain);
    logger.onParsed(request);
    var names = request.path().substring(1).split("/", 2);
    var key = names.length == 2 ? names[1] : "";
    var credential =
        signature == null
            ? S3PropertyKeys.PUBLIC + names[0]
            : S3PropertyKeys.KEY + signature.keyId();
    if (signature == null) {
      AnonymousAccess.requireDownload(request, names[0], key);
    }
    var files = prefetch(credential, names[0], key);
    var exchange = received.exchange();
    AccessKey caller;
    ChunkSignatureVerifier chain = null;
    if (signature == null) {
      caller = AnonymousAccess.authorize(new BucketManager(files, clock), names[0], key);
    } else {
      var issued =
          new AccessKeyStore(files, clock)
              .findValid(signature.keyId())
              .orElseThrow(() ->
                  Code.INVALID_ACCESS_KEY_ID.exception(
                      "the access key is unknown, revoked, expired, or suspended after a restore"));
      chain = signature.verify(issued.secret()).orElse(null);
      caller = issued.key();
      logger.onAuthenticated(caller);
    }
    exchange.markAuthenticated("key " + caller.id());
    var slowClientDetector = new SlowClientDetector(System::nanoTime);
    exchange.setTransferListener(slowClientDetector);
    var admitted = admission.acquire(caller.id(), slowClientDetector, exchange::disconnect);
    exchange.onClose(admitted.release());
    if (admitted.queued()) {
      // A change must not be decided by a bucket's versioning state of many seconds ago.
      files = prefetch(credential, names[0], key);
    }
    var response =
        new S3Router(files, clock)
            .dispatch(
                new S3RequestContext(
                    request,
                    caller,
                    names[0],
                    key,
                    new VerifyingPayloadStream(request, chain),
                    logger));
    if (response.body() instanceof S3ObjectOperations.Download) {
      admitted.release().run();
    }
    return response;
  }

  /// Fetches all metadata that a typical request needs. It is read after the request has arrived
  /// and serves only this request, so reads stay linearizable.
  ///
  /// @param credential the property that authorizes the request
  private VersionedFileStore prefetch(String credential, String bucket, String key)
      throws IOException {
    return store.prefetch(
        bucket + "/" + key,
        bucket + "/",
        List.of(
            credential,
            S3PropertyKeys.BUCKET + bucket,
            S3PropertyKeys.VERSIONING + bucket,
            S3PropertyKeys.OBJECT_LOCK + bucket,
            S3PropertyKeys.LIFECYCLE + bucket));
  }
}
