package io.lumeo.compatibility.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;
import static org.awaitility.Awaitility.await;

import io.lumeo.testing.ExternalTool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;

/// An S3 client based on `curl`. Like any S3 client, it retries requests that get no response. An
/// error response, or a read that differs from the last write, fails the test.
final class RetryingS3Client {
  /// The exit codes of curl for a connection that is refused or closed.
  private static final Set<Integer> NO_ANSWER = Set.of(7, 52, 55, 56);

  private static final int OBJECTS = 8;

  private final ExternalTool curl;
  private final String bucket;
  private final Path body;
  private final Path answer;
  private final Map<Integer, Long> values = new HashMap<>();
  private final Random random = new Random(1);

  /// Creates the bucket.
  ///
  /// @param bucket the bucket URL
  /// @param directory the directory for request and response bodies
  RetryingS3Client(String bucket, S3Cluster.Key key, Path directory) {
    this.bucket = bucket;
    body = directory.resolve("s3-body");
    answer = directory.resolve("s3-answer");
    curl =
        ExternalTool.of(
            List.of(
                "curl",
                "--silent",
                "--noproxy",
                "*",
                "--aws-sigv4",
                "aws:amz:us-east-1:s3",
                "--user",
                key.id() + ":" + key.secret(),
                "--header",
                "x-amz-content-sha256: UNSIGNED-PAYLOAD",
                "--write-out",
                "%{http_code}",
                "--output",
                answer.toString()));
    call("200", "--request", "PUT", "--header", "Content-Length: 0", bucket);
  }

  /// One write or deletion, and one read.
  void step() throws IOException {
    int object = random.nextInt(OBJECTS);
    if (random.nextInt(5) == 0) {
      call("204", "--request", "DELETE", url(object));
      values.remove(object);
    } else {
      long value = random.nextLong();
      Files.write(body, FileRegister.content(value));
      call("200", "--upload-file", body, url(object));
      values.put(object, value);
    }
    read(random.nextInt(OBJECTS));
  }

  void readAll() {
    for (int object = 0; object < OBJECTS; object++) {
      read(object);
    }
  }

  private void read(int object) {
    var value = values.get(object);
    call(value == null ? "404" : "200", url(object));
    if (value != null) {
      assertThat(answer).hasBinaryContent(FileRegister.content(value));
    }
  }

  private String url(int object) {
    return bucket + "/object-" + object;
  }

  private void call(String status, Object... arguments) {
    var result =
        await()
            .pollInSameThread()
            .pollDelay(Duration.ZERO)
            .pollInterval(Duration.ofMillis(500))
            .until(() -> curl.run(arguments), it -> !NO_ANSWER.contains(it.exit()));
    assertThat(result.expectSuccess().stdout())
        .as(() -> "%s: %s".formatted(List.of(arguments), contentOf(answer.toFile(), "ISO-8859-1")))
        .isEqualTo(status);
  }
}
