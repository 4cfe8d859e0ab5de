package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RemediesApiTest {
  @Test
  void remedyIsShownThenAppliedOnceByAuthorizedUser(@TempDir Path directory) throws Exception {
    try (var server = new ServerFixture(directory)) {
      var alert = server.awaitAlert();
      var pool = server.own("GET", "/api/v1/systems/local/pools/" + alert.get("subject"), "");
      assertThat(pool.field("health")).isEqualTo("ok");
      assertThat(pool.field("status")).isEqualTo("warning");
      assertThat(pool.field("metadataThresholds")).contains("0.01", "0.85");
      assertThat(server.own("GET", "/api/v1/systems/local", "").field("status"))
          .isEqualTo("warning");
      assertThat(server.own("GET", "/api/v1/overview", "").field("status")).isEqualTo("warning");

      var seen = ServerFixture.remedyOf(alert);
      var path = "/api/v1/alerts/%s/remedies/%s".formatted(alert.get("id"), seen);
      var narrow = server.token("operator", ", \"scopes\": [\"alerts\"]").field("secret");
      assertThat(server.ask("POST", path, "", "Authorization", "Bearer " + narrow).status())
          .isEqualTo(403);
      assertThat(server.own("POST", path + "?dryRun=true", "").field("change"))
          .contains("result=dry-run");
      assertThat(server.own("POST", path, "").field("change")).contains("result=done");

      assertThat(server.own("POST", path, "").status()).isEqualTo(409);
    }
  }
}
