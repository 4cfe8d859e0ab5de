package io.lumeo.server;

import static io.lumeo.server.ClusterFixture.EXTENT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.cluster.node.NodeConfiguration;
import io.lumeo.common.json.Json;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.testing.RecordCopy;
import io.lumeo.testing.Slow;
import io.lumeo.testing.TmpfsTempDirFactory;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/// Tests a server and its agent managing a real cluster: OpenAPI conformance, a policy and an
/// alert.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Slow
class ClusterApiTest {
  private static final String SYSTEM = "/systems/cluster";

  /// The masters take snapshot timestamps from the system clock.
  private final SkippingTime time = new SkippingTime(Instant.now());

  private ClusterFixture cluster;
  private LumeoServer server;
  private ApiClient api;
  private ApiDocument document;

  @BeforeAll
  void start(@TempDir(factory = TmpfsTempDirFactory.class) Path directory) throws Exception {
    cluster = ClusterFixture.start(directory, 1, 3);
    var file = cluster.nodes().directory().resolve("lumeo.yaml");
    var configuration = new ConfigurationFile(file).read();
    var real = ProcessEnvironment.real();
    var environment =
        new ProcessEnvironment(
            _ -> Optional.empty(),
            file,
            configuration.state(),
            real.connections(),
            time,
            new Random(42));
    var pool = Files.createDirectory(directory.resolve("pool"));
    server =
        LumeoServer.start(
            ServerOptions.onFreePorts(pool),
            served ->
                Optional.of(ServerAgentRuntime.open(file, configuration, environment, served)));
    server.startManagement();
    api = new ApiClient("http://127.0.0.1:" + server.restAddress().getPort(), pool);
    document = new ApiDocument(api.send("GET", "/openapi.json", "").body());
    await().until(() -> "ok".equals(api.ask("GET", SYSTEM, "").get("state")));
  }

  @AfterAll
  void stop() throws Exception {
    try (var _ = cluster;
        var _ = server) {
      api.close();
    }
  }

  /// Sends a request and validates the response against the OpenAPI document.
  ///
  /// @param template the path relative to the system; `{…}` is replaced by `name`
  private String ask(String method, String template, String name, String body) throws Exception {
    var operation =
        document.operations().stream()
            .filter(each -> each.toString().equals(method + " /api/v1/systems/{system}" + template))
            .findFirst()
            .orElseThrow();
    var response = api.send(method, SYSTEM + template.replaceFirst("\\{\\w+}", name), body);
    var type = response.headers().firstValue("Content-Type").orElse("");
    assertThat(response.statusCode()).as(response.body()).isEqualTo(operation.status());
    assertThat(
            document.flaws(
                operation,
                new ServerFixture.Reply(response.statusCode(), type, "", response.body())))
        .isEmpty();
    return response.body().replaceAll("\\s", "");
  }

  @Test
  void volumeIsCreatedWithPoolDeclaredOptionsAndExplained() throws Exception {
    assertThat(ask("GET", "/pools", "", "")).contains("\"nodes\"", "\"name\":\"replicas\"");
    var body =
        "{\"name\": \"db\", \"sizeBytes\": 1048576, \"properties\": {\"replicas\": 2, \"thick\": true}}";
    var planned = api.ask("POST", SYSTEM + "/volumes?dryRun=true", body);
    cluster.administration().scan();

    api.ask("POST", SYSTEM + "/volumes?sequence=" + Json.at(planned.get("plan"), "sequence"), body);
    ask("POST", "/snapshots", "", "{\"name\": \"monday\", \"origin\": \"db\"}");

    await().until(() -> api.send("GET", SYSTEM + "/snapshots/monday", "").statusCode() == 200);
    assertThat(ask("GET", "/volumes/{volume}/explanation", "db", ""))
        .contains("\"sharedBytes\":" + 2 * EXTENT);
    assertThat(ask("GET", "/snapshots/{snapshot}/explanation", "monday", ""))
        .contains("thick-clone");
    api.refused(
        400,
        "unknown property 'copies'",
        "POST",
        SYSTEM + "/volumes",
        body.replace("replicas", "copies"));
    api.refused(422, "only on LumeoFS", "POST", "/systems/served/volumes", body);

    assertThat(
            api.ask("PATCH", SYSTEM + "/volumes/db", "{\"properties\": {\"min-replicas\": 2}}")
                .toString())
        .contains("replicas=2,min-replicas=2");
  }

  @Test
  void nodesAreShownAndChangedAndEachChangeIsRecorded() throws Exception {
    assertThat(ask("GET", "/cluster", "", "")).contains("\"leader\":\"master-1\"");
    assertThat(ask("GET", "/nodes", "", "")).contains("master-1", "datanode-3", "gateway-1");
    assertThat(ask("PATCH", "/cluster", "", "{\"repairBytesPerSecond\": 1000000000}"))
        .contains(":1000000000");
    ask("POST", "/cluster/scan", "", "");
    ask("GET", "/cluster/renewals", "", "");
    assertThat(ask("GET", "/cluster/tiers", "", ""))
        .contains("datanode-3", "\"performance\":false");
    ask("POST", "/cluster/approve", "", "{\"ids\": []}");
    ask("POST", "/cluster/accept-clock", "", "");
    for (var method : List.of("POST", "GET", "DELETE")) {
      ask(method, "/nodes/{node}/scrub", "datanode-1", "");
    }
    assertThat(ask("POST", "/nodes/{node}/maintenance", "datanode-1", ""))
        .contains("\"maintenance\"");
    assertThat(ask("POST", "/nodes/{node}/decommission", "datanode-1", ""))
        .contains("decommissioning");
    ask("POST", "/nodes/{node}/resume", "datanode-1", "");
    assertThat(ask("GET", "/nodes/{node}", "datanode-1", "")).contains("in-service");
    api.refused(404, "does not exist; known nodes", "DELETE", SYSTEM + "/nodes/none", "");
    assertThat(api.send("DELETE", SYSTEM + "/nodes/master-1", "").body())
        .contains("the only master");
    api.refused(422, "not a cluster", "GET", "/systems/served/cluster", "");

    assertThat(api.list("/audit?result=done"))
        .extracting(line -> line.get("verb"))
        .contains("cluster.change", "node.maintenance", "node.decommission", "node.resume");
  }

  /// Runs last, because an unfinished policy run would modify the pool during another test.
  @Test
  @Order(Integer.MAX_VALUE)
  void aPolicyTakesSnapshotsOfAClusterVolume() throws Exception {
    ask(
        "POST",
        "/volumes",
        "",
        "{\"name\": \"mail\", \"sizeBytes\": 1048576, \"properties\": {\"thick\": true}}");
    api.ask("POST", "/policies", "{\"volumes\": [\"cluster:mail\"], \"schedule\": \"@hourly\"}");

    eventually(() -> !api.list(SYSTEM + "/snapshots?policy=mail").isEmpty());

    api.send("DELETE", "/policies/mail", "");
    assertThat(cluster.lumeo("snapshot list mail")).contains("policy mail");
  }

  @Test
  @Order(Integer.MAX_VALUE) // its segment would affect the other tests' statistics
  void bucketsFilesAndKeysAreManagedAndAuditedWithoutTheSecret() throws Exception {
    var photos = "{\"name\": \"photos\"}";
    ask("POST", "/s3-buckets", "", photos);
    assertThat(api.send("POST", SYSTEM + "/s3-buckets", photos).statusCode()).isEqualTo(409);
    assertThat(api.send("POST", SYSTEM + "/s3-buckets", "{\"name\": \"A\"}").statusCode())
        .isEqualTo(400);
    assertThat(ask("GET", "/s3-buckets", "", "")).contains("photos");
    var settings = "{\"quotaBytes\": 4096, \"publicPrefixes\": [\"/\"]}";
    ask("PATCH", "/s3-buckets/{bucket}", "photos", settings);
    assertThat(ask("GET", "/s3-buckets", "", "")).contains("4096");
    assertThat(api.send("PATCH", SYSTEM + "/s3-buckets/nope", settings).statusCode())
        .isEqualTo(404);
    ask("DELETE", "/s3-buckets/{bucket}", "photos", "");
    assertThat(api.send("DELETE", SYSTEM + "/s3-buckets/photos", "").statusCode()).isEqualTo(404);

    var replaced = upload("docs/a b.html");
    var id = upload("docs/a b.html");
    var other = upload("docs/z/c");
    assertThat(api.send("DELETE", SYSTEM + "/s3-buckets/docs", "").statusCode()).isEqualTo(409);
    assertThat(ask("GET", "/files", "", "")).contains("docs/");
    assertThat(api.ask("GET", SYSTEM + "/files?prefix=docs/&limit=1", ""))
        .containsEntry("next", "docs/a b.html");
    assertThat(api.ask("GET", SYSTEM + "/files?prefix=docs/&after=docs/a%20b.html", ""))
        .containsEntry("directories", List.of("docs/z/"))
        .containsEntry("files", List.of());
    assertThat(ask("GET", "/files/{file}", id, "")).contains("b.html");
    var download = api.send("GET", SYSTEM + "/files/" + id + "/download", "");
    assertThat(api.list("/audit").toString()).contains("file.download", "docs/a b.html");
    assertThat(download.body()).isEqualTo("hi");
    assertThat(download.headers().firstValue("Content-Disposition"))
        .contains("attachment; filename*=UTF-8''a%20b.html");
    assertThat(api.send("DELETE", SYSTEM + "/files/" + replaced, "").statusCode()).isEqualTo(404);
    ask("DELETE", "/files/{file}", id, "");
    ask("DELETE", "/files/{file}", other, "");
    assertThat(ask("GET", "/files", "", "")).doesNotContain("docs/");

    var secret =
        String.valueOf(
            api.ask(
                    "POST",
                    SYSTEM + "/keys",
                    "{\"name\": \"app\", \"role\": \"viewer\", \"validForSeconds\": 60}")
                .get("secret"));
    assertThat(secret).hasSize(40);
    assertThat(ask("GET", "/keys", "", "")).contains("app").doesNotContain(secret);
    ask("POST", "/keys/{key}/confirm", "app", "");
    ask("DELETE", "/keys/{key}", "app", "");
    var kept = "{\"name\": \"app\", \"role\": \"viewer\", \"id\": \"old\", \"secret\": \"%s\"}";
    assertThat(api.ask("POST", SYSTEM + "/keys", kept.formatted(secret)))
        .containsEntry("secret", secret);
    ask("DELETE", "/keys/{key}", "old", "");
    assertThat(api.list(SYSTEM + "/keys")).isEmpty();
    assertThat(api.list("/audit?text=key.%20%22app%22"))
        .extracting(line -> line.get("verb"))
        .filteredOn("key.delete"::equals)
        .hasSize(2);
    assertThat(api.list("/audit?verb=key.create").getFirst().get("object"))
        .asString()
        .endsWith("/keys/app");
    assertThat(api.list("/audit").toString())
        .contains(
            "s3-bucket.create",
            "s3-bucket.delete",
            "file.delete",
            "docs/a b.html",
            "key.create",
            "key.delete")
        .doesNotContain(secret);
  }

  private String upload(String path) throws Exception {
    var body = new ByteArrayInputStream(new byte[] {'h', 'i'});
    return Long.toString(
        cluster.administration().withFiles("upload", files -> files.put(path, body)).id());
  }

  @Test
  void aDatanodeThatIsDownIsOneAlertAndNotOneForEachVolume() throws Exception {
    ask("POST", "/volumes", "", "{\"name\": \"web\", \"sizeBytes\": 1048576}");
    cluster.write("web", 0, 1);

    cluster.nodes().stop("datanode-2");
    await().until(() -> !cluster.administration().status().problems().isEmpty());
    assertThat(api.ask("GET", "/overview", "").get("status")).isNotEqualTo("ok");
    assertThat(api.ask("GET", SYSTEM, "").get("status")).isNotEqualTo("ok");
    assertThat(api.list(SYSTEM + "/pools").getFirst()).containsEntry("health", "degraded");
    eventually(() -> firing().containsAll(List.of("NodeDown", "ReplicasMissing")));

    assertThat(firing()).doesNotContain("VolumeDegraded", "PoolNeedsCheck");
    assertThat(api.list("/alerts?state=firing").toString()).contains("Restart datanode-2");
    assertThat(cluster.volume("web").health().message()).contains("2 of 3 replicas");
    cluster.nodes().start("datanode-2");
    cluster.awaitHealthy();
    eventually(() -> !firing().contains("NodeDown") && !firing().contains("ReplicasMissing"));
  }

  @Test
  void corruptionAndDiskLossOfOnlyReplicaAreReported() throws Exception {
    cluster.lumeo("volume create single 1M -O replicas=1,prefer-local=datanode-3");
    cluster.write("single", 0, 0x5a);
    restart("datanode-3"); // moves the data from the log to its final location
    var data =
        cluster.nodes().layout().node("datanode-3").dataDirectory().resolve("disk-1/store.data");

    try (var file = new RandomAccessFile(data.toFile(), "rw")) {
      var page = new byte[4096];
      do {
        file.readFully(page);
      } while (page[0] != 0x5a || page[page.length - 1] != 0x5a);
      file.seek(file.getFilePointer() - 1);
      file.write(0);
      assertThatThrownBy(() -> cluster.read("single", 0)).isInstanceOf(IOException.class);
      eventually(() -> firing().contains("ReplicaDamaged"));

      file.setLength(0);
      cluster.lumeo("cluster scrub datanode-3 --no-wait");
      eventually(() -> firing().containsAll(List.of("DiskFailed", "DataUnavailable")));
    }
    restart("datanode-3");

    cluster.awaitUnused("single");
    cluster.lumeo("volume delete single --now --yes");
    cluster.awaitHealthy();
  }

  @Test
  void diskOpenFailureAtStartupIsReported(@TempDir Path directory) throws Exception {
    var node = cluster.nodes().layout().node("datanode-1");
    var role = (NodeConfiguration.DatanodeConfig) node.role();
    var clean = role.disks().getFirst();
    var noDirectory = Files.createFile(directory.resolve("file")).resolve("disk");
    var broken =
        RecordCopy.of(clean)
            .set(NodeConfiguration.DiskConfig::name)
            .to("disk-2")
            .set(NodeConfiguration.DiskConfig::directory)
            .to(noDirectory)
            .build();

    cluster.nodes().stop(node.id());
    cluster.nodes().start(node.withRole(role.withDisks(List.of(clean, broken))));

    eventually(() ->
        api.list("/alerts?state=firing").stream()
            .filter(alert -> "DiskFailed".equals(alert.get("rule")))
            .anyMatch(alert -> alert.toString().contains("datanode-1/disk-2")));
    assertThat(cluster.run("cluster status").output()).contains("(it cannot be opened: ");
    restart(node.id());
    cluster.awaitHealthy();
    eventually(() -> !firing().contains("DiskFailed"));
  }

  @Test
  void forecastAndReportCoverCluster() throws Exception {
    cluster.lumeo("volume create ledger 1G -O replicas=3,thick");
    cluster.administration().scan();

    assertThat(cluster.lumeo("forecast"))
        .containsPattern("cluster +pool +data +[\\d.]+ GiB +[\\d.]+ GiB");
    assertThat(cluster.lumeo("report"))
        .containsPattern("\\| pool \\| cluster \\| [\\d\\\\.]+ GiB \\| 0 B \\| 1 GiB \\|")
        .contains("| pool/ledger | thick | 1 GiB |", "uses 3 GiB of cluster space");
    cluster.lumeo("volume delete ledger --now --yes");
  }

  /// `latency-high` evaluates this gauge.
  @Test
  void theAgentMeasuresTheLatencyOfAClusterVolume() throws Exception {
    ask("POST", "/volumes", "", "{\"name\": \"busy\", \"sizeBytes\": 1048576}");
    var gauge = Pattern.compile("(?m)^lumeo_volume_latency_seconds\\{.*\"busy\".*} .*[1-9]");

    try (var device = cluster.connect("busy")) {
      eventually(() -> {
        device.writeThrough(0, MemorySegment.ofArray(new byte[4096]));
        return gauge.matcher(api.metrics()).find();
      });
    }
    cluster.awaitUnused("busy");
    cluster.lumeo("volume delete busy --now --yes");
  }

  private void restart(String node) throws IOException {
    cluster.nodes().stop(node);
    cluster.nodes().start(node);
  }

  private List<Object> firing() throws Exception {
    return api.list("/alerts?state=firing").stream()
        .<Object>map(alert -> String.valueOf(alert.get("rule")))
        .toList();
  }

  /// Fast-forwards the agent's clock until the condition holds.
  private void eventually(Callable<Boolean> condition) {
    await()
        .until(() -> {
          time.skip(Duration.ofMinutes(2));
          return condition.call();
        });
  }
}
