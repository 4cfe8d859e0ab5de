package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.cli.ExitCode;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.node.NodeConfiguration;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.RpcHandler;
import io.lumeo.cluster.protocol.status.DatanodeStats;
import io.lumeo.common.json.Json;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.RecordCopy;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.TmpfsTempDirFactory;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/// Tests real cluster nodes with `curl`, `datanode-verify` and `daily_check.sh`. The tests share
/// one cluster, and the last ones dismantle it.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class NodeApiIT {
  private static final Path ROOT = Path.of(System.getProperty("lumeo.root"));
  private static final String DATANODE = "datanode-1";

  @TempDir(factory = TmpfsTempDirFactory.class)
  static Path directory;

  /// The datanodes that have been asked for a replica report.
  private final Set<String> asked = ConcurrentHashMap.newKeySet();

  /// Fake stats that the masters receive instead of a datanode's real ones.
  private final Map<String, DatanodeStats> planted = new ConcurrentHashMap<>();

  private ClusterFixture cluster;
  private String leader;
  private String follower;

  @BeforeAll
  void start() throws IOException {
    cluster = ClusterFixture.start(directory, 3, 2, (node, _, service) -> intercept(node, service));
    cluster.lumeo("volume create v 1M -O replicas=2");
    cluster.write("v", 0, 7);
    leader = Objects.requireNonNull(cluster.administration().status().leader());
    follower = leader.equals("master-1") ? "master-2" : "master-1";
  }

  @AfterAll
  void stop() throws IOException {
    cluster.close();
  }

  @Test
  @Order(1)
  void stateIsReadableAtAnyMasterAndWritableOnlyByAdministrator() {
    awaitPlain("/api/v1/cluster/health", "200 {\"status\":\"healthy\"");
    assertThat(plain(follower, "GET", "/api/v1/raft/status"))
        .containsPattern("\"leader_id\":\"master-\\d\"");
    await() // a leader learns of a gateway from its next heartbeat
        .untilAsserted(() ->
            assertThat(plain(follower, "GET", "/api/v1/nodes"))
                .contains("\"stale\":false", "gateway-1"));
    assertThat(plain(follower, "GET", "/api/v1/cluster/status"))
        .contains("\"valid_bytes\"", "\"fully_replicated\":true");
    assertThat(plain(follower, "GET", "/api/v1/nodes/nobody/status")).startsWith("404");

    var path = "/api/v1/nodes/datanode-1/maintenance";
    assertThat(plain(follower, "POST", path)).startsWith("403");
    assertThat(secure(node("gateway-1").certificates(), follower, "POST", path)).startsWith("403");
    assertThat(admin(follower, "POST", path))
        .contains("\"mode\":\"maintenance\"", "\"safe_to_stop\":true");
    assertThat(admin(follower, "DELETE", path)).contains("\"mode\":\"in-service\"");
    for (var action : List.of("gc/run", "raft/compact")) {
      assertThat(admin(follower, "POST", "/api/v1/" + action)).as(action).startsWith("200");
    }
    assertThat(node(follower).dataDirectory().resolve("metadata"))
        .isDirectoryContaining("glob:**/snapshot.*");
    assertThat(admin(DATANODE, "POST", "/api/v1/wal/cleanup"))
        .startsWith("200")
        .contains("\"used_bytes\":262144");
  }

  @Test
  @Order(1)
  void rulesAreSetInPartAndKeepLessOnlyWithConsent() {
    var rule = "/api/v1/rules?prefix=logs/";
    admin(
        follower,
        "PUT",
        rule + "&keep_versions=forever&erasure_coding=6+3&erasure_coding_after=1h30m");
    assertThat(admin(follower, "PUT", rule + "&replicas=2"))
        .isEqualTo(
            """
            200 {"prefix":"logs/","keep_versions":"forever","keep_trash":"1d","replicas":2,"min_replicas":1,"erasure_coding":"6+3","erasure_coding_after":"90m","erasure_coding_min_bytes":0}
            """);
    for (var error :
        List.of("keep_trash=soon", "replicas=4", "erasure_coding=6", "erasure_coding=0+0")) {
      assertThat(admin(follower, "PUT", rule + "&" + error)).as(error).startsWith("400");
    }
    assertThat(admin(follower, "PUT", "/api/v1/rules?replicas=1")).startsWith("400");
    assertThat(admin(follower, "PUT", rule + "&keep_versions=30d")).startsWith("422");
    assertThat(admin(follower, "DELETE", rule)).startsWith("422").contains("confirm=1");
    assertThat(admin(leader, "GET", "/api/v1/rules")).contains("\"keep_versions\":\"forever\"");

    assertThat(admin(follower, "DELETE", rule + "&confirm=1")).contains("\"prefix\":\"\"");
    assertThat(admin(leader, "GET", "/api/v1/rules")).startsWith("200").doesNotContain("logs/");
  }

  @Test
  @Order(2)
  void everyOperationIsInTheManualAndNoneThatChangesSomethingIsOpen() throws IOException {
    var manual = new StringBuilder(Files.readString(ROOT.resolve("docs/reference/cluster-api.md")));
    try (var pages = Files.newDirectoryStream(ROOT.resolve("docs/how-to"), "cluster*.md")) {
      for (var page : pages) {
        manual.append(Files.readString(page));
      }
    }
    for (var node : List.of(follower, DATANODE)) {
      var paths =
          (Map<?, ?>)
              Objects.requireNonNull(
                  Json.at(json(plain(node, "GET", "/api/v1/openapi.json")), "paths"));
      assertThat(paths).hasSizeGreaterThan(8);
      paths.forEach((path, operations) -> {
        assertThat(manual).contains(path.toString().replace("/api/v1/", ""));
        ((Map<?, ?>) operations)
            .forEach((method, operation) ->
                assertThat(
                        method.equals("get") || !List.of().equals(Json.at(operation, "security")))
                    .as("%s %s", method, path)
                    .isTrue());
      });
    }
  }

  @Test
  @Order(3)
  void aFlippedBitIsFoundByEachKindOfCheckAndRepaired() throws IOException {
    assertThat(verify("--checksum").output()).isEqualTo("datanode-1: no damage in 256 KiB\n");

    var before = flipABit();
    assertThat(verify().exitCode()).as("nothing has read it").isZero();
    assertThat(verify("--checksum").exitCode()).isEqualTo(ExitCode.DAMAGED.code());
    awaitRepaired(before);

    before = flipABit();
    assertThat(admin(DATANODE, "POST", "/api/v1/verify/all")).startsWith("200");
    await()
        .until(() -> plain(DATANODE, "GET", "/api/v1/verify/status").contains("\"running\":false"));
    assertThat(plain(DATANODE, "GET", "/api/v1/verify/status")).contains("\"damaged_blocks\":1");
    awaitRepaired(before);

    before = flipABit();
    var chunks = chunksOf(DATANODE);
    var repair = "/api/v1/chunks/%s/repair".formatted(Json.at(chunks.getFirst(), "id"));
    assertThat(admin(follower, "POST", repair))
        .contains("\"repairing\":true", "\"damaged_blocks\":1");
    awaitRepaired(before);
    assertThat(admin(follower, "POST", repair)).contains("\"repairing\":false");
  }

  @Test
  @Order(4)
  void dailyCheckReportsLastHourErrorsAndSendsMail(@TempDir Path bin) throws IOException {
    var logs = Files.createDirectory(directory.resolve("logs"));
    var time = DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss.SSS");
    var now = LocalDateTime.now(ZoneId.systemDefault());
    Files.writeString(
        logs.resolve("d.log"),
        "%s error long ago\n%s info no error\n"
            .formatted(time.format(now.minusHours(3)), time.format(now)));
    // Use stubs: the nodes are threads here, and the test must not depend on the machine's disks or
    // mail.
    script(bin.resolve("ps"), "echo 1 datanode");
    script(bin.resolve("df"), "echo head; echo disk 9 9 9 $FULL% /data");
    script(bin.resolve("mail"), "echo \"mail $*\"; cat");
    var check =
        ExternalTool.of(
                List.of(
                    ROOT.resolve("packaging/scripts/daily_check.sh").toString(),
                    "--logs",
                    logs.toString(),
                    "--masters",
                    node(DATANODE).endpoint() + "," + node(follower).endpoint()))
            .with("PATH", bin + ":/usr/bin:/bin");
    awaitPlain("/api/v1/cluster/health", "\"healthy\"");

    assertThat(check.with("FULL", "90").run().expectSuccess().stdout())
        .contains(": ok\nDate: ", "1 datanode", "\"status\":\"healthy\"", "0 in all");
    check.with("FULL", "91").run().expectExit(1);

    Files.writeString(logs.resolve("d.log.1"), time.format(now) + " fatal just now\n");
    var mailed = check.with("FULL", "1").run("--mail", "ops@example.org").expectExit(1);
    assertThat(mailed.stdout())
        .contains("action required -- ops@example.org", "fatal just now", "1 in all");
  }

  @Test
  @Order(4)
  void recoveryQueriesEveryDatanodeBeforeResponding() {
    asked.clear();

    assertThat(admin(follower, "POST", "/api/v1/recovery/start")).startsWith("200");

    assertThat(asked).containsExactlyInAnyOrder(DATANODE, "datanode-2");
  }

  @Test
  @Order(4)
  void aRebalanceMovesChunksToTheEmptierDatanode() throws IOException {
    var maintenance = "/api/v1/nodes/datanode-2/maintenance";
    admin(follower, "POST", maintenance);
    cluster.lumeo("volume create lopsided 2G -O replicas=1,thick");
    cluster.write("lopsided", 0, 8); // a chunk that was never written is not moved
    admin(follower, "DELETE", maintenance);
    assertThat(List.of(chunksOf(DATANODE).size(), chunksOf("datanode-2").size()))
        .containsExactly(9, 1);

    assertThat(admin(follower, "POST", "/api/v1/rebalance/start")).startsWith("200");

    awaitPlain("/api/v1/recovery/status", "\"rebalancing\":false");
    assertThat(chunksOf("datanode-2")).hasSizeGreaterThan(1);
    assertThat(chunksOf(DATANODE)).hasSize(10 - chunksOf("datanode-2").size());
    assertThat(admin(follower, "POST", "/api/v1/rebalance/stop")).contains("\"rebalancing\":false");

    cluster.submit(List.of(new ClusterVolumeChange.Delete(cluster.volume("lopsided").uuid())));
    await()
        .atMost(TestTimeouts.HANG)
        .until(() -> {
          admin(follower, "POST", "/api/v1/gc/run");
          return chunksOf(DATANODE).size() + chunksOf("datanode-2").size() == 2;
        });
  }

  @Test
  @Order(4)
  void doctorReportsCauseOfSlowCluster() throws IOException {
    assertThat(doctorWith(40_000, 0, 0)).contains("disk disk-1 of datanode-1 is slow: 40 ms");
    assertThat(doctorWith(0, 0, 30_000)).contains("the network to datanode-1 is slow: 30 ms");
    assertThat(doctorWith(0, 9000, 0)).contains("datanode-1 are queued for 9 ms", "'read_threads'");
    assertThat(cluster.run("doctor --output json").output()).contains("\"cluster-slow\"");
    planted.clear();
  }

  @Test
  @Order(1)
  void iostatAndMetricsShowVolumesAndDisks() throws IOException {
    try (var device = cluster.connect("v")) {
      device.read(0, MemorySegment.ofArray(new byte[4096]));
      assertThat(cluster.lumeo("iostat"))
          .containsPattern("(?m)^  \\S*v +0 +0 +0 ")
          .contains("disk datanode-1/disk-1")
          .doesNotContain("n/a", "note:");
      assertThat(plain("gateway-1", "GET", "/metrics"))
          .containsPattern(
              "lumeofs_volume_request_duration_seconds_count\\{.*op=\"read\".*} [1-9]");
    }
    assertThat(plain(DATANODE, "GET", "/metrics"))
        .containsPattern("lumeofs_disk_request_duration_seconds_count\\{.*op=\"write\".*} [1-9]");
    assertThat(plain(DATANODE, "GET", "/api/v1/stats/io")).doesNotStartWith("200");
  }

  @Test
  @Order(5)
  void anAsyncWalIsLabelledEverywhereAndTheCacheAnswersReads() throws IOException {
    for (var name : List.of(DATANODE, "datanode-2")) {
      var role =
          RecordCopy.of((NodeConfiguration.DatanodeConfig) node(name).role())
              .set(NodeConfiguration.DatanodeConfig::asyncWal)
              .to(true)
              .set(NodeConfiguration.DatanodeConfig::readCacheBytes)
              .to(1L << 20)
              .build();
      cluster.nodes().stop(name);
      cluster
          .nodes()
          .start(
              RecordCopy.of(node(name))
                  .set(NodeConfiguration::role)
                  .to(role)
                  .set(NodeConfiguration::apiTrustedAddresses)
                  .to(List.of("127.0.0.1"))
                  .build());
    }
    awaitPlain(
        "/api/v1/cluster/health",
        "\"healthy\",\"problems\":[],\"async_wal_nodes\":[\"datanode-1\",\"datanode-2\"]");
    try (var device = cluster.connect("v")) {
      for (int i = 0; i < 3; i++) {
        device.read(0, MemorySegment.ofArray(new byte[4096]));
      }
    }

    assertThat(cluster.run("cluster status").output()).containsPattern("datanode-1 .*async WAL");
    assertThat(cluster.run("doctor").output())
        .contains("datanode-1 has 'wal_sync_mode' set to 'async'");
    assertThat(plain(DATANODE, "GET", "/metrics") + plain("datanode-2", "GET", "/metrics"))
        .containsPattern("lumeofs_wal_async\\{.*} 1")
        .containsPattern("lumeofs_disk_snapshot_ticks_left\\{.*disk-1.*} 1\\.677\\d*E7\n")
        .containsPattern("lumeofs_read_cache_hits_total\\{.*} [12]");
    assertThat(plain(DATANODE, "POST", "/api/v1/wal/cleanup"))
        .as("from a trusted address")
        .startsWith("200");
  }

  @Test
  @Order(6)
  void datanodeIsRemovedOnlyWithoutDataLossAndDoctorExplainsUnresponsiveness() throws IOException {
    var path = "/api/v1/nodes/" + DATANODE;
    assertThat(admin(follower, "POST", path + "/decommission"))
        .startsWith("422")
        .contains("could never be emptied");
    awaitPlain(path + "/decommission-status", "\"done\":false");
    assertThat(admin(follower, "DELETE", path)).startsWith("422").contains("is still running");

    cluster.nodes().stop(DATANODE);
    assertThat(verify("--checksum").exitCode()).isEqualTo(ExitCode.UNREACHABLE.code());
    awaitPlain(path + "/status", "\"status\":\"down\"");
    assertThat(cluster.run("doctor").output()).contains("datanode-1 is down", "check the port");
    assertThat(admin(follower, "DELETE", path)).startsWith("200");
    try (var client = ClusterAdminClient.open(cluster.nodes().credentials())) {
      assertThat(client.call(new ClusterAdminRequest.ListEnrolledPeers(-1)).toString())
          .contains("datanode-1], revocations=1");
    }
    assertThat(admin(follower, "DELETE", "/api/v1/nodes/" + follower))
        .contains("send the request to another master");

    cluster.nodes().stop("datanode-2");
    assertThat(admin(follower, "DELETE", "/api/v1/nodes/datanode-2"))
        .startsWith("422")
        .contains("only");
  }

  @Test
  @Order(7)
  void withoutAMajorityAnswersAreMarkedAndAreSlowRequests() throws IOException {
    cluster.nodes().stop("gateway-1");
    cluster.nodes().stop(leader);
    cluster.nodes().stop(leader.equals("master-3") ? "master-2" : "master-3");

    assertThat(plain(follower, "GET", "/api/v1/cluster/health"))
        .startsWith("503")
        .contains("no quorum");
    assertThat(admin(follower, "GET", "/api/v1/stats/slow-requests"))
        .containsPattern(
            "\"request_id\":\"[^\"]+\",\"method\":\"GET\",\"path\":\"/api/v1/cluster/health\",\"duration_ms\":\\d+,\"timestamp\":\"2");
    assertThat(admin(follower, "GET", "/api/v1/files"))
        .startsWith("200")
        .contains("\"stale\":true");
    assertThat(admin(follower, "GET", "/api/v1/files/1"))
        .startsWith("503")
        .contains("may be out of date");
  }

  private RpcHandler intercept(String node, RpcHandler service) {
    return (from, request) -> {
      if (request instanceof DatanodeRequest.ListReplicas) {
        asked.add(node);
      }
      return service.handle(
          from,
          request instanceof MasterRequest.Heartbeat(var status, var own)
              ? new MasterRequest.Heartbeat(status, planted.getOrDefault(status.node(), own))
              : request);
    };
  }

  /// Returns the `doctor` output when one datanode reports these latencies and the other is idle.
  private String doctorWith(long diskMicros, long readWaitMicros, long roundTripMicros)
      throws IOException {
    planted.put("datanode-2", new DatanodeStats("datanode-2", false, "", 0, 0, 0, 0));
    planted.put(
        DATANODE,
        new DatanodeStats(
            DATANODE, false, "disk-1", diskMicros, readWaitMicros, 0, roundTripMicros));
    try (var client = ClusterAdminClient.open(cluster.nodes().credentials())) {
      var status = new ClusterAdminRequest.GetStatus(false);
      await()
          .atMost(TestTimeouts.HANG)
          .until(() -> client.call(status).datanodeStats().containsAll(planted.values()));
    }
    return cluster.run("doctor").output();
  }

  private List<?> chunksOf(String node) throws IOException {
    var page = json(admin(follower, "GET", "/api/v1/chunks?node=" + node));
    return (List<?>) Objects.requireNonNull(Json.at(page, "chunks"));
  }

  private NodeConfiguration node(String name) {
    return cluster.nodes().layout().node(name);
  }

  private LumeoProcess.Outcome verify(String... options) {
    var file = cluster.nodes().directory().resolve("configs/datanode-1.json");
    return LumeoInProcess.run(
        ("cluster verify -config " + file + " " + String.join(" ", options)).strip(), directory);
  }

  /// Flips a bit in each block that the store may have allocated to the volume.
  ///
  /// @return the leader's previous repair count
  private Repaired flipABit() throws IOException {
    var before = repaired();
    assertThat(admin(DATANODE, "POST", "/api/v1/wal/cleanup")).startsWith("200");
    var disk = ((NodeConfiguration.DatanodeConfig) node(DATANODE).role()).disks().getFirst();
    try (var data = new RandomAccessFile(disk.directory().resolve("store.data").toFile(), "rw")) {
      for (long block = 0; block < 4; block++) {
        data.seek((1 << 20) + block * ClusterFixture.BLOCK);
        data.write(6);
      }
    }
    return before;
  }

  /// A repair count with its term. Each leader keeps its own count.
  private record Repaired(long term, long replicas) {}

  private Repaired repaired() throws IOException {
    try (var client = ClusterAdminClient.open(cluster.nodes().credentials())) {
      var status =
          client.call(
              new ClusterAdminRequest.GetStatus(false), TestTimeouts.HANG, TestTimeouts.HANG);
      return new Repaired(status.masters().term(), status.healing().repairedReplicas());
    }
  }

  /// Waits until the detected damage is repaired and the leader has counted the repair.
  private void awaitRepaired(Repaired before) {
    await().until(() -> verify().exitCode() == 0);
    assertThat(verify("--checksum").output()).isEqualTo("datanode-1: no damage in 256 KiB\n");
    await()
        .untilAsserted(() -> {
          var now = repaired();
          long replicas = now.term() == before.term() ? before.replicas() + 1 : now.replicas();
          assertThat(plain(follower, "GET", "/api/v1/recovery/status"))
              .contains("\"damaged_chunks\":0,\"repaired_replicas\":%d,".formatted(replicas));
        });
  }

  private void awaitPlain(String path, String words) {
    await()
        .atMost(TestTimeouts.HANG)
        .untilAsserted(() -> assertThat(plain(follower, "GET", path)).contains(words));
  }

  private String plain(String node, String method, String path) {
    return curl(method, "http://" + node(node).endpoint() + path);
  }

  private String admin(String node, String method, String path) {
    return secure(cluster.nodes().credentials(), node, method, path);
  }

  private String secure(Path certificates, String node, String method, String path) {
    return curl(
        method,
        "https://lumeo" + path,
        "--cert",
        certificates.resolve("node.pem"),
        "--cacert",
        certificates.resolve("authority.pem"),
        "--connect-to",
        "lumeo::" + node(node).endpoint());
  }

  /// The status, a space, and the body.
  private static String curl(String method, Object... more) {
    var words =
        new ArrayList<Object>(List.of("-sS", "--noproxy", "*", "-X", method, "-w", "%{http_code}"));
    words.addAll(List.of(more));
    var text = ExternalTool.named("curl").run(words.toArray()).expectSuccess().stdout();
    return text.substring(text.length() - 3) + " " + text.substring(0, text.length() - 3);
  }

  private static Object json(String answer) throws IOException {
    return Objects.requireNonNull(Json.readOutput("curl", answer.substring("200 ".length())));
  }

  private static void script(Path file, String text) throws IOException {
    Files.writeString(file, "#!/bin/sh\n" + text + "\n");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
  }
}
