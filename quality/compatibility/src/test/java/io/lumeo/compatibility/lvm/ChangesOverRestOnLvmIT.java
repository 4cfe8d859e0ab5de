package io.lumeo.compatibility.lvm;

import static io.lumeo.compatibility.lvm.LvmGuest.MIB;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.compatibility.HostShell;
import io.lumeo.server.ServedHost;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// Tests the life cycle of an ext4 volume on real LVM using only the REST API.
@Tag("rest")
@Tag("server")
class ChangesOverRestOnLvmIT {
  private static final JsonMapper MAPPER = JsonMapper.builder().build();
  private static final String HOST = "/api/v1/systems/guest";

  @TempDir Path directory;

  private final HttpClient http = HttpClient.newHttpClient();
  private String address = "";

  private JsonNode ask(String method, String path, String body)
      throws IOException, InterruptedException {
    var request =
        HttpRequest.newBuilder(URI.create(address + path))
            .header(
                "Authorization",
                "Bearer " + Files.readString(directory.resolve("state/token")).strip())
            .header("Content-Type", "application/json")
            .method(
                method, body.isEmpty() ? BodyPublishers.noBody() : BodyPublishers.ofString(body))
            .build();
    var response = http.send(request, BodyHandlers.ofString());
    assertThat(response.statusCode()).as("%s: %s", path, response.body()).isEqualTo(200);
    return MAPPER.readTree(response.body());
  }

  private void change(String method, String path, String body) throws Exception {
    var done = ask(method, HOST + path, body);
    assertThat(done.required("result").stringValue()).as(done.toString()).isEqualTo("done");
  }

  /// Previews the plan, then applies exactly that plan.
  private void changeAsPlanned(String method, String path, String body) throws Exception {
    var plan = ask(method, HOST + path + "?dryRun=true", body).required("plan");
    change(method, path + "?sequence=" + plan.required("sequence").longValue(), body);
  }

  @Test
  void aVolumeLivesFromItsMakingToItsRemoval() throws Exception {
    Files.writeString(
        directory.resolve("lumeo.yaml"),
        """
        state: %1$s/state
        audit: {file: %1$s/audit.jsonl}
        metrics: {port: 0}
        monitors: {pollInterval: 1h, maxPollInterval: 1h}
        hosts: [{name: guest, kind: lvm}]
        """
            .formatted(directory));
    try (var guest = LvmGuest.boot(directory, 400)) {
      guest.shell("lvcreate -q -T -L 100M vg/pool");
      var around = new HostShell(guest.rig, directory).processEnvironment();
      try (var server = new ServedHost(directory.resolve("lumeo.yaml"), around)) {
        address = server.address();
        await().until(() -> ask("GET", HOST, "").required("state").stringValue().equals("ok"));
        live(guest);
      }
    }
  }

  private void live(LvmGuest guest) throws Exception {
    changeAsPlanned(
        "POST",
        "/volumes",
        "{\"name\": \"web\", \"pool\": \"vg/pool\", \"sizeBytes\": %d}".formatted(60 * MIB));
    guest.mountNew("ext4", "web");
    guest.shell("echo first >/mnt/web/page; sync -f /mnt/web");
    change("POST", "/snapshots", "{\"name\": \"web-first\", \"origin\": \"web\"}");
    change("PATCH", "/volumes/web", "{\"sizeBytes\": %d}".formatted(120 * MIB));
    assertThat(guest.output("df -m --output=size /mnt/web | tail -1").strip())
        .satisfies(size -> assertThat(Integer.parseInt(size)).isGreaterThan(100));
    change("PATCH", "/pools/vg%2Fpool", "{\"dataSizeBytes\": %d}".formatted(160 * MIB));
    assertThat(guest.mib("pool")).isEqualTo(160);
    change("PATCH", "/pools/vg%2Fpool", "{\"properties\": {\"error-if-no-space\": true}}");
    assertThat(guest.output("dmsetup status vg-pool-tpool")).contains("error_if_no_space");

    guest.shell("echo second >/mnt/web/page; umount /mnt/web");
    change("POST", "/volumes", "{\"name\": \"copy\", \"origin\": \"web-first\"}");
    changeAsPlanned("POST", "/volumes/web/rollback", "{\"snapshot\": \"web-first\"}");
    guest.mount("web");
    assertThat(guest.output("cat /mnt/web/page")).isEqualTo("first");
    change("POST", "/volumes/web/trim", "");
    guest.shell("umount /mnt/web");

    change("DELETE", "/volumes/web", "");
    assertThat(guest.output("lvs --noheadings -o lv_name vg")).doesNotContainPattern("(?m)^ *web$");
    change("POST", "/trash/web/restore", "");
    change("PATCH", "/volumes/web", "{\"name\": \"www\"}");
    assertThat(guest.output("lvs --noheadings -o lv_name vg")).containsPattern("(?m)^ *www$");
  }
}
