package io.lumeo.buckets;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.lumeo.buckets.ObjectStore.Listed;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.Unreachable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// The client before a server that answers by a script, and its signer against the worked examples
/// of Amazon's reference for Signature Version 4.
class S3StoreTest {
  private static final String SECRET = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY";
  private static final String TOKEN = "a-session-token";
  private static final Instant NOW = Instant.parse("2013-05-24T00:00:00Z");

  /// Its body ends before the length that it announces.
  private static final Answer CUT = new Answer(200, "cut");

  private final Queue<Answer> answers = new ConcurrentLinkedQueue<>();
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
  private final AwsVariables aws =
      new AwsVariables(name -> Optional.ofNullable(variables.get(name)));
  private HttpServer server;
  private S3Store store;

  private record Answer(int status, String body) {}

  @BeforeEach
  void start() throws IOException, StorageFailure {
    server = HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    server.createContext("/", this::answer);
    server.start();
    variables.put("AWS_ENDPOINT_URL", "http://127.0.0.1:" + server.getAddress().getPort());
    store = new S3Store(BucketUrl.parse("s3://backups/a+b/"), aws, () -> NOW, Duration.ZERO);
  }

  @AfterEach
  void stop() {
    store.close();
    server.stop(0);
  }

  @Test
  void theSignaturesAreThoseOfAmazonsExamples() {
    var signer = new RequestSigner("id", SECRET, Optional.empty(), "us-east-1");
    Map.of(
            "?lifecycle=", "fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543",
            "?max-keys=2&prefix=J",
                "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7")
        .forEach((query, signature) -> {
          var url = URI.create("https://examplebucket.s3.amazonaws.com/" + query);
          assertThat(signer.headers("GET", url, new byte[0], NOW).get("authorization"))
              .isEqualTo(
                  "AWS4-HMAC-SHA256 Credential=id/20130524/us-east-1/s3/aws4_request,SignedHeaders=host;x-amz-content-sha256;x-amz-date,Signature="
                      + signature);
        });
  }

  @Test
  void anUnreachableEndpointIsDescribedInPlainWords() {
    server.stop(0);

    assertThatThrownBy(() -> store.get("k", 1))
        .isInstanceOf(Unreachable.class)
        .hasMessageContaining("accepts no connection")
        .hasMessageNotContaining("Exception");
  }

  @Test
  void whatPassesIsRepeatedButNotForEver() throws StorageFailure {
    answers.addAll(
        List.of(error(503, "SlowDown"), CUT, error(400, "RequestTimeout"), new Answer(200, "x")));
    assertThat(store.get("k", 1).orElseThrow()).containsExactly('x');
    assertThat(asked).hasSize(4).containsOnly("GET /backups/a%2Bb/k");

    assertThatThrownBy(() -> store.put("k", new byte[1]))
        .isInstanceOf(Unreachable.class)
        .hasMessageContaining("7 times")
        .hasMessageContaining("500 InternalError");
  }

  @Test
  void aRefusalSaysWhatToDoAndRepeatsNoSecret() {
    Map.of(
            error(404, "NoSuchBucket"),
            "make the bucket",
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
            new Answer(404, "<html>"),
            "names an S3")
        .forEach((answer, advice) -> {
          answers.add(answer);
          assertThatThrownBy(() -> store.get("k", 1))
              .hasMessageContaining(advice)
              .hasMessageNotContaining(TOKEN);
        });
    assertThat(asked).hasSize(10);
  }

  @Test
  void onlyAMissingKeyIsNothing() throws StorageFailure {
    answers.addAll(List.of(error(404, "NoSuchKey"), error(404, "NoSuchKey")));
    assertThat(store.get("k", 1)).isEmpty();
    store.delete("k");
    for (int length : List.of(2, 70_000)) {
      answers.add(new Answer(200, "x".repeat(length)));
      assertThatThrownBy(() -> store.get("k", 1)).hasMessageContaining("is larger than");
    }
  }

  @Test
  void aListingIsFollowedToItsEndOrRefused() throws StorageFailure {
    var more = "<IsTruncated>true</IsTruncated>";
    var end = "<IsTruncated>false</IsTruncated>";
    answers.add(page("a+b/c/1", more + "<NextContinuationToken>t/ &amp;=</NextContinuationToken>"));
    answers.add(page("a+b/c/2", end));
    assertThat(store.list("c/"))
        .containsExactly(new Listed("c/1", 7, NOW), new Listed("c/2", 7, NOW));
    assertThat(asked.getLast())
        .isEqualTo(
            "GET /backups/?continuation-token=t%2F%20%26%3D&list-type=2&prefix=a%2Bb%2Fc%2F");

    for (var hostile :
        List.of(
            page("a+b/c/1", more),
            page("a+b/c/1", ""),
            page("elsewhere", end),
            page("a+b/c/1", end + "<Contents/>"),
            new Answer(200, "<a>".repeat(100)),
            new Answer(200, "<!DOCTYPE a [<!ENTITY e 'x'>]>" + page("a+b/c/&e;", end).body()))) {
      answers.add(hostile);
      assertThatThrownBy(() -> store.list("c/"))
          .as(hostile.body())
          .hasMessageContaining("is no listing");
    }
  }

  @Test
  void theVariablesMeanWhatTheyDoForAmazonsTools() throws StorageFailure {
    variables.put("AWS_ENDPOINT_URL_S3", "https://s3.example.org:443/");
    assertThat(aws.urlOf("b")).isEqualTo("https://s3.example.org/b");
    variables.keySet().removeIf(name -> name.startsWith("AWS_ENDPOINT"));
    variables.put("AWS_DEFAULT_REGION", "eu-west-1");
    assertThat(aws.urlOf("b")).isEqualTo("https://b.s3.eu-west-1.amazonaws.com");
    assertThat(aws.urlOf("b.c")).isEqualTo("https://s3.eu-west-1.amazonaws.com/b.c");

    var place = BucketUrl.parse("s3://backups");
    for (var name : List.of("AWS_ENDPOINT_URL", "AWS_REGION", "AWS_SESSION_TOKEN")) {
      variables.put(name, "https://id:hidden@host/\n");
      assertThatThrownBy(() -> new S3Store(place, aws, () -> NOW, Duration.ZERO))
          .hasMessageContaining(name)
          .hasMessageNotContaining("hidden");
      variables.remove(name);
    }
    variables.put("AWS_CA_BUNDLE", "nowhere.pem");
    assertThatThrownBy(aws::trust).hasMessageContaining("name a PEM file");
    assertThatThrownBy(() -> S3Store.open(place, _ -> Optional.empty(), () -> NOW))
        .hasMessageContaining("export AWS_ACCESS_KEY_ID");
    for (var url :
        List.of("s3://id:hidden@backups", "s3://backups/../x", "s3://backups/a?b", "s3://")) {
      assertThatThrownBy(() -> BucketUrl.parse(url)).hasMessageNotContaining("hidden");
    }
  }

  private void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      asked.add(exchange.getRequestMethod() + " " + exchange.getRequestURI());
      exchange.getRequestBody().readAllBytes();
      var answer = answers.isEmpty() ? error(500, "InternalError") : answers.remove();
      var body = answer.body().getBytes(UTF_8);
      exchange.sendResponseHeaders(answer.status(), body.length + (answer.equals(CUT) ? 1 : 0));
      exchange.getResponseBody().write(body);
      if (answer.equals(CUT)) {
        throw new IOException("makes the server close the connection");
      }
    }
  }

  private static Answer error(int status, String code) {
    return new Answer(
        status, "<Error><Code>%s</Code><Message>%s</Message></Error>".formatted(code, TOKEN));
  }

  private static Answer page(String key, String rest) {
    return new Answer(
        200,
        "<ListBucketResult><Contents><Key>%s</Key><Size>7</Size><LastModified>%s</LastModified></Contents>%s</ListBucketResult>"
            .formatted(key, NOW, rest));
  }
}
