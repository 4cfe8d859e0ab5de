package io.lumeo.server;

import static io.lumeo.server.ApiClient.object;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.block.BlockDevice;
import io.lumeo.ceph.CephDriver;
import io.lumeo.ceph.InMemoryCeph;
import io.lumeo.cli.ByteSize;
import io.lumeo.cluster.node.ClusterAdminDirectory;
import io.lumeo.cluster.node.InProcessCluster;
import io.lumeo.cluster.node.LocalCluster;
import io.lumeo.cluster.node.TestRpcInterceptor;
import io.lumeo.common.json.Json;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.lvm.LvmDriverConfig;
import io.lumeo.lvm.LvmStorageSystem;
import io.lumeo.lvm.SimulatedHost;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.storage.content.VolumeFileSystemInspector;
import io.lumeo.testing.FakeDriver;
import io.lumeo.testing.SeededTest;
import io.lumeo.testing.Slow;
import io.lumeo.testing.TmpfsTempDirFactory;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.net.UnixDomainSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.io.TempDir;

/// Verifies that commands, reports, metrics and the REST API show the same space, on every kind of
/// system in a generated state. The console shows the API's values without computing any.
@Slow
class SpaceAgreementTest {
  private static final List<String> SYSTEMS = List.of("own", "lvm", "ceph", "east");
  private static final List<String> PARTS =
      List.of("capacityBytes", "usedBytes", "reservedBytes", "freeBytes");
  private static final long MIB = 1 << 20;

  @TempDir(factory = TmpfsTempDirFactory.class)
  Path directory;

  private final SimulatedHost lvm = new SimulatedHost();
  private final InMemoryCeph ceph = new InMemoryCeph();

  @SeededTest(seeds = 2)
  void everyInterfaceShowsTheSameSpace(Random random) throws Exception {
    try (var cluster = startCluster();
        var server = serve(cluster);
        var api = new ApiClient("http://127.0.0.1:" + server.restAddress().getPort(), own())) {
      populate(random, "own:", "", name -> write(random, own().resolve("nbd.sock"), name));
      populate(random, "ceph:", "", name -> ceph.overwrite(name, (byte) 1));
      populate(random, "east:", " -O replicas=2", name -> write(random, cluster, name));
      populate(random, "lvm:vg/thin/", "", name -> lvm.fill(name, random.nextInt(10) + ".00"));
      lumeo("volume create east:thick 512M -O thick,replicas=" + (2 + random.nextInt(2)));
      write(random, cluster, "thick");

      await()
          .untilAsserted(() -> {
            checkSystems(api);
            checkReservations(api);
          });
    }
  }

  /// Creates volumes with data, snapshots, clones and trash.
  private void populate(Random random, String pool, String options, Writer writer)
      throws IOException {
    var system = pool.substring(0, pool.indexOf(':') + 1);
    for (var name : List.of("a", "b")) {
      lumeo("volume create %s%s %dM%s".formatted(pool, name, 64 << random.nextInt(3), options));
      writer.write(name);
      lumeo("snapshot create %s%s@%<s-first".formatted(system, name));
      if (random.nextBoolean()) {
        writer.write(name);
      }
      if (random.nextBoolean()) {
        lumeo("volume clone %s%s@%<s-first %<s-clone".formatted(system, name));
      } else {
        lumeo("snapshot delete %s%s@%<s-first --yes".formatted(system, name));
      }
    }
  }

  private interface Writer {
    void write(String volume) throws IOException;
  }

  private void checkSystems(ApiClient api) throws Exception {
    var total = new HashMap<String, Long>();
    var report = lumeo("report").replace("\\", ""); // Markdown escapes
    for (var system : SYSTEMS) {
      var section = report.substring(report.indexOf("### " + system));
      var table = lumeo("pool list %s: --output wide".formatted(system));
      var listed = items("pool list %s: --output json".formatted(system));
      for (var pool : api.list("/systems/%s/pools".formatted(system))) {
        var space = space(pool);
        var row = withUuid(listed, pool);
        assertThat(row.get("space")).as("%s", row).isEqualTo(space);
        checkPool(space, line(table, pool.get("uuid") + "$"), line(section, rowOf(pool)));
        checkMetrics(api.metrics(), system, pool, space);
        if (pool.get("pool") == null) {
          PARTS.forEach(part -> total.merge(part, bytes(space, part), Long::sum));
        }
      }
      checkVolumes(api, system);
    }
    assertThat(api.ask("GET", "/overview", ""))
        .extractingByKey("space")
        .satisfies(space -> assertThat(numbers(object(space))).isEqualTo(total));
  }

  private static void checkPool(Map<String, Object> space, String tableRow, String reportRow) {
    var sizes = PARTS.stream().map(part -> bytes(space, part)).toList();
    assertThat(sizes.getFirst()).isEqualTo(sizes.get(1) + sizes.get(2) + sizes.get(3));
    double full = (double) (sizes.get(1) + sizes.get(2)) / sizes.getFirst();
    assertThat(((Number) Objects.requireNonNull(space.get("fullRatio"))).doubleValue())
        .isEqualTo(full);

    var cells = new ArrayList<>(sizes.stream().map(ByteSize::format).toList());
    cells.add(String.format(Locale.ROOT, "%.1f", 100 * full));
    assertThat(tableRow.split(" {2,}", -1)).containsSequence(cells.toArray(String[]::new));
    assertThat(reportRow)
        .contains(String.join(" | ", sizes.stream().map(HumanFormat::bytes).toList()))
        .contains(HumanFormat.percent(full));
  }

  private static void checkMetrics(
      String page, String system, Map<String, Object> pool, Map<String, Object> space) {
    var expected =
        Boolean.TRUE.equals(pool.get("thin"))
            ? Map.of(
                "thin_pool_data_capacity_bytes", bytes(space, "capacityBytes"),
                "thin_pool_data_used_bytes", bytes(space, "usedBytes"),
                "thin_pool_data_reserved_bytes", bytes(space, "reservedBytes"),
                "thin_pool_data_allocated_bytes",
                    bytes(space, "capacityBytes") - bytes(space, "freeBytes"))
            : Map.of(
                "vg_size_bytes", bytes(space, "capacityBytes"),
                "vg_free_bytes", bytes(space, "freeBytes"));
    expected.forEach((metric, value) -> {
      var sample = line(page, "^lumeo_%s\\{host=\"%s\"".formatted(metric, system));
      assertThat(Double.parseDouble(sample.substring(sample.lastIndexOf(' '))))
          .as(sample)
          .isEqualTo((double) value);
    });
  }

  private void checkVolumes(ApiClient api, String system) throws Exception {
    // The simulated host has no thin_ls.
    var options = system + (system.equals("lvm") ? ":" : ": --exact");
    var listed = new ArrayList<>(items("volume list %s --all -o json".formatted(options)));
    listed.addAll(items("trash list %s -o json".formatted(options)));
    var table = lumeo("volume list %s --all -o wide".formatted(options));
    for (var kind : List.of("volumes", "snapshots", "trash")) {
      for (var volume : api.list("/systems/%s/%s".formatted(system, kind))) {
        var space = space(volume);
        assertThat(withUuid(listed, volume).get("space")).as("%s", volume).isEqualTo(space);
        long allocated = bytes(space, "usedBytes") + bytes(space, "reservedBytes");
        assertThat(allocated).isLessThanOrEqualTo(bytes(volume, "sizeBytes"));
        if (space.get("exclusiveBytes") != null && !kind.equals("trash")) {
          assertThat(bytes(space, "exclusiveBytes") + bytes(space, "sharedBytes"))
              .isEqualTo(allocated);
          assertThat(line(table, volume.get("uuid") + "( |$)").split(" {2,}", -1))
              .containsSequence(
                  ByteSize.format(bytes(space, "usedBytes")),
                  ByteSize.format(bytes(space, "reservedBytes")),
                  ByteSize.format(bytes(space, "exclusiveBytes")));
        }
      }
    }
  }

  /// Agreement alone would not notice that all interfaces count reservations as used, or replicas.
  private void checkReservations(ApiClient api) throws Exception {
    var thick = space(api.ask("GET", "/systems/east/volumes/thick", ""));
    assertThat(bytes(thick, "usedBytes")).isBetween(1L, 4 * MIB);
    assertThat(bytes(thick, "reservedBytes")).isEqualTo(512 * MIB - bytes(thick, "usedBytes"));
    assertThat(bytes(thick, "exclusiveBytes")).isEqualTo(512 * MIB);

    var east = space(api.list("/systems/east/pools").getFirst());
    assertThat(bytes(east, "usedBytes")).isBetween(1L, 64 * MIB);
    assertThat(bytes(east, "reservedBytes")).isGreaterThan(256 * MIB);
    assertThat(api.ask("GET", "/systems/east/cluster", "")).containsEntry("poolSpace", east);
    assertThat(
            LumeoInProcess.run("cluster status --system east --config DIR/lumeo.yaml", directory)
                .output())
        .contains("%s free of".formatted(HumanFormat.bytes(bytes(east, "freeBytes"))));

    var thin = space(api.ask("GET", "/systems/lvm/pools/thin", ""));
    var store = space(api.ask("GET", "/systems/lvm/snapshots/classic", ""));
    assertThat(bytes(space(api.ask("GET", "/systems/lvm/pools/vg", "")), "reservedBytes"))
        .isEqualTo(bytes(thin, "freeBytes") + bytes(store, "reservedBytes"));
  }

  /// The disks are small, so that their capacity does not follow the machine's free space.
  private ClusterFixture startCluster() throws IOException {
    var shape = new LocalCluster.ClusterTopology(1, 3, 1, LocalCluster.randomLoopback());
    var layout = LocalCluster.create(new ClusterAdminDirectory(directory.resolve("c")), shape);
    try (var files = Files.walk(directory.resolve("c"))) {
      for (var file : files.filter(it -> it.toString().endsWith(".json")).toList()) {
        Files.writeString(file, Files.readString(file).replace("32G", "3G"));
      }
    }
    return ClusterFixture.of(InProcessCluster.start(layout, TestRpcInterceptor.NONE), directory);
  }

  private LumeoServer serve(ClusterFixture cluster) throws IOException {
    lvm.pool("thin", 200);
    lvm.fill("thin", "25.00");
    lvm.thick("linear", 50);
    lvm.classic("classic", "linear", 10);
    lvm.fill("classic", "50.00");
    FakeDriver.substitute(
        "lvm",
        (state, clock) ->
            new LvmStorageSystem(
                "lvm", lvm, state, LvmDriverConfig.forStateDirectory(state), clock, new Random()));
    FakeDriver.substitute(
        "ceph",
        (state, clock) ->
            CephDriver.openOnHost(
                ceph, "ceph", Map.of(), state, clock, VolumeFileSystemInspector.NONE));
    var created = LumeoInProcess.run("pool create --data-size 256M --dir DIR/own", directory);
    assertThat(created.exitCode()).as(created.output()).isZero();
    var file = directory.resolve("lumeo.yaml");
    Files.writeString(
        file,
        """
        state: %1$s/state
        audit: {file: %1$s/audit.jsonl}
        metrics: {port: 0}
        monitors: {pollInterval: 5s, maxPollInterval: 5s}
        hosts:
          - {name: own, kind: pool, directory: %1$s/own}
          - {name: lvm, kind: fake}
          - {name: ceph, kind: fake}
          - {name: east, kind: lumeofs, credentials: %2$s}
        """
            .formatted(directory, cluster.nodes().credentials()));
    var configuration = new ConfigurationFile(file).read();
    var server =
        LumeoServer.start(
            ServerOptions.onFreePorts(own()),
            served ->
                Optional.of(
                    ServerAgentRuntime.open(
                        file, configuration, ProcessEnvironment.real(), served)));
    server.startManagement();
    return server;
  }

  private Path own() {
    return directory.resolve("own");
  }

  private static void write(Random random, ClusterFixture cluster, String volume)
      throws IOException {
    write(random, cluster.nodes().nbdSocket(1), volume);
    cluster.awaitUnused(volume);
  }

  private static void write(Random random, Path socket, String volume) throws IOException {
    try (BlockDevice device = NbdClient.connect(UnixDomainSocketAddress.of(socket), volume)) {
      var data = new byte[(1 + random.nextInt(8)) * ClusterFixture.BLOCK];
      device.writeThrough(random.nextInt(3) * MIB, MemorySegment.ofArray(data).fill((byte) 1));
    }
  }

  private String lumeo(String command) {
    var outcome = LumeoInProcess.run(command + " --config DIR/lumeo.yaml", directory);
    assertThat(outcome.exitCode()).as("%s: %s", command, outcome.output()).isZero();
    return outcome.output();
  }

  private List<Map<String, Object>> items(String command) throws IOException {
    var output = lumeo(command);
    var document = output.substring(output.indexOf('{')).getBytes(StandardCharsets.UTF_8);
    var items = (List<?>) object(Objects.requireNonNull(Json.read(document))).get("items");
    return Objects.requireNonNull(items).stream().map(ApiClient::object).toList();
  }

  private static Map<String, Object> withUuid(
      List<Map<String, Object>> rows, Map<String, Object> view) {
    var found = rows.stream().filter(row -> Objects.equals(row.get("uuid"), view.get("uuid")));
    return found.findFirst().orElseThrow(() -> new AssertionError("no row for " + view));
  }

  private static String rowOf(Map<String, Object> pool) {
    return "^\\| `?%s`? \\|".formatted(pool.get("path"));
  }

  private static String line(String text, String regex) {
    return text.lines()
        .filter(Pattern.compile(regex).asPredicate())
        .findFirst()
        .orElseThrow(() -> new AssertionError("no line with %s in%n%s".formatted(regex, text)));
  }

  private static Map<String, Object> space(Map<String, Object> view) {
    return object(Objects.requireNonNull(view.get("space")));
  }

  private static Map<String, Long> numbers(Map<String, Object> space) {
    return PARTS.stream().collect(Collectors.toMap(part -> part, part -> bytes(space, part)));
  }

  /// An unknown value counts as 0.
  private static long bytes(Map<String, Object> fields, String name) {
    return fields.get(name) instanceof Number number ? number.longValue() : 0;
  }
}
