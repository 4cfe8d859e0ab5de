package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.common.json.Json;
import io.lumeo.server.ApiDocument.Operation;
import io.lumeo.server.ServerFixture.Reply;
import io.lumeo.testing.Slow;
import io.lumeo.testing.TestRepetitions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Sends malicious input in every parameter of every operation. The server must reject or execute
/// each request without an internal error.
@Slow
class HostileInputTest {
  private static final String LONG = "x".repeat(50_000);

  /// Replacement values for body fields.
  private static final List<String> VALUES =
      List.of(
          "null",
          "true",
          "0",
          "-1",
          "0.5",
          "1e308",
          "1e-9999",
          "2147483648",
          "9223372036854775807",
          "-9223372036854775808",
          "18446744073709551615",
          "[]",
          "[null]",
          "[[[]]]",
          "{}",
          "{\"a\":{\"b\":1}}",
          "\"\"",
          "\" \"",
          "\"\\u0000\"",
          "\"\\ud800\"",
          "\"a\\r\\nb\\u001b[31m\"",
          "\"../../../etc/passwd\"",
          "\"%s%n{0}${x}\"",
          "\"<script>alert(1)</script>\"",
          "\"+1000000000-12-31T23:59:59.999999999Z\"",
          "\"-1000000000-01-01T00:00:00Z\"",
          "\"" + LONG + "\"");

  /// Replacement values for query parameters and path segments, in encoded form.
  private static final List<String> WORDS =
      List.of(
          "",
          "0",
          "-1",
          "1e9",
          "999999999999999999",
          "99999999999999999999",
          "true",
          "%00",
          "%25s%25n",
          "%ff%fe",
          "a%0d%0aSet-Cookie:%20a=b",
          "..",
          "%2e%2e%2f%2e%2e%2fetc%2fpasswd",
          "a;b=c",
          "'%20OR%201=1--",
          "%3Cscript%3E",
          "%2B1000000000-12-31T23:59:59.999999999Z",
          "-1000000000-01-01T00:00:00Z",
          "x".repeat(4000));

  @TempDir Path directory;

  private final List<String> wrong = new ArrayList<>();
  private int places;
  private ServerFixture server;
  private ApiDocument document;
  private ValidRequests valid;

  @BeforeEach
  void serve() throws Exception {
    server = new ServerFixture(directory);
    document = server.document();
  }

  private void populate() throws Exception {
    var migration = server.beginMigration();
    var names = server.populate();
    names.put("migration", migration);
    valid = new ValidRequests(names);
  }

  @AfterEach
  void stop() throws Exception {
    server.close();
  }

  @Test
  void noFieldOfABodyBreaksAnything() throws Exception {
    populate();
    for (var operation : document.operations()) {
      for (var field : document.fields(operation)) {
        for (var value : some(VALUES)) {
          send(
              operation,
              valid.path(operation) + valid.query(operation),
              bodyWith(operation, field, value));
        }
      }
    }
    assertThat(wrong).isEmpty();
  }

  /// Returns a different sixth of the values on each call, or all of them in the nightly check.
  private List<String> some(List<String> values) {
    int sixths = TestRepetitions.of(1, 6);
    int turn = places++;
    return IntStream.range(0, values.size())
        .filter(index -> (index + turn) % 6 < sixths)
        .mapToObj(values::get)
        .toList();
  }

  /// Returns the valid body with one field replaced (in the first item, for a list).
  private String bodyWith(Operation operation, String field, String value) throws IOException {
    var body = ServerFixture.tree(valid.body(operation));
    var fields = new LinkedHashMap<String, Object>();
    ((Map<?, ?>) (body instanceof List<?> list ? list.getFirst() : body))
        .forEach((name, item) -> fields.put((String) name, item));
    fields.put(field, "*");
    return Json.writeString(fields)
        .replace("\"%s\":\"*\"".formatted(field), "\"%s\":%s".formatted(field, value));
  }

  @Test
  void noQueryBreaksAnything() throws Exception {
    populate();
    for (var operation : document.operations()) {
      for (var name : operation.queries()) {
        for (var word : some(WORDS)) {
          var query =
              valid.query(operation).replaceFirst("([?&]%s=)[^&]*".formatted(name), "$1" + word);
          send(operation, valid.path(operation) + query, valid.body(operation));
        }
      }
    }
    assertThat(wrong).isEmpty();
  }

  @Test
  void noNameInAPathBreaksAnything() throws Exception {
    populate();
    for (var operation : document.operations()) {
      for (var place : operation.path().split("(?=\\{)|(?<=})", -1)) {
        for (var word : place.startsWith("{") ? some(WORDS) : List.<String>of()) {
          var path = operation.path().replace(place, word).replaceAll("\\{\\w+}", "none");
          send(operation, path + valid.query(operation), valid.body(operation));
        }
      }
    }
    assertThat(wrong).isEmpty();
  }

  /// Clients cannot inject lines or terminal escapes into the audit log.
  @Test
  void theRecordKeepsOneLineForEachDeed() throws Exception {
    var forged = "a\n{\"sequence\":1}\r\u001b[2J\u0085\u2028b";

    var refused =
        server.own("DELETE", "/api/v1/systems/local/volumes/" + ValidRequests.encoded(forged), "");

    assertThat(refused.status()).isEqualTo(404);
    var record = Files.readString(directory.resolve("state/audit.jsonl"));
    assertThat(record).contains("volumes/a\\u000a").doesNotContainPattern("[\\p{Cc}&&[^\n]]");
    assertThat(record.lines()).allMatch(line -> ServerFixture.tree(line) instanceof Map<?, ?>);
    assertThat(server.own("POST", "/api/v1/audit/verify", "").field("valid")).isEqualTo("true");
  }

  private void send(Operation operation, String path, String body)
      throws IOException, InterruptedException {
    var reply = server.own(operation.method(), path, body);
    if (isBroken(operation, reply)) {
      var sent = operation.method() + " " + path + " " + body;
      wrong.add(
          "%s: %d %s"
              .formatted(
                  sent.substring(0, Math.min(300, sent.length())), reply.status(), reply.body()));
    }
    if (reply.status() == 201) {
      server.own(
          "DELETE", reply.location(), ""); // otherwise the next request would find the name taken
    }
  }

  /// An out-of-space error is a valid response.
  private boolean isBroken(Operation operation, Reply reply) {
    return (reply.status() >= 500 && reply.status() != 507)
        || reply.body().contains("Exception")
        || (reply.status() >= 400 && !document.flaws(operation, reply).isEmpty());
  }
}
