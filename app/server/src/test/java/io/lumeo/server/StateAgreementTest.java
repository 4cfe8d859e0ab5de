package io.lumeo.server;

import static io.lumeo.server.ApiClient.object;
import static io.lumeo.server.ApiClient.part;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.common.json.Json;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.testing.SeededTest;
import io.lumeo.testing.Slow;
import io.lumeo.testing.TmpfsTempDirFactory;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.io.TempDir;

/// Changes a served pool at random, and compares the states, figures and titles that users see with
/// what the volumes do: which writes succeed, and which blocks they hold.
@Slow
class StateAgreementTest {
  private static final String LOCAL = "/systems/local";
  private static final int BLOCK = 64 << 10;
  private static final int WRITTEN_BLOCKS = 8;
  private static final long GIB = 1L << 30;

  @TempDir(factory = TmpfsTempDirFactory.class)
  Path directory;

  /// @param blocks identify the data that it holds, by index
  private record ModelVolume(long sizeBytes, TreeMap<Integer, Object> blocks) {}

  private final TreeMap<String, ModelVolume> volumes = new TreeMap<>();
  private final TreeMap<String, ModelVolume> trash = new TreeMap<>();
  private final List<ModelVolume> snapshots = new ArrayList<>();

  @SeededTest(seeds = 2)
  void screensShowWhatTheStorageDoes(Random random) throws Exception {
    try (var server = serve();
        var api = new ApiClient("http://127.0.0.1:" + server.restAddress().getPort(), directory)) {
      volumes.put(
          ServerOptions.FIRST_VOLUME,
          new ModelVolume(ServerOptions.FIRST_VOLUME_BYTES, new TreeMap<>()));
      for (int step = 0; step < 60; step++) {
        change(random, api, "n" + step);
        if (step % 15 == 14) {
          var full = volumesThatRefuseNewBlocks();
          await().untilAsserted(() -> checkFigures(api));
          checkStates(api, full);
        }
      }
      await().pollInterval(Duration.ofSeconds(1)).untilAsserted(() -> checkReport(api));
      checkAuditSearch(api);
      checkPolicyWithoutVolumes(api);
    }
  }

  private void change(Random random, ApiClient api, String newName) throws Exception {
    var name = any(random, volumes);
    var volume = requireNonNull(volumes.get(name));
    var path = LOCAL + "/volumes/" + name;
    switch (random.nextInt(10)) {
      case 0 -> {
        long size = random.nextInt(1, 20) * GIB;
        send(api, "POST", LOCAL + "/volumes", Map.of("name", newName, "sizeBytes", size));
        volumes.put(newName, new ModelVolume(size, new TreeMap<>()));
      }
      case 1 -> {
        long size = volume.sizeBytes() + GIB;
        send(api, "PATCH", path, Map.of("sizeBytes", size));
        volumes.put(name, new ModelVolume(size, volume.blocks()));
      }
      case 2, 3 -> {
        long quota = (long) Math.max(1, volume.blocks().size() + random.nextInt(2)) * BLOCK;
        send(api, "PATCH", path, Map.of("properties", Map.of("quota", quota)));
      }
      case 4 -> {
        send(api, "POST", LOCAL + "/snapshots", Map.of("name", newName, "origin", name));
        snapshots.add(new ModelVolume(volume.sizeBytes(), new TreeMap<>(volume.blocks())));
      }
      case 5 -> {
        if (volumes.size() > 1) {
          await().until(() -> api.send("DELETE", path, "").statusCode(), status -> status == 200);
          trash.put(name, volumes.remove(name));
          assertThat(api.send("GET", path, "").body()).contains("not-found");
        }
      }
      case 6 -> {
        if (!trash.isEmpty()) {
          var deleted = any(random, trash);
          api.ask("POST", LOCAL + "/trash/%s/restore".formatted(deleted), "");
          volumes.put(deleted, trash.remove(deleted));
        }
      }
      default -> {
        int block = random.nextInt(WRITTEN_BLOCKS);
        try (var device = open(name)) {
          if (write(device, block)) {
            volume.blocks().put(block, new Object());
          }
        }
      }
    }
  }

  private Set<String> volumesThatRefuseNewBlocks() throws IOException {
    var full = new TreeSet<String>();
    for (var name : volumes.keySet()) {
      try (var device = open(name)) {
        if (!write(device, WRITTEN_BLOCKS)) {
          full.add(name);
        }
        device.discard((long) WRITTEN_BLOCKS * BLOCK, BLOCK);
        device.flush();
      }
    }
    return full;
  }

  /// The pool holds the blocks of its volumes, its snapshots and its trash, and no others.
  private void checkFigures(ApiClient api) throws Exception {
    var held = new HashSet<Object>();
    for (var holders : List.of(volumes.values(), trash.values(), snapshots)) {
      holders.forEach(holder -> held.addAll(holder.blocks().values()));
    }
    assertThat(space(pool(api))).containsEntry("usedBytes", (long) held.size() * BLOCK);
    assertThat(pool(api)).containsEntry("provisionedBytes", provisionedBytes());
    assertThat(space(api.ask("GET", "/overview", "")))
        .containsEntry("usedBytes", (long) held.size() * BLOCK);
    assertThat(api.list(LOCAL + "/volumes"))
        .hasSameSizeAs(volumes.keySet())
        .allSatisfy(shown -> {
          var volume = requireNonNull(volumes.get(text(shown, "name")));
          assertThat(shown).containsEntry("sizeBytes", volume.sizeBytes());
          assertThat(space(shown))
              .containsEntry("usedBytes", (long) volume.blocks().size() * BLOCK);
        });
    assertThat(api.list(LOCAL + "/snapshots")).hasSameSizeAs(snapshots);
    assertThat(api.list(LOCAL + "/trash"))
        .extracting(entry -> text(entry, "originalName"))
        .containsExactlyInAnyOrderElementsOf(trash.keySet());
  }

  private void checkStates(ApiClient api, Set<String> full) throws Exception {
    var list = lumeo("volume list");
    for (var shown : api.list(LOCAL + "/volumes")) {
      boolean isFull = full.contains(text(shown, "name"));
      assertThat(text(shown, "status").equals("ok")).as("%s", shown).isEqualTo(!isFull);
      assertThat(text(shown, "healthReason").contains("quota")).as("%s", shown).isEqualTo(isFull);
      assertThat(list.contains(text(shown, "name") + ": it has reached its quota"))
          .as(list)
          .isEqualTo(isFull);
    }
    await() // an alert ends with the next poll
        .untilAsserted(() ->
            assertThat(text(api.ask("GET", "/overview", ""), "problems").contains("quota"))
                .as("a problem with %s", full)
                .isEqualTo(!full.isEmpty()));
    assertThat(lumeo("doctor").lines().filter(line -> line.contains("reached its quota")))
        .hasSameSizeAs(full);
  }

  /// A report shows the last poll.
  private void checkReport(ApiClient api) throws Exception {
    var id = text(api.ask("POST", "/reports", "{}"), "id");
    var report =
        api.send("GET", "/reports/" + part(id), "")
            .body()
            .replaceAll("(?s).*</style>|<[^>]*>", " ");
    double provisioned = provisionedBytes();
    var pool = pool(api);

    assertThat(report)
        .contains(
            String.format(
                Locale.ROOT,
                "may grow to %.2f times the pool",
                provisioned / (Long) requireNonNull(pool.get("sizeBytes"))));
    for (var entry : api.list(LOCAL + "/trash")) {
      assertThat(report).doesNotContain(text(entry, "name"));
    }
  }

  private static void checkAuditSearch(ApiClient api) throws Exception {
    for (var row : api.list("/audit?summary=true&limit=10")) {
      var terms = String.join(" ", text(row, "actor"), text(row, "verb"), text(row, "object"));
      assertThat(api.list("/audit?summary=true&text=" + part(terms))).contains(row);
    }
  }

  private void checkPolicyWithoutVolumes(ApiClient api) throws Exception {
    send(
        api,
        "POST",
        "/policies",
        Map.of("id", "typo", "volumes", List.of("vlo*"), "schedule", "daily"));

    assertThat(api.ask("GET", "/policies/typo", "")).containsEntry("volumes", List.of());
    await()
        .untilAsserted(() ->
            assertThat(text(api.ask("GET", "/overview", ""), "problems"))
                .contains("Policy typo matches no volume"));
  }

  private long provisionedBytes() {
    return volumes.values().stream().mapToLong(ModelVolume::sizeBytes).sum();
  }

  private LumeoServer serve() throws IOException {
    var own = new PoolDirectoryConfig(directory);
    own.read();
    Files.writeString(own.file(), "monitors: {pollInterval: 5s, maxPollInterval: 5s}\n", APPEND);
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

  private BlockDevice open(String volume) throws IOException {
    return NbdClient.connect(UnixDomainSocketAddress.of(directory.resolve("nbd.sock")), volume);
  }

  /// Returns false if the volume has no room for the block.
  private static boolean write(BlockDevice device, int block) throws IOException {
    try {
      device.writeThrough(
          (long) block * BLOCK, MemorySegment.ofArray(new byte[BLOCK]).fill((byte) 1));
      return true;
    } catch (StorageException.OutOfSpace _) {
      return false;
    }
  }

  private String lumeo(String command) {
    return LumeoInProcess.run(command + " --dir DIR", directory).output();
  }

  private static void send(ApiClient api, String method, String path, Map<String, ?> body)
      throws Exception {
    api.ask(method, path, Json.writeString(body));
  }

  private static Map<String, Object> pool(ApiClient api) throws Exception {
    return api.list(LOCAL + "/pools").getFirst();
  }

  private static Map<String, Object> space(Map<String, Object> view) {
    return object(requireNonNull(view.get("space")));
  }

  private static String text(Map<String, Object> view, String field) {
    return requireNonNull(view.get(field), field).toString();
  }

  private static String any(Random random, Map<String, ModelVolume> among) {
    return List.copyOf(among.keySet()).get(random.nextInt(among.size()));
  }
}
