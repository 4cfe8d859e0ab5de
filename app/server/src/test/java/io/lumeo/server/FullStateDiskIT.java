package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.audit.AuditLog;
import io.lumeo.audit.AuditLogLocation;
import io.lumeo.audit.SecretRedactor;
import io.lumeo.http.CallerIdentity;
import io.lumeo.http.UserRole;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.rest.RequestAuditEvent;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.state.StateDatabase;
import io.lumeo.testing.rig.SmallTmpfs;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests a server whose state and audit log are on a completely full tmpfs. Needs root.
class FullStateDiskIT {
  private static final String VOLUME = "{\"name\": \"new\", \"sizeBytes\": 1048576}";

  private static final String LOCAL = "/systems/local";

  @TempDir Path directory;

  private LumeoServer start() throws IOException {
    var own = new PoolDirectoryConfig(directory);
    var server =
        LumeoServer.start(
            ServerOptions.onFreePorts(directory),
            pool ->
                Optional.of(
                    ServerAgentRuntime.open(
                        own.file(), own.read(), ProcessEnvironment.real(), pool)));
    server.startManagement();
    return server;
  }

  private ApiClient client(LumeoServer server) throws IOException {
    return new ApiClient("http://127.0.0.1:" + server.restAddress().getPort(), directory);
  }

  @Test
  void itStartsOnItsReserveWhichIsForDeletingAndExtending() throws Exception {
    try (var disk = SmallTmpfs.mount(directory.resolve("state"), 16)) {
      Object token;
      Object other;
      try (var server = start();
          var api = client(server)) {
        assertThat(server.warnings()).isEmpty();
        token =
            api.ask("POST", "/tokens", "{\"name\": \"t\", \"role\": \"operator\"}").get("secret");
        other =
            api.ask("POST", "/tokens", "{\"name\": \"u\", \"role\": \"operator\"}").get("secret");
        api.ask("POST", LOCAL + "/snapshots", "[{\"name\": \"d\", \"origin\": \"vol0\"}]");
        for (var name : List.of("a", "b", "c")) {
          api.ask(
              "POST",
              LOCAL + "/snapshots",
              "{\"name\": \"%s\", \"origin\": \"vol0\"}".formatted(name));
          var volumes = server.volumes().volumes();
          var uuid = volumes.uuid(volumes.get(name));
          assertThat(api.list("/audit?verb=snapshot.create&text=" + uuid))
              .extracting(line -> String.valueOf(line.get("after")))
              .singleElement()
              .asString()
              .contains("name=" + name, "volume=", uuid);
        }
      }
      disk.fill();

      try (var server = start();
          var api = client(server)) {
        assertThat(server.warnings())
            .singleElement()
            .asString()
            .contains(disk.directory() + " is full", "only delete and extend operations");
        var reserve = disk.directory().resolve("audit.reserve");
        for (var i = 0; i < 100; i++) {
          assertThat(api.send("POST", LOCAL + "/volumes", VOLUME).statusCode()).isEqualTo(507);
          assertThat(api.send("DELETE", LOCAL + "/volumes/none", "").statusCode()).isEqualTo(404);
        }
        assertThat(Files.size(reserve)).isGreaterThan(6 << 20);
        assertThat(api.send("POST", "/alerts/none/remedies/extend", "").statusCode())
            .as("a remedy is admitted, as it may delete or extend")
            .isEqualTo(404);

        awaitDone(
            disk,
            () ->
                api.send("DELETE", LOCAL + "/snapshots/a", "", "Idempotency-Key", "k")
                    .statusCode());
        awaitDone(
            disk,
            () ->
                api.send("PATCH", LOCAL + "/volumes/vol0", "{\"sizeBytes\": 21474836480}")
                    .statusCode());
        awaitDone(disk, () -> api.send("DELETE", LOCAL + "/snapshots/c?now=true", "").statusCode());
        assertThat(api.list("/audit?actor=owner&result=done"))
            .extracting(line -> line.get("verb"))
            .containsSubsequence(
                "snapshot.purge",
                "begin.snapshot.purge",
                "volume.extend",
                "begin.volume.extend",
                "snapshot.delete",
                "begin.snapshot.delete");

        for (var i = 0; i < 40; i++) {
          disk.fill();
          ask(server, "PATCH", LOCAL + "/volumes/vol0", token);
        }
        assertThat(Files.size(reserve)).as("left by one who keeps failing").isGreaterThan(3 << 20);

        disk.fill();
        assertThat(ask(server, "DELETE", LOCAL + "/snapshots/b", token)).isEqualTo(507);
        for (var i = 0; i < 3; i++) {
          assertThat(ask(server, "POST", LOCAL + "/snapshots", other)).isEqualTo(507);
        }
        assertThat(ask(server, "DELETE", LOCAL + "/snapshots/b", other))
            .as("by somebody else")
            .isEqualTo(200);

        disk.fill();
        for (var i = 0; i < 4; i++) {
          assertThat(api.send("DELETE", LOCAL + "/volumes/none", "").statusCode()).isEqualTo(404);
        }
        assertThat(api.send("DELETE", LOCAL + "/snapshots/d", "").statusCode())
            .as("by the owner, whatever has failed")
            .isEqualTo(200);

        disk.free();
        assertThat(api.send("POST", LOCAL + "/volumes", VOLUME).statusCode()).isEqualTo(200);
        assertThat(reserve).hasSize(8 << 20);
        assertThat(api.ask("POST", "/audit/verify", ""))
            .containsEntry("valid", true)
            .containsEntry("withoutOutcome", List.of());
      }
    }
  }

  private static int ask(LumeoServer server, String method, String path, Object token)
      throws Exception {
    var uri =
        URI.create("http://127.0.0.1:%d/api/v1%s".formatted(server.restAddress().getPort(), path));
    try (var client = HttpClient.newHttpClient()) {
      var request =
          HttpRequest.newBuilder(uri)
              .method(method, HttpRequest.BodyPublishers.noBody())
              .header("Authorization", "Bearer " + token);
      return client.send(request.build(), BodyHandlers.discarding()).statusCode();
    }
  }

  private static void awaitDone(SmallTmpfs disk, Callable<Integer> request) throws Exception {
    disk.fill();
    assertThat(request.call()).isEqualTo(200);
  }

  @Test
  void withoutAReserveItServesItsVolumesAndRefusesChanges() throws Exception {
    try (var disk = SmallTmpfs.mount(directory.resolve("state"), 1)) {
      disk.fill();
      try (var server = start();
          var api = client(server);
          var volume =
              NbdClient.connect(
                  UnixDomainSocketAddress.of(server.nbdSocket().orElseThrow()), "vol0")) {
        assertThat(server.warnings())
            .singleElement()
            .asString()
            .contains(disk.directory() + " is full", "state is failing");
        volume.write(0, Arena.ofAuto().allocate(4096).fill((byte) 7));
        volume.flush();

        var refused = api.send("POST", LOCAL + "/volumes", VOLUME);
        assertThat(refused.statusCode()).isEqualTo(507);
        assertThat(refused.body()).contains(disk.directory() + " is full");
        assertThat(api.list(LOCAL + "/volumes")).hasSize(1);
      }
    }
  }

  @Test
  void upAndServeReportMissingSpaceAndLocation() throws IOException {
    try (var disk = SmallTmpfs.mount(directory.resolve("disk"), 1)) {
      lumeo("pool create --dir DIR/pool --data-size 8M --meta-size 1M");
      disk.fill();
      assertThat(
              lumeo(
                  "up DIR/disk --rest 0 --meta DIR/pool/pool.meta --data DIR/pool/pool.data --catalog DIR/pool/pool.catalog"))
          .contains(
              "disk: No space left",
              "state is failing",
              "token is failing",
              "server.json is failing");

      Files.writeString(
          directory.resolve("serve.yaml"),
          """
          state: %1$s/disk/state
          audit: {file: %1$s/audit.jsonl}
          server: {listen: '127.0.0.1:0', pool: {directory: %1$s/pool}}
          """
              .formatted(directory));
      assertThat(lumeo("up --config DIR/serve.yaml"))
          .contains("disk/state is full", "volumes over NBD");
    }
  }

  /// The pool is on the full disk too, as with 'lumeo up'.
  @Test
  void commandsDeleteAndExtendWithoutAServer() throws IOException {
    try (var disk = SmallTmpfs.mount(directory, 20)) {
      lumeo("up DIR --rest 0 --data-size 8M --meta-size 1M");
      lumeo("snapshot create vol0 old --dir DIR");
      for (var command :
          List.of(
              "snapshot delete old --now --yes --dir DIR",
              "volume resize vol0 +1M --dir DIR",
              "up DIR --rest 0",
              "audit verify --config DIR/lumeo.yaml")) {
        disk.fill();
        assertThat(lumeo(command)).doesNotContain("outcome");
      }
      assertThat(lumeo("volume create new 1M --dir DIR", 12))
          .contains("cannot be audited", "state is full");
    }
  }

  @Test
  void refusalsBeyondARateAreOnlyCounted() throws IOException {
    var now = new AtomicReference<>(Instant.EPOCH);
    var place = new AuditLogLocation(directory.resolve("audit.jsonl"), Optional.empty(), 1 << 20);
    try (var state = StateDatabase.open(directory.resolve("state.db"));
        var audit = AuditLog.open(place, state, now::get, new Random(1), SecretRedactor.none())) {
      var witness = new HttpAuditLogWriter(audit, now::get);
      var viewer =
          new CallerIdentity(
              "eve", UserRole.VIEWER, CallerIdentity.AuthMethod.SESSION, "127.0.0.1");
      var refusal =
          new RequestAuditEvent(
              viewer,
              "volume.delete",
              "x".repeat(9000),
              "",
              Map.of(),
              Map.of(),
              RequestAuditEvent.Outcome.REFUSED,
              "no",
              Duration.ZERO);
      for (var i = 0; i < 1000; i++) {
        witness.record(refusal);
      }
      now.set(Instant.EPOCH.plusSeconds(60));
      witness.record(refusal);

      assertThat(Files.readAllLines(place.file()))
          .hasSize(101)
          .allMatch(line -> line.length() < 1000)
          .last()
          .asString()
          .contains("900 earlier refusals were not recorded");

      var operator =
          new CallerIdentity("ci", UserRole.OPERATOR, CallerIdentity.AuthMethod.TOKEN, "127.0.0.1");
      var owner =
          new CallerIdentity(
              "owner", UserRole.ADMINISTRATOR, CallerIdentity.AuthMethod.OWNER, "127.0.0.1");
      for (var caller : List.of(operator, owner)) {
        witness.begin(caller, "volume.delete", List.of()).record(Collections.nCopies(100, refusal));
      }
      assertThatThrownBy(() -> witness.admit(operator, "volume.delete"))
          .hasMessage("too many changes by ci have failed; try again in a minute");
      assertThatThrownBy(() -> witness.begin(operator, "volume.delete", List.of()))
          .hasMessageContaining("try again in a minute");
      witness.admit(owner, "volume.delete");
      now.set(Instant.EPOCH.plusSeconds(120));
      witness.admit(operator, "volume.delete");
    }
  }

  private String lumeo(String command) {
    return lumeo(command, 0);
  }

  private String lumeo(String command, int exitCode) {
    var outcome = LumeoInProcess.run(command, directory);
    assertThat(outcome.exitCode()).as("%s: %s", command, outcome.output()).isEqualTo(exitCode);
    return outcome.output();
  }
}
