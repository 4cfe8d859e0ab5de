package io.lumeo.buckets;

import io.lumeo.buckets.ObjectStore.Listed;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.Cancelled;
import io.lumeo.storage.StorageFailure.CommandFailed;
import io.lumeo.storage.StorageFailure.Denied;
import io.lumeo.storage.StorageFailure.InvalidArgument;
import io.lumeo.storage.StorageFailure.NotFound;
import io.lumeo.storage.StorageFailure.Unreachable;
import io.lumeo.storage.Words;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodySubscribers;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;
import javax.xml.stream.XMLStreamException;

/// An [ObjectStore] in a bucket of any S3. Every request is idempotent, so one that fails for a
/// passing reason is repeated. Answers are bounded in size and time; redirects are not followed.
public final class S3Store implements ObjectStore, AutoCloseable {
  private static final int ATTEMPTS = 7;
  private static final Duration FIRST_PAUSE = Duration.ofMillis(250);
  private static final Duration CONNECTING = Duration.ofSeconds(10);
  private static final Duration ANSWERING = Duration.ofMinutes(1);
  private static final int SLOWEST_BYTES_PER_SECOND = 32 << 10;
  private static final int MAX_ERROR_BYTES = 64 << 10;
  private static final int MAX_PAGE_BYTES = 4 << 20;

  /// Of a thousand objects each.
  private static final int MAX_PAGES = 5_000;

  /// Bounds the memory of a listing, whatever its keys are like.
  private static final long MAX_LISTING_BYTES = 2L << 30;

  /// The heap that a listed object takes besides its key.
  private static final int LISTED_BYTES = 100;

  private static final Set<Integer> PASSING_STATUSES = Set.of(408, 429, 500, 502, 503, 504);
  private static final Set<String> PASSING_CODES =
      Set.of("RequestTimeout", "OperationAborted", "BadDigest", "XAmzContentSHA256Mismatch");
  private static final byte[] NOTHING = {};

  private final BucketUrl place;
  private final String bucketUrl;
  private final RequestSigner signer;
  private final InstantSource clock;
  private final Duration firstPause;
  private final HttpClient http;

  S3Store(BucketUrl place, AwsVariables variables, InstantSource clock, Duration firstPause)
      throws StorageFailure {
    this.place = place;
    this.clock = clock;
    this.firstPause = firstPause;
    signer = variables.signer();
    bucketUrl = variables.urlOf(place.bucket());
    var client =
        HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(CONNECTING);
    if (variables.usesTls()) {
      variables.trust().ifPresent(client::sslContext);
    } else {
      client.sslContext(trustingNobody()).sslParameters(new SSLParameters());
    }
    http = client.build();
  }

  /// The HTTP client wants one even without TLS, and would read the system's authorities for it.
  private static SSLContext trustingNobody() {
    try {
      var context = SSLContext.getInstance("TLS");
      context.init(new KeyManager[0], new TrustManager[0], null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  /// A client with the endpoint, region and key of the `AWS_*` variables. Nothing is sent yet.
  ///
  /// @throws StorageFailure if a variable is missing or malformed
  public static S3Store open(
      BucketUrl place, Function<String, Optional<String>> environment, InstantSource clock)
      throws StorageFailure {
    return new S3Store(place, new AwsVariables(environment), clock, FIRST_PAUSE);
  }

  @Override
  public String name() {
    return place.toString();
  }

  @Override
  public void put(String key, byte[] content) throws StorageFailure {
    expectSuccess("write " + key, send("PUT", urlOf(key), content, 0));
  }

  @Override
  public Optional<byte[]> get(String key, int maxBytes) throws StorageFailure {
    var answer = send("GET", urlOf(key), NOTHING, maxBytes);
    if (isNoSuchKey(answer)) {
      return Optional.empty();
    }
    expectSuccess("read " + key, answer);
    if (answer.body().length > maxBytes) {
      throw tooLarge(urlOf(key));
    }
    return Optional.of(answer.body());
  }

  @Override
  public List<Listed> list(String prefix) throws StorageFailure {
    var whole = place.prefix() + prefix;
    var objects = new ArrayList<Listed>();
    var token = "";
    long bytes = 0;
    for (int pages = 0; pages < MAX_PAGES && bytes < MAX_LISTING_BYTES; pages++) {
      var page = page(token + "list-type=2&prefix=" + RequestSigner.encode(whole));
      for (var object : page.objects()) {
        if (!object.key().startsWith(whole)) {
          throw noListing("it has a key that was not asked for");
        }
        var key = object.key().substring(place.prefix().length());
        bytes += LISTED_BYTES + 2L * key.length();
        objects.add(new Listed(key, object.sizeBytes(), object.modifiedAt()));
      }
      if (page.next().isEmpty()) {
        return objects;
      }
      token = "continuation-token=" + RequestSigner.encode(page.next().get()) + "&";
    }
    throw new CommandFailed(
        "the listing of %s/%s has not ended after %d objects; use another prefix"
            .formatted(name(), prefix, objects.size()));
  }

  @Override
  public void delete(String key) throws StorageFailure {
    var answer = send("DELETE", urlOf(key), NOTHING, 0);
    if (!isNoSuchKey(answer)) {
      expectSuccess("delete " + key, answer);
    }
  }

  /// Ends the connections, and any request under way.
  @Override
  public void close() {
    http.shutdownNow();
  }

  private URI urlOf(String key) {
    return URI.create(
        bucketUrl + "/" + RequestSigner.encode(place.prefix() + key).replace("%2F", "/"));
  }

  private S3Xml.Page page(String query) throws StorageFailure {
    var answer = send("GET", URI.create(bucketUrl + "/?" + query), NOTHING, MAX_PAGE_BYTES);
    expectSuccess("list objects", answer);
    try {
      return S3Xml.page(answer.body());
    } catch (XMLStreamException e) {
      throw noListing(String.valueOf(e.getMessage()));
    }
  }

  /// The first answer that repeating would not change. Pauses double, with jitter.
  private HttpResponse<byte[]> send(String method, URI url, byte[] content, int maxBytes)
      throws StorageFailure {
    for (int attempt = 1; ; attempt++) {
      String trouble;
      try {
        var answer = exchange(request(method, url, content), content.length, maxBytes);
        if (!isPassing(answer)) {
          return answer;
        }
        trouble = status(answer);
      } catch (ConnectException _) {
        trouble = "the host is unknown or accepts no connection"; // the JDK gives no message
      } catch (IOException e) {
        trouble =
            Words.printable(
                Objects.requireNonNullElse(e.getMessage(), "the connection was closed"));
      }
      if (attempt == ATTEMPTS) {
        throw new Unreachable(
            "%s has failed %d times at %s: %s; check AWS_ENDPOINT_URL and the network, then try again"
                .formatted(name(), ATTEMPTS, bucketUrl, trouble));
      }
      long pause = firstPause.toNanos() << (attempt - 1);
      LockSupport.parkNanos(pause / 2 + ThreadLocalRandom.current().nextLong(pause / 2 + 1));
    }
  }

  private HttpRequest request(String method, URI url, byte[] content) {
    var request = HttpRequest.newBuilder(url).method(method, BodyPublishers.ofByteArray(content));
    signer.headers(method, url, content, clock.instant()).forEach(request::header);
    if (method.equals("PUT")) {
      request.header("content-md5", md5(content)); // not every S3 checks the signed sum
    }
    return request.build();
  }

  private static String md5(byte[] content) {
    try {
      return Base64.getEncoder().encodeToString(MessageDigest.getInstance("MD5").digest(content));
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("every JDK has MD5", e);
    }
  }

  /// One attempt. The deadline is ours, since the client's own ends with the headers.
  ///
  /// @throws IOException if another attempt may succeed
  private HttpResponse<byte[]> exchange(HttpRequest request, int sentBytes, int maxBytes)
      throws IOException, StorageFailure {
    long limit = Math.max(maxBytes, MAX_ERROR_BYTES);
    var announced = new AtomicLong();
    var answer =
        http.sendAsync(
            request,
            head -> {
              announced.set(head.headers().firstValueAsLong("content-length").orElse(0));
              return BodySubscribers.limiting(BodySubscribers.ofByteArray(), limit);
            });
    long seconds = ANSWERING.toSeconds() + (sentBytes + limit) / SLOWEST_BYTES_PER_SECOND;
    try {
      return answer.get(seconds, TimeUnit.SECONDS);
    } catch (TimeoutException e) {
      throw new IOException("no whole answer in %d s".formatted(seconds), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new Cancelled("a request to %s was interrupted".formatted(name()));
    } catch (ExecutionException e) {
      if (announced.get() > limit) {
        throw tooLarge(request.uri());
      }
      for (var cause = e.getCause(); cause != null; cause = cause.getCause()) {
        if (cause instanceof CertificateException) {
          throw new Denied(
              "the certificate of %s is not trusted (%s); if its authority is your own, name that one's PEM file in AWS_CA_BUNDLE"
                  .formatted(bucketUrl, Words.printable(String.valueOf(cause.getMessage()))));
        }
      }
      throw e.getCause() instanceof IOException failure ? failure : new IOException(e.getCause());
    } finally {
      answer.cancel(true);
    }
  }

  private static boolean isPassing(HttpResponse<byte[]> answer) {
    return PASSING_STATUSES.contains(answer.statusCode()) || PASSING_CODES.contains(code(answer));
  }

  private static boolean isNoSuchKey(HttpResponse<byte[]> answer) {
    return code(answer).equals("NoSuchKey");
  }

  private static String code(HttpResponse<byte[]> answer) {
    return answer.statusCode() / 100 == 2 ? "" : S3Xml.errorCode(answer.body());
  }

  private static String status(HttpResponse<byte[]> answer) {
    return (answer.statusCode() + " " + code(answer)).strip();
  }

  private void expectSuccess(String what, HttpResponse<byte[]> answer) throws StorageFailure {
    if (answer.statusCode() / 100 == 2) {
      return;
    }
    var said =
        "cannot %s in %s: %s answers %s; ".formatted(what, name(), bucketUrl, status(answer));
    throw switch (code(answer)) {
      case "NoSuchBucket" -> new NotFound(said + "make the bucket first, with any S3 client");
      case "InvalidAccessKeyId" ->
          new Denied(said + "check AWS_ACCESS_KEY_ID and AWS_ENDPOINT_URL");
      case "SignatureDoesNotMatch" -> new Denied(said + "check AWS_SECRET_ACCESS_KEY");
      case "ExpiredToken", "InvalidToken" ->
          new Denied(said + "renew AWS_SESSION_TOKEN and its key");
      case "RequestTimeTooSkewed" -> new Denied(said + "set this machine's clock");
      case "AccessDenied" -> new Denied(said + "use a key that may do so below this prefix");
      case "PermanentRedirect", "TemporaryRedirect", "AuthorizationHeaderMalformed" ->
          new InvalidArgument(
              said
                  + "set AWS_REGION to "
                  + Words.printable(
                      answer.headers().firstValue("x-amz-bucket-region").orElse("the bucket's")));
      case "InvalidObjectState" -> new CommandFailed(said + "bring it back from the archive first");
      case "" -> new CommandFailed(said + "check that AWS_ENDPOINT_URL names an S3");
      default -> new CommandFailed(said + "look that up in the provider's manual");
    };
  }

  private CommandFailed noListing(String why) {
    return new CommandFailed(
        "the answer of %s is no listing (%s); check that AWS_ENDPOINT_URL names an S3"
            .formatted(bucketUrl, Words.printable(why)));
  }

  private static CommandFailed tooLarge(URI url) {
    return new StorageFailure.Damaged(
        "%s is larger than Lumeo has written it; find out who else writes there".formatted(url));
  }
}
