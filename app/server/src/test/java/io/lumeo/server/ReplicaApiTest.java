package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.nbd.client.NbdClient;
import io.lumeo.service.environment.ProcessEnvironment;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Promotes and fails back by REST, between the server's own pool and a second one, `office`.
class ReplicaApiTest {
  private static final int SIZE_BYTES = 1 << 20;
  private static final String LOCAL = "/systems/local";
  private static final String OFFICE = "/systems/office";
  private static final String PROMOTE = LOCAL + "/replicas/docs/promote";
  private static final String FAIL_BACK = LOCAL + "/volumes/docs/failback";
  private static final String TO_OFFICE = "{\"system\": \"office\"}";

  @TempDir Path directory;

  private final Random random = new Random(1);

  @Test
  void theOriginalGetsWhatWasWrittenToThePromotedVolume() throws Exception {
    var officeDirectory = Files.createDirectory(directory.resolve("office"));
    var ownDirectory = Files.createDirectory(directory.resolve("nas"));
    try (var office = LumeoServer.start(ServerOptions.onFreePorts(officeDirectory));
        var server = serve(ownDirectory, officeDirectory);
        var api =
            new ApiClient("http://127.0.0.1:" + server.restAddress().getPort(), ownDirectory)) {
      await()
          .until(() -> api.list("/systems").stream().allMatch(it -> "ok".equals(it.get("state"))));
      var created = "{\"name\": \"docs\", \"sizeBytes\": %d}".formatted(SIZE_BYTES);
      api.ask("POST", OFFICE + "/volumes", created);
      var original = api.ask("GET", OFFICE + "/volumes/docs", "").get("uuid");
      var content = write(office, SIZE_BYTES);
      api.ask("POST", OFFICE + "/snapshots", "{\"name\": \"monday\", \"origin\": \"docs\"}");
      assertThat(api.ask("GET", OFFICE + "/snapshots/docs@latest", ""))
          .containsEntry("name", "monday");
      api.ask("POST", OFFICE + "/snapshots/docs@latest/copy", "{\"system\": \"local\"}");
      var _ = write(office, SIZE_BYTES); // never replicated

      assertThat(api.ask("POST", PROMOTE + "?dryRun=true", "{}"))
          .containsEntry("result", "dry-run");
      assertThat(replica(api)).containsEntry("volume", "docs").containsEntry("promoted", null);
      api.refused(404, "no replica of 'mail'", "POST", LOCAL + "/replicas/mail/promote", "{}");

      assertThat(api.ask("POST", PROMOTE, "{}")).containsEntry("result", "done");
      assertThat(replica(api)).containsEntry("promoted", "docs");
      assertThat(api.ask("GET", LOCAL + "/volumes/docs", ""))
          .containsEntry("promotedFor", original);
      assertThat(read(server)).isEqualTo(content);
      api.refused(409, "already promoted", "POST", PROMOTE, "{}");

      var changes = write(server, 4096);
      System.arraycopy(changes, 0, content, 0, changes.length);
      api.refused(
          404, "office", "POST", FAIL_BACK, "{\"system\": \"%s\"}".formatted(officeDirectory));
      awaitUnused(office);
      assertThat(api.send("POST", FAIL_BACK + "?dryRun=true", TO_OFFICE).body())
          .contains("give docs on office the content of");
      assertThat(read(office)).isNotEqualTo(content);

      awaitUnused(office);
      awaitUnused(server);
      var failedBack = api.send("POST", FAIL_BACK, TO_OFFICE);
      assertThat(failedBack.body()).contains("failed back; its previous content is in snapshot");
      assertThat(read(office)).isEqualTo(content);
      assertThat(api.ask("GET", OFFICE + "/volumes/docs", "")).containsEntry("uuid", original);
      assertThat(replica(api)).containsEntry("promoted", null);
      assertThat(api.list(LOCAL + "/volumes"))
          .filteredOn(volume -> String.valueOf(volume.get("name")).startsWith("docs-failed-back-"))
          .singleElement()
          .satisfies(kept -> assertThat(kept).containsEntry("promotedFor", null));
    }
  }

  private static LumeoServer serve(Path directory, Path office) throws IOException {
    var own = new PoolDirectoryConfig(directory);
    own.read();
    var hosts = "\nhosts:\n  - {name: office, kind: pool, directory: %s}\n".formatted(office);
    Files.writeString(own.file(), Files.readString(own.file()).replace("\nhosts:\n", hosts));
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

  private static Map<String, Object> replica(ApiClient api) throws Exception {
    var replicas = api.list(LOCAL + "/replicas");
    assertThat(replicas).hasSize(1);
    return replicas.getFirst();
  }

  /// A server ends a connection some time after its client has.
  private static void awaitUnused(LumeoServer server) {
    await().until(() -> server.volumes().export("docs").orElseThrow().clients().isEmpty());
  }

  /// Writes random bytes to the start of `docs`, and returns them.
  private byte[] write(LumeoServer server, int lengthBytes) throws IOException {
    var bytes = new byte[lengthBytes];
    random.nextBytes(bytes);
    try (var device = connect(server);
        var arena = Arena.ofConfined()) {
      device.write(0, arena.allocate(lengthBytes).copyFrom(MemorySegment.ofArray(bytes)));
      device.flush();
    }
    return bytes;
  }

  private static byte[] read(LumeoServer server) throws IOException {
    try (var device = connect(server);
        var arena = Arena.ofConfined()) {
      var content = arena.allocate(SIZE_BYTES);
      device.read(0, content);
      return content.toArray(ValueLayout.JAVA_BYTE);
    }
  }

  private static NbdClient connect(LumeoServer server) throws IOException {
    return NbdClient.connect(UnixDomainSocketAddress.of(server.nbdSocket().orElseThrow()), "docs");
  }
}
