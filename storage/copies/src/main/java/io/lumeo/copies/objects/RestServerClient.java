package io.lumeo.copies.objects;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.StorageException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.Base64;
import java.util.Optional;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;

/// Sends single requests to a REST server, with restic's variables for credentials and
/// certificates. It uses the HTTP client of a bucket, which follows no redirect that could take the
/// credentials elsewhere. Thread-safe.
final class RestServerClient implements AutoCloseable {
  /// A socket's timeout does not cover writes, so an upload has a deadline.
  private static final Duration UPLOAD_TIMEOUT = Duration.ofMinutes(2);

  private static final long MIN_BYTES_PER_SECOND = 32 << 10;

  private final URI base;
  private final @Nullable String authorization;
  private final SdkHttpClient http;
  private final ScheduledThreadPoolExecutor deadlines =
      new ScheduledThreadPoolExecutor(1, Thread.ofPlatform().daemon().factory());

  /// A response.
  ///
  /// @param body cut off one byte after the caller's limit
  /// @param server the `Server` header
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Reply(int status, byte[] body, String server) {}

  RestServerClient(
      RestServerUrl url, Function<String, Optional<String>> environment, RateLimiter limiter)
      throws StorageException.InvalidArgument {
    base = url.base();
    var credentials =
        url.user() != null
            ? Optional.of(url.user() + ":" + url.password())
            : environment
                .apply("RESTIC_REST_USERNAME")
                .filter(user -> !user.isEmpty())
                .map(user -> user + ":" + environment.apply("RESTIC_REST_PASSWORD").orElse(""));
    authorization =
        credentials
            .map(text -> "Basic " + Base64.getEncoder().encodeToString(text.getBytes(UTF_8)))
            .orElse(null);
    http =
        new RateLimitedHttpClient(
            new AwsEnvironmentConfig(environment)
                .httpClient(base.getScheme().equals("https"), "RESTIC_CACERT"),
            limiter);
    deadlines.setRemoveOnCancelPolicy(true);
  }

  /// Sends a request.
  ///
  /// @param path below the repository, with its query
  /// @param range the value of a `Range` header
  /// @throws IOException if there is no complete response
  Reply send(String method, String path, @Nullable String range, byte[] body, int maxBytes)
      throws IOException {
    var request =
        SdkHttpRequest.builder()
            .uri(URI.create(base + "/" + path))
            .method(SdkHttpMethod.fromValue(method))
            .putHeader("Accept", "application/vnd.x.restic.rest.v2");
    if (authorization != null) {
      request.putHeader("Authorization", authorization);
    }
    if (range != null) {
      request.putHeader("Range", range);
    }
    if (!method.equals("POST")) {
      return call(
          http.prepareRequest(HttpExecuteRequest.builder().request(request.build()).build()),
          maxBytes);
    }
    request.putHeader("Content-Length", Integer.toString(body.length));
    var upload =
        http.prepareRequest(
            HttpExecuteRequest.builder()
                .request(request.build())
                .contentStreamProvider(() -> new ByteArrayInputStream(body))
                .build());
    long seconds = UPLOAD_TIMEOUT.toSeconds() + body.length / MIN_BYTES_PER_SECOND;
    var deadline = deadlines.schedule(upload::abort, seconds, TimeUnit.SECONDS);
    try {
      return call(upload, maxBytes);
    } finally {
      deadline.cancel(false);
    }
  }

  @Override
  public void close() {
    deadlines.shutdownNow();
    http.close();
  }

  private static Reply call(ExecutableHttpRequest request, int maxBytes) throws IOException {
    var response = request.call();
    var body = new byte[0];
    var stream = response.responseBody().orElse(null);
    if (stream != null) {
      boolean isComplete = false;
      try {
        body = stream.readNBytes(maxBytes + 1);
        isComplete = body.length <= maxBytes;
      } finally {
        if (isComplete) {
          stream.close();
        } else {
          stream.abort(); // closing would read the rest
        }
      }
    }
    var head = response.httpResponse();
    return new Reply(head.statusCode(), body, head.firstMatchingHeader("Server").orElse(""));
  }
}
