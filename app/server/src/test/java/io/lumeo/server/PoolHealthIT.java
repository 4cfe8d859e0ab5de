package io.lumeo.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.pools.ThinPoolView;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.RecordCopy;
import io.lumeo.testing.rig.SmallTmpfs;
import io.lumeo.testing.rig.TestMountCleaner;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.awaitility.pollinterval.IterativePollInterval;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that a server reports the real health of its pool: on a small tmpfs that also holds its
/// state, with a webhook, and with a clock that skips from poll to poll. Needs root.
class PoolHealthIT {
  private static final int MIB = 1 << 20;

  @TempDir Path directory;
  @TempDir Path images;

  private final SkippingTime time = new SkippingTime(Instant.now());
  private final List<String> notifications = new CopyOnWriteArrayList<>();

  @Test
  void fullDiskUnderTheDefaultPoolIsReportedBeforeAndAfterWritesFail() throws Exception {
    try (var disk = SmallTmpfs.mount(directory, 128);
        var server = new Server("")) {
      server.poll();
      assertThat(directory.resolve("state/audit.reserve")).hasSize(8L * MIB);
      assertThat(lumeo("doctor")).doesNotContain("disk");

      lumeo("pool set no-space-timeout=1");
      var other = directory.resolve("other");
      Files.write(other, new byte[(int) directory.toFile().getUsableSpace() - 3 * MIB]);
      assertThat(doctor())
          .contains("disk under", "pool.data has only")
          .doesNotContain("pool extend");
      assertThat(lumeo("pool list")).contains("CAPACITY", "critical");
      server.awaitNotification("PoolDiskFull", "critical");
      assertThat(server.freeBytes()).isLessThanOrEqualTo(3 * MIB);

      assertThatThrownBy(() -> server.write("vol0", 0, 8)).isInstanceOf(IOException.class);
      disk.fill();
      assertThat(doctor()).contains("pool.data is full").doesNotContain("pool extend");
      server.awaitNotification("PoolOutOfSpace", "pool.data is full");

      Files.delete(other);
      server.write("vol0", 0, 8);
      await().untilAsserted(() -> lumeo("doctor"));
      server.awaitNotification("Pool", "resolved");
    }
  }

  @Test
  void alertIsSentWhenTheDiskFillsBetweenTwoPolls() throws Exception {
    try (var disk = SmallTmpfs.mount(directory, 64);
        var server = new Server("")) {
      server.poll();
      Files.delete(directory.resolve("state/audit.reserve"));
      disk.fill();
      server.awaitNotification("PoolOutOfSpace", "pool.data is full");
    }
  }

  @Test
  void poolsOnOneDiskCountItsFreeSpaceOnce() throws Exception {
    try (var _ = SmallTmpfs.mount(directory, 128)) {
      var second = directory.resolve("second");
      assertThat(LumeoInProcess.run("pool create --dir DIR", second).exitCode()).isZero();
      try (var server =
          new Server("", "  - {name: second, kind: pool, directory: '%s'}\n".formatted(second))) {
        await().until(() -> server.api.ask("GET", "/systems/second", "").get("lastSeenAt") != null);
        server.poll();
        assertThat(server.freeBytes()).isBetween(64L * MIB, 96L * MIB);
      }
    }
  }

  @Test
  void preallocatedDataNeedsNoDiskSpaceButMetadataDoes() throws Exception {
    try (var dataDisk = SmallTmpfs.mount(images, 16);
        var metadataDisk = SmallTmpfs.mount(directory.resolve("meta"), 32)) {
      var files =
          " --meta DIR/meta/p.meta --data "
              + Files.write(images.resolve("p.data"), new byte[8 * MIB]);
      assertThat(LumeoInProcess.run("pool create" + files, directory).exitCode()).isZero();
      dataDisk.fill();
      assertThat(LumeoInProcess.run("pool list" + files, directory).output())
          .contains(" ok ")
          .doesNotContain("USABLE");
      assertThat(LumeoInProcess.run("pool extend --meta-size 64M" + files, directory).output())
          .contains("p.meta has only");
      metadataDisk.fill();
      assertThat(LumeoInProcess.run("doctor" + files, directory).output())
          .contains("disk under", "p.meta has only");
    }
  }

  @Test
  void spaceIsReservedThroughTheCommandLineAndTheApi() throws Exception {
    try (var disk = SmallTmpfs.mount(directory, 128)) {
      lumeo("pool create --data-size 32M -O reserve-space=true");
      assertThat(allocatedMib()).isEqualTo(32);
      lumeo("volume create v 16M");
      try (var server = new Server("")) {
        lumeo("pool set reserve-space=false");
        assertThat(server.pool().reserveSpace()).isFalse();
        lumeo("pool extend --data-size 48M");
        assertThat(allocatedMib()).isEqualTo(32);

        server.poll();
        var system = server.api.list("/systems").getFirst().get("name");
        server.api.ask(
            "PATCH",
            "/systems/%s/pools/pool".formatted(system),
            "{\"properties\": {\"reserve-space\": true}}");
        assertThat(server.pool().reserveSpace()).isTrue();
        assertThat(allocatedMib()).isEqualTo(48);

        disk.fill();
        server.write("v", 0, 16);
        disk.free();
      }
    }
  }

  @Test
  void moveOfAReservedPoolNeedsItsWholeSize() throws Exception {
    try (var _ = SmallTmpfs.mount(directory, 128);
        var _ = SmallTmpfs.mount(images, 32)) {
      var move = "pool move %s --dry-run".formatted(images.resolve("new"));
      lumeo("pool create --data-size 64M --meta-size 4M");
      assertThat(flatOutput(move, directory)).contains("would move");
      lumeo("pool set reserve-space=true");
      assertThat(flatOutput(move, directory)).contains("the pool needs 68");
    }
  }

  @Test
  void copyOnWritePoolIsReportedUntilItIsMoved() throws Exception {
    var script =
        """
        truncate -s 300M image; mkfs.btrfs -q image
        device=$(losetup --find --show image); trap 'losetup -d $device' EXIT
        mount $device %s
        """
            .formatted(directory);
    ExternalTool.named("env").run("-C", images, "sh", "-ec", script).expectSuccess();
    try {
      var old = Files.createDirectory(directory.resolve("old"));
      Files.write(old.resolve("pool.data"), new byte[8 * MIB]);
      assertThat(LumeoInProcess.run("pool create --dir DIR", old).exitCode()).isZero();

      assertThat(flatOutput("doctor", old)).contains("copy-on-write", "lumeo pool move");
      assertThat(flatOutput("pool set reserve-space=true", old))
          .contains("copy-on-write", "lumeo pool move");

      var moved = directory.resolve("new");
      flatOutput("pool move " + moved, old);
      assertThat(moved.resolve("pool.meta")).exists();
      assertThat(flatOutput("doctor", moved)).doesNotContain("copy-on-write");
    } finally {
      TestMountCleaner.unmount(directory);
    }
  }

  @Test
  void autoExtendedPoolAlertsOnlyWhenItCannotGrow() throws Exception {
    lumeo("pool create --data-size 16M --meta-size 1M");
    lumeo("volume create v 1G");
    lumeo("pool set --auto-extend-at 95 --auto-extend-step 5%");
    try (var server =
        new Server(
            "growth: [{name: g, pool: '*', threshold: 99%, step: 1%, leadTime: 0s, metadata: {threshold: 1%, step: 100%}}]\n")) {
      server.write("v", 0, 100);
      await().until(() -> server.pool().dataUsedBytes() < 0.95 * server.pool().dataSizeBytes());
      assertThat(server.pool().dataSizeBytes()).isLessThan(111 * MIB);
      server.pollFor(Duration.ofMinutes(15));
      assertThat(server.pool().metadataSizeBytes()).as("extended by the rule").isGreaterThan(MIB);
      assertThat(server.api.list("/alerts")).isEmpty();
      lumeo("doctor");

      lumeo("pool set --auto-extend-max 111M");
      assertThat(server.pool().autoExtendAtPercent()).isEqualTo(95);
      server.awaitNotification("PoolDataFull", "critical");
      lumeo("pool set --auto-extend-at 98");
      assertThat(server.pool().autoExtendMaximumBytes()).isEqualTo(111 * MIB);
    }
  }

  @Test
  void normalFirstHourRaisesNothingButARunawayWriterDoes() throws Exception {
    var small = Files.writeString(images.resolve("small.raw"), "x".repeat(4 * MIB));
    var fileSystem = images.resolve("ext4.raw");
    ExternalTool.named("mkfs.ext4").run("-q", fileSystem, "2G").expectSuccess();
    try (var _ = SmallTmpfs.mount(directory, 1024);
        var server =
            new Server(
                "policies: [{id: nightly, volumes: [{name: '*'}], schedule: '0 3 * * *', retention: {daily: 2}}]\n")) {
      for (var command :
          List.of(
              "volume create photos 20G",
              "volume import small " + small,
              "volume import home " + fileSystem,
              "snapshot create photos@monday",
              "volume clone photos@monday copy",
              "volume delete copy --yes")) {
        lumeo(command);
        server.poll();
      }
      server.write("photos", 0, 200);
      assertThat(server.api.send("POST", "/policies/nightly/run", "").statusCode()).isEqualTo(200);
      server.pollFor(Duration.ofHours(1));
      assertThat(lumeo("snapshot list")).contains("nightly");
      assertThat(server.api.list("/alerts")).isEmpty();
      assertThat(notifications).isEmpty();
      lumeo("doctor");

      for (int offset = 0; offset < 320; offset += 32) {
        server.write("vol0", offset, 32);
        server.poll();
      }
      server.awaitNotification("PoolFillingFast", "critical");
    }
  }

  @Test
  void slowWritesRaiseALatencyAlert() throws Exception {
    lumeo("pool create --data-size 1M -O no-space-timeout=1");
    lumeo("volume create slow 1G");
    try (var server = new Server("  rules: {latency-high: {for: 0s}}\n")) {
      await()
          .until(() -> {
            // Each round has one write that waits for space until the timeout.
            long offsetMib = server.pool().dataUsedBytes() / MIB;
            assertThatThrownBy(() -> server.write("slow", offsetMib, 2))
                .isInstanceOf(IOException.class);
            server.poll();
            server.poll();
            lumeo("pool extend --data +1M");
            return notifications.toString().contains("LatencyHigh");
          });
      assertThat(server.api.metrics())
          .contains("lumeo_export_request_duration_seconds_count{export=\"slow\",op=\"write\"");
    }
  }

  private long allocatedMib() {
    var blocks = ExternalTool.named("stat").run("-c", "%b", directory.resolve("pool.data"));
    return Long.parseLong(blocks.stdout().strip()) * 512 / MIB;
  }

  private static String flatOutput(String command, Path pool) {
    return LumeoInProcess.run(command + " --dir DIR", pool).output().replaceAll("\\s+", " ");
  }

  private String doctor() {
    var outcome = LumeoInProcess.run("doctor --dir DIR", directory);
    assertThat(outcome.exitCode()).as(outcome.output()).isNotZero();
    return outcome.output().replaceAll("\\s+", " ");
  }

  private String lumeo(String command) {
    var outcome = LumeoInProcess.run(command + " --dir DIR", directory);
    assertThat(outcome.exitCode()).as("%s: %s", command, outcome.output()).isZero();
    return outcome.output();
  }

  /// `lumeo up` with a webhook.
  private final class Server implements AutoCloseable {
    private final HttpServer webhook =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    private final LumeoServer server;
    private final ApiClient api;
    private final Stream<String> events;
    private final AtomicLong polls = new AtomicLong();

    /// @param settings YAML that follows the first key of `alerts`
    Server(String settings, String... hosts) throws IOException, InterruptedException {
      webhook.createContext(
          "/",
          exchange -> {
            try (exchange) {
              notifications.add(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
              exchange.sendResponseHeaders(204, -1);
            }
          });
      webhook.start();
      var own = new PoolDirectoryConfig(directory);
      own.read();
      Files.writeString(
          own.file(),
          Files.readString(own.file()).replace("\nhosts:\n", "\nhosts:\n" + String.join("", hosts))
              +
"""
channels: [{name: hook, kind: webhook, url: 'http://127.0.0.1:%d/', allowPrivate: true}]
alerts:
  channels: [hook]
"""
                  .formatted(webhook.getAddress().getPort())
              + settings);
      var environment =
          RecordCopy.of(ProcessEnvironment.real()).set(ProcessEnvironment::time).to(time).build();
      server =
          LumeoServer.start(
              ServerOptions.onFreePorts(directory),
              pool ->
                  Optional.of(ServerAgentRuntime.open(own.file(), own.read(), environment, pool)));
      server.startManagement();
      api = new ApiClient("http://127.0.0.1:" + server.restAddress().getPort(), directory);
      events = api.events();
      // The task absorbs the exception with which closing the stream ends it.
      Thread.startVirtualThread(
          new FutureTask<>(
              () -> events.filter("event: system"::equals).forEach(_ -> polls.incrementAndGet()),
              true));
    }

    /// Skips ahead until the agent has polled the pool again. The skips slow down, so that a busy
    /// machine does not look like an agent that has stalled for minutes.
    void poll() {
      long before = polls.get();
      await()
          .pollInterval(
              IterativePollInterval.iterative(last -> last.multipliedBy(2), Duration.ofMillis(10)))
          .until(() -> {
            if (polls.get() > before) {
              return true;
            }
            time.skip(Duration.ofSeconds(15));
            return false;
          });
    }

    void pollFor(Duration span) {
      for (var end = time.instant().plus(span); time.instant().isBefore(end); ) {
        poll();
      }
    }

    void awaitNotification(String... parts) {
      await()
          .untilAsserted(() -> {
            poll();
            assertThat(notifications).anySatisfy(body -> assertThat(body).contains(parts));
          });
      notifications.clear();
    }

    ThinPoolView pool() throws IOException {
      return server.volumes().pool();
    }

    /// The free space on the console's first page.
    long freeBytes() throws IOException, InterruptedException {
      var capacity =
          ApiClient.object(Objects.requireNonNull(api.ask("GET", "/overview", "").get("space")));
      return Long.parseLong(String.valueOf(capacity.get("freeBytes")));
    }

    NbdClient connect(String volume) throws IOException {
      return NbdClient.connect(
          UnixDomainSocketAddress.of(server.nbdSocket().orElseThrow()), volume);
    }

    void write(String name, long offsetMib, int lengthMib) throws IOException {
      try (var volume = connect(name);
          var arena = Arena.ofConfined()) {
        var data = arena.allocate(MIB).fill((byte) 7);
        for (int i = 0; i < lengthMib; i++) {
          volume.write((offsetMib + i) * MIB, data);
        }
        volume.flush();
      }
    }

    @Override
    public void close() throws IOException {
      events.close();
      api.close();
      server.close();
      webhook.stop(0);
    }
  }
}
