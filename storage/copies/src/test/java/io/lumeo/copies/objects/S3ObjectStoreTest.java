package io.lumeo.copies.objects;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Unavailable;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.objects.ObjectStore.ObjectSummary;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Scanner;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.retries.api.BackoffStrategy;

/// Tests the client against a scripted server.
class S3ObjectStoreTest {
  private static final String SECRET = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY";
  private static final String TOKEN = "a-session-token";
  private static final Instant NOW = Instant.parse("2013-05-24T00:00:00Z");

  /// Its body ends before the length that it announces.
  private static final ScriptedResponse TRUNCATED = new ScriptedResponse(200, "cut");

  private final Queue<ScriptedResponse> answers = new ConcurrentLinkedQueue<>();
  private final List<String> asked = new CopyOnWriteArrayList<>();
  private final Map<String, String> variables =
      new HashMap<>(
          Map.of(
              "AWS_ACCESS_KEY_ID",
              "id",
              "AWS_SECRET_ACCESS_KEY",
              SECRET,
              "AWS_SESSION_TOKEN",
              TOKEN));
  private final AwsEnvironmentConfig aws =
      new AwsEnvironmentConfig(name -> Optional.ofNullable(variables.get(name)));
  private final AtomicLong nanos = new AtomicLong();
  private final OutageWaiter outage =
      new OutageWaiter(
          OutageWaiter.DEFAULT_LIMIT,
          nanos::get,
          _ -> nanos.addAndGet(Duration.ofMinutes(3).toNanos()));
  private final List<String> reports = new CopyOnWriteArrayList<>();
  private HttpServer server;
  private S3ObjectStore store;
  private volatile String authorization;

  private record ScriptedResponse(int status, String body) {}

  @BeforeEach
  void start() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    server.createContext("/", this::answer);
    server.start();
    variables.put("AWS_ENDPOINT_URL", "http://127.0.0.1:" + server.getAddress().getPort());
    store =
        new S3ObjectStore(
            BucketUrl.parse("s3://backups/a+b/"),
            aws,
            BackoffStrategy.retryImmediately(),
            TestTimeouts.HANG,
            outage,
            RateLimiter.unlimited());
  }

  @AfterEach
  void stop() {
    store.close();
    server.stop(0);
  }

  @Test
  void credentialsRegionAndEndpointComeFromAProfile(@TempDir Path home) throws Exception {
    var config =
        Files.writeString(
            home.resolve("config"),
"""
[profile backup]
aws_access_key_id = from-profile
aws_secret_access_key = secret
region = eu-north-1
endpoint_url = %s
"""
                .formatted(variables.get("AWS_ENDPOINT_URL")));
    var properties =
        Map.of(
            "aws.configFile",
            config.toString(),
            "aws.sharedCredentialsFile",
            home.resolve("none").toString(),
            "aws.profile",
            "backup",
            "aws.disableEc2Metadata",
            "true");
    var place = BucketUrl.parse("s3://backups");
    properties.forEach(System::setProperty);
    try {
      answers.add(new ScriptedResponse(200, "x"));
      try (var client = S3ObjectStore.open(place, _ -> Optional.empty(), RateLimiter.unlimited())) {
        assertThat(client.get("k", 1)).isPresent();
      }
      assertThat(authorization).contains("Credential=from-profile/", "/eu-north-1/s3/");

      Files.writeString(config, "");
      try (var client = S3ObjectStore.open(place, _ -> Optional.empty(), RateLimiter.unlimited())) {
        assertThatThrownBy(() -> client.get("k", 1))
            .hasMessageContaining("export AWS_ACCESS_KEY_ID");
      }
    } finally {
      properties.keySet().forEach(System::clearProperty);
    }
  }

  @Test
  void anEndlessResponseIsAborted() {
    server.createContext(
        "/backups/",
        exchange -> {
          exchange.sendResponseHeaders(200, 0);
          while (true) {
            exchange.getResponseBody().write(new byte[4096]);
          }
        });

    assertThatThrownBy(() -> store.get("k", 1)).isInstanceOf(StorageException.Damaged.class);
  }

  @Test
  void aStalledResponseTimesOut() throws StorageException {
    server.createContext(
        "/backups/",
        exchange -> {
          exchange.sendResponseHeaders(200, 1);
          exchange.getResponseBody().flush();
        });

    try (var client =
        new S3ObjectStore(
            BucketUrl.parse("s3://backups"),
            aws,
            BackoffStrategy.retryImmediately(),
            Duration.ofMillis(50),
            new OutageWaiter(Duration.ZERO, nanos::get, nanos::addAndGet),
            RateLimiter.unlimited())) {
      assertThatThrownBy(() -> client.get("k", 1)).isInstanceOf(Unavailable.class);
    }
  }

  /// The host to which the client asks its proxy for a tunnel.
  private String hostOf(String bucket) throws Exception {
    try (var proxy = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"));
        var executor = Executors.newVirtualThreadPerTaskExecutor()) {
      variables.put("https_proxy", "http://user:password@127.0.0.1:" + proxy.getLocalPort());
      var request =
          executor.submit(() -> {
            try (proxy;
                var socket = proxy.accept()) {
              return new Scanner(socket.getInputStream(), UTF_8).nextLine();
            }
          });
      try (var client =
          new S3ObjectStore(
              BucketUrl.parse("s3://" + bucket),
              aws,
              BackoffStrategy.retryImmediately(),
              TestTimeouts.HANG,
              outage,
              RateLimiter.unlimited())) {
        assertThatThrownBy(() -> client.get("k", 1)).isInstanceOf(Unavailable.class);
      }
      return request.get().replaceAll("^CONNECT |:443 .*", "");
    }
  }

  @Test
  void aServerThatRefusesPathStyleGetsTheBucketInItsHostName() throws Exception {
    answers.addAll(
        List.of(error(403, "SecondLevelDomainForbidden"), new ScriptedResponse(200, "x")));
    assertThat(store.get("k", 1).orElseThrow()).containsExactly('x');

    variables.put("AWS_ENDPOINT_URL", "https://storage.example");
    assertThat(hostOf("backups")).isEqualTo("backups.storage.example");
  }

  @Test
  void aRetentionRequestHasAContentMd5() throws StorageException {
    var md5 = new CopyOnWriteArrayList<String>();
    server.createContext(
        "/backups/a+b/k",
        exchange -> {
          md5.addAll(exchange.getRequestHeaders().getOrDefault("Content-MD5", List.of()));
          answer(exchange);
        });
    var version =
        "<ListVersionsResult><IsTruncated>false</IsTruncated><Version><Key>a+b/k</Key><VersionId>1</VersionId><Size>7</Size><LastModified>%s</LastModified></Version></ListVersionsResult>";
    answers.addAll(
        List.of(new ScriptedResponse(200, version.formatted(NOW)), new ScriptedResponse(200, "")));

    store.retainer(new ObjectLockRequest(ObjectLockRequest.Mode.GOVERNANCE, NOW)).retain("k");

    assertThat(md5).hasSize(1);
  }

  @Test
  void anArchivedObjectIsNotTakenForDamage() {
    answers.add(error(403, "InvalidObjectState"));

    assertThatThrownBy(() -> store.get("k", 1)).isInstanceOf(StorageException.Unsupported.class);
  }

  @Test
  void anUnreachableEndpointGetsAClearError() {
    server.stop(0);

    assertThatThrownBy(() -> store.get("k", 1))
        .isInstanceOf(Unavailable.class)
        .hasMessageContaining("Connection refused")
        .hasMessageNotContaining("Exception");
    assertThat(nanos).as("a wrong address fails without waiting").hasValue(0);
  }

  @Test
  void retriesTransientErrorsUpToALimit() throws StorageException {
    answers.addAll(
        List.of(
            error(503, "SlowDown"),
            TRUNCATED,
            error(400, "RequestTimeout"),
            new ScriptedResponse(200, "x")));
    assertThat(store.get("k", 1).orElseThrow()).containsExactly('x');
    assertThat(asked).hasSize(4).containsOnly("GET /backups/a%2Bb/k");

    assertThatThrownBy(() -> store.put("k", new byte[1]))
        .isInstanceOf(Unavailable.class)
        .hasMessageContaining("repeatedly")
        .hasMessageContaining("500 InternalError");
  }

  @Test
  void anOutageOfMinutesIsReportedAndOutlasted() throws Exception {
    store.reportRetriesTo(monitor(false));
    answers.addAll(Collections.nCopies(12, error(503, "SlowDown")));
    answers.add(new ScriptedResponse(200, "x"));

    assertThat(store.get("k", 1)).isPresent();
    assertThat(reports)
        .hasSize(3)
        .allMatch(line -> line.contains("503 SlowDown; retrying for up to"));
  }

  @Test
  void aServerThatHasAnsweredIsAwaitedOnceForAllRequests() throws Exception {
    answers.add(error(404, "NoSuchKey"));
    assertThat(store.get("k", 1)).isEmpty();
    server.stop(0);

    assertThatThrownBy(() -> store.get("k", 1)).isInstanceOf(Unavailable.class);
    assertThatThrownBy(() -> store.delete("lock")).isInstanceOf(Unavailable.class);
    assertThat(nanos).hasValue(OutageWaiter.DEFAULT_LIMIT.toNanos());
  }

  @Test
  void anExceededQuotaIsALackOfSpace() {
    answers.add(error(403, "QuotaExceeded"));

    assertThatThrownBy(() -> store.put("k", new byte[1]))
        .isInstanceOf(StorageException.OutOfSpace.class);
  }

  @Test
  void theWaitCanBeCancelled() {
    store.reportRetriesTo(monitor(true));

    assertThatThrownBy(() -> store.get("k", 1)).isInstanceOf(StorageException.Cancelled.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"closed", "chunked", "consistent length", "no headers"})
  void aResponseThatIsCutShortIsRequestedAgain(String how) throws Exception {
    var requests = new AtomicLong();
    server.createContext(
        "/backups/",
        exchange -> {
          boolean isCut = requests.getAndIncrement() % 6 != 0;
          if (isCut && how.equals("no headers")) {
            throw new IOException("closes the connection");
          }
          int length = isCut ? 50_000 : 100_000;
          exchange.getResponseHeaders().set("Content-Range", "bytes 0-99999/200000");
          exchange.sendResponseHeaders(
              206,
              switch (how) {
                case "closed" -> 100_000;
                case "chunked" -> 0;
                default -> length;
              });
          try (var body = exchange.getResponseBody()) {
            body.write(new byte[length]);
            body.flush();
          }
        });

    assertThat(store.getRange("k", 0, 100_000).orElseThrow()).hasSize(100_000);
    assertThat(store.getRange("k", 0, 100_000).orElseThrow()).hasSize(100_000);
    assertThat(store.get("k", 200_000).orElseThrow()).hasSize(100_000);
  }

  @Test
  void soIsAListing() throws Exception {
    var page = page("a+b/c/1", "<IsTruncated>false</IsTruncated>");
    answers.addAll(
        List.of(TRUNCATED, new ScriptedResponse(200, page.body().substring(0, 40)), page));

    assertThat(store.list("c/")).hasSize(1);
  }

  private ProgressMonitor monitor(boolean isCancelled) {
    return new ProgressMonitor() {
      @Override
      public void report(String activity, long done, long total) {
        reports.add(activity);
      }

      @Override
      public boolean isCancelled() {
        return isCancelled;
      }
    };
  }

  @Test
  void errorsGiveAdviceAndLeakNoSecrets() {
    Map.of(
            error(404, "NoSuchBucket"),
            "create the bucket",
            error(403, "InvalidAccessKeyId"),
            "AWS_ACCESS_KEY_ID",
            error(403, "SignatureDoesNotMatch"),
            "AWS_SECRET_ACCESS_KEY",
            error(400, "ExpiredToken"),
            "AWS_SESSION_TOKEN",
            error(403, "RequestTimeTooSkewed"),
            "clock",
            error(403, "AccessDenied"),
            "use a key",
            error(301, "PermanentRedirect"),
            "AWS_REGION",
            error(403, "InvalidObjectState"),
            "archive",
            error(400, "Novel"),
            "400 Novel",
            new ScriptedResponse(404, "<html>"),
            "points to an S3 server")
        .forEach((answer, advice) -> {
          answers.clear();
          answers.addAll(Collections.nCopies(7, answer));
          assertThatThrownBy(() -> store.get("k", 1))
              .hasMessageContaining(advice)
              .hasMessageNotContaining(TOKEN);
        });
    assertThat(asked).as("only a clock skew is retried").hasSize(9 + 4);
    assertThat(nanos).hasValue(0);
  }

  @Test
  void onlyAMissingKeyReturnsEmpty() throws StorageException {
    answers.addAll(List.of(error(404, "NoSuchKey"), error(404, "NoSuchKey")));
    assertThat(store.get("k", 1)).isEmpty();
    store.delete("k");
    for (int length : List.of(2, 70_000)) {
      answers.add(new ScriptedResponse(200, "x".repeat(length)));
      assertThatThrownBy(() -> store.get("k", 1)).hasMessageContaining("is larger than");
    }
  }

  @Test
  void aListingIsFollowedToItsEndOrRefused() throws StorageException {
    var more = "<IsTruncated>true</IsTruncated>";
    var end = "<IsTruncated>false</IsTruncated>";
    answers.add(page("a+b/c/1", more + "<NextContinuationToken>t/ &amp;=</NextContinuationToken>"));
    answers.add(page("a+b/c/2", end));
    assertThat(store.list("c/"))
        .containsExactly(new ObjectSummary("c/1", 7, NOW), new ObjectSummary("c/2", 7, NOW));
    assertThat(asked.getLast())
        .contains("continuation-token=t%2F%20%26%3D", "list-type=2", "prefix=a%2Bb%2Fc%2F");

    for (var hostile :
        List.of(
            page("a+b/c/1", more),
            page("a+b/c/1", ""),
            page("elsewhere", end),
            page("a+b/c/1", end + "<Contents/>"),
            new ScriptedResponse(200, "<a>".repeat(100_000)),
            new ScriptedResponse(
                200, "<!DOCTYPE a [<!ENTITY e 'x'>]>" + page("a+b/c/&e;", end).body()))) {
      answers.add(hostile);
      assertThatThrownBy(() -> store.list("c/"))
          .as(hostile.body())
          .hasMessageContaining("returned an invalid listing");
    }
  }

  @Test
  void noProxyCoversSubdomains() throws Exception {
    variables.put("no_proxy", "ample.org, .0.0.1");
    variables.put("AWS_ENDPOINT_URL_S3", "https://s3.example.org");
    assertThat(hostOf("bucket")).isEqualTo("s3.example.org");

    variables.put("AWS_ENDPOINT_URL_S3", "https://127.0.0.1:1");
    variables.put("https_proxy", "http://proxy.invalid:3128");
    try (var client =
        new S3ObjectStore(
            BucketUrl.parse("s3://backups"),
            aws,
            BackoffStrategy.retryImmediately(),
            TestTimeouts.HANG,
            outage,
            RateLimiter.unlimited())) {
      assertThatThrownBy(() -> client.get("k", 1))
          .hasMessageContaining("refused")
          .hasMessageNotContaining("proxy.invalid");
    }
  }

  @Test
  void interpretsVariablesLikeTheAwsCli() throws Exception {
    variables.put("AWS_ENDPOINT_URL_S3", "https://s3.example.org:443/");
    assertThat(hostOf("bucket")).isEqualTo("s3.example.org");
    variables.keySet().removeIf(name -> name.startsWith("AWS_ENDPOINT"));
    variables.put("AWS_DEFAULT_REGION", "eu-west-1");
    assertThat(hostOf("bucket")).isEqualTo("bucket.s3.eu-west-1.amazonaws.com");
    assertThat(hostOf("b.c")).isEqualTo("s3.eu-west-1.amazonaws.com");

    var place = BucketUrl.parse("s3://backups");
    for (var name : List.of("AWS_ENDPOINT_URL", "AWS_REGION", "AWS_SESSION_TOKEN", "https_proxy")) {
      variables.put(name, "https://id:hidden@host/\n");
      assertThatThrownBy(() ->
              new S3ObjectStore(
                  place,
                  aws,
                  BackoffStrategy.retryImmediately(),
                  TestTimeouts.HANG,
                  outage,
                  RateLimiter.unlimited()))
          .hasMessageContaining(name)
          .hasMessageNotContaining("hidden");
      variables.remove(name);
    }
    variables.put("AWS_CA_BUNDLE", "nowhere.pem");
    assertThatThrownBy(aws::httpClient).hasMessageContaining("expected a PEM file");
    for (var url :
        List.of("s3://id:hidden@backups", "s3://backups/../x", "s3://backups/a?b", "s3://")) {
      assertThatThrownBy(() -> BucketUrl.parse(url)).hasMessageNotContaining("hidden");
    }
  }

  private void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      asked.add(exchange.getRequestMethod() + " " + exchange.getRequestURI());
      authorization = exchange.getRequestHeaders().getFirst("Authorization");
      exchange.getRequestBody().readAllBytes();
      var answer = answers.isEmpty() ? error(500, "InternalError") : answers.remove();
      var body = answer.body().getBytes(UTF_8);
      exchange.sendResponseHeaders(
          answer.status(), body.length + (answer.equals(TRUNCATED) ? 1 : 0));
      exchange.getResponseBody().write(body);
      if (answer.equals(TRUNCATED)) {
        throw new IOException("makes the server close the connection");
      }
    }
  }

  private static ScriptedResponse error(int status, String code) {
    return new ScriptedResponse(
        status, "<Error><Code>%s</Code><Message>%s</Message></Error>".formatted(code, TOKEN));
  }

  private static ScriptedResponse page(String key, String rest) {
    return new ScriptedResponse(
        200,
        "<ListBucketResult><Contents><Key>%s</Key><Size>7</Size><LastModified>%s</LastModified></Contents>%s</ListBucketResult>"
            .formatted(key, NOW, rest));
  }
}
