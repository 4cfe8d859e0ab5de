package io.lumeo.compatibility.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.icegreen.greenmail.util.GreenMail;
import com.icegreen.greenmail.util.GreenMailUtil;
import com.icegreen.greenmail.util.ServerSetup;
import com.sun.net.httpserver.HttpServer;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.node.InProcessCluster;
import io.lumeo.cluster.node.NodeConfiguration;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.compatibility.ExternalHttpService;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.RepositoryPaths;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.TmpfsTempDirFactory;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// Monitors real nodes with Debian's Prometheus and Alertmanager and the shipped configuration. The
/// test changes only addresses and durations, and disables TLS for mail.
@Tag("node")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class PrometheusWatchesAClusterIT {
  private static final Path GIVEN = RepositoryPaths.path(Path.of("docs/prometheus"));
  private static final Path BOARDS = RepositoryPaths.path(Path.of("docs/grafana"));
  private static final Path MANUAL =
      RepositoryPaths.path(Path.of("docs/how-to/cluster-monitoring.md"));
  private static final String RULES = "lumeofs.rules.yaml";
  private static final String PROMETHEUS = "lumeofs.prometheus.yaml";
  private static final String ALERTMANAGER = "lumeofs.alertmanager.yaml";

  private final Deque<AutoCloseable> open = new ArrayDeque<>();
  private final List<JsonNode> posted = new CopyOnWriteArrayList<>();
  private Path directory;
  private InProcessCluster cluster;
  private GreenMail mail;
  private ExternalHttpService prometheus;

  @BeforeAll
  void start(@TempDir(factory = TmpfsTempDirFactory.class) Path own) throws IOException {
    directory = own;
    cluster = own(InProcessCluster.start(directory.resolve("c"), 1, 2, 1));
    writeToAPerformanceTier();
    var smtp = new ServerSetup(0, "127.0.0.1", ServerSetup.PROTOCOL_SMTP);
    smtp.setServerStartupTimeout(TestTimeouts.HANG.toMillis());
    mail = new GreenMail(smtp);
    mail.start();
    open.push(mail::stop);
    prometheus = own(prometheus(own(alertmanager(webhook()))));
  }

  @AfterAll
  void stop() throws Exception {
    while (!open.isEmpty()) {
      open.pop().close();
    }
  }

  @Test
  void theLintersAcceptTheFilesAndEachRuleFiresWhenItShould() throws IOException {
    var tests = GIVEN.resolve("lumeofs.rules.test.yaml");
    ExternalTool.named("promtool")
        .run("check", "config", GIVEN.resolve(PROMETHEUS))
        .expectSuccess();
    ExternalTool.named("promtool").run("test", "rules", tests).expectSuccess();
    ExternalTool.named("amtool").run("check-config", GIVEN.resolve(ALERTMANAGER)).expectSuccess();

    var alerts = found("(?<=- alert: )\\w+", GIVEN.resolve(RULES));
    assertThat(found("(?<=alertname: )\\w+", tests)).hasSameElementsAs(alerts);
    assertThat(found("(?m)(?<=^\\| `)[A-Z]\\w+", MANUAL)).hasSameElementsAs(alerts);
  }

  @Test
  void theDeathAndReturnOfADatanodeArriveByMailAndByWebhook() throws IOException {
    var address = cluster.layout().node("datanode-2").endpoint();
    var summary = "Datanode %s is down".formatted(address);

    cluster.stop("datanode-2");
    await().until(() -> wasPosted(summary, "firing"));
    await().until(() -> wasMailed(address, "FIRING"));

    posted.clear();
    cluster.start("datanode-2");
    await().until(() -> wasPosted(summary, "resolved"));
    await().until(() -> wasMailed(address, "RESOLVED"));
  }

  /// A wrong name, label or join returns nothing, and bad syntax returns an error.
  @Test
  void everyPanelOfTheDashboardsShowsSomething() throws IOException {
    var questions = new ArrayList<String>();
    for (var board : boards()) {
      var json = JsonMapper.shared().readTree(Files.readString(board));
      json.findValues("expr").forEach(expr -> questions.add(expr.stringValue()));
      for (var variable : json.at("/templating/list")) {
        var values = variable.at("/query/query").asString("");
        if (!values.isEmpty()) {
          questions.add(
              values.replaceFirst("label_values\\((.*), (\\w+)\\)", "count by ($2) ($1)"));
        }
      }
    }
    assertThat(questions).hasSizeGreaterThan(25);
    for (var question : questions) {
      var asked = question.replace("$cluster", "production").replace("$node", "datanode-1");
      await().untilAsserted(() -> assertThat(ask(asked).at("/data/result")).as(asked).isNotEmpty());
    }
  }

  @Test
  void manualListsExportedMetricsAndRulesAndDashboardsUseNoOthers() throws IOException {
    var listed = found("lumeofs_\\w+", MANUAL);
    var all = "count by (__name__) ({__name__=~\"lumeofs_.*\"})";
    await()
        .untilAsserted(
            () -> assertThat(ask(all).findValuesAsString("__name__")).hasSameElementsAs(listed));
    for (var file : Stream.concat(boards().stream(), Stream.of(GIVEN.resolve(RULES))).toList()) {
      assertThat(found("lumeofs_\\w+", file)).isNotEmpty().isSubsetOf(listed);
    }
  }

  /// Some metrics exist only for a tier with data.
  private void writeToAPerformanceTier() throws IOException {
    var node = cluster.layout().node("datanode-1");
    var role = (NodeConfiguration.DatanodeConfig) node.role();
    var fast = new NodeConfiguration.DiskConfig("fast", directory.resolve("fast"), 1L << 30, true);
    cluster.stop(node.id());
    cluster.start(node.withRole(role.withDisks(List.of(role.disks().getFirst(), fast))));
    cluster.awaitReady();
    try (var admin = ClusterAdminClient.open(cluster.credentials())) {
      var options = ClusterVolumeChange.Options.thin(2);
      admin.call(
          new ClusterAdminRequest.Submit(
              "create",
              new ClusterVolumeChange.Create("db", "db", 1 << 20, options, new TreeSet<>())));
    }
    try (var volume = NbdClient.connect(UnixDomainSocketAddress.of(cluster.nbdSocket(1)), "db")) {
      volume.writeThrough(0, MemorySegment.ofArray(new byte[4096]).fill((byte) 1));
    }
  }

  private boolean wasPosted(String summary, String status) {
    return posted.stream()
        .filter(group -> group.path("receiver").asString().equals("lumeofs-team"))
        .filter(group -> group.at("/groupLabels/cluster").asString("").equals("production"))
        .flatMap(group -> group.path("alerts").valueStream())
        .anyMatch(alert ->
            alert.at("/annotations/summary").asString().equals(summary)
                && alert.path("status").asString().equals(status));
  }

  private boolean wasMailed(String address, String status) {
    var subject = Pattern.compile("Subject: \\[%s.*DataNodeDown production".formatted(status));
    return Stream.of(mail.getReceivedMessages())
        .map(GreenMailUtil::getWholeMessage)
        .anyMatch(letter ->
            subject.matcher(letter).find()
                && letter.contains("To: storage@example.org")
                && letter.replace("=\r\n", "").contains(address));
  }

  private JsonNode ask(String query) {
    return JsonMapper.shared()
        .readTree(
            prometheus.await(
                "/api/v1/query?query=" + ExternalHttpService.encoded(query), _ -> true));
  }

  /// Starts a webhook receiver and returns its port.
  private int webhook() throws IOException {
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/hooks/lumeofs",
        exchange -> {
          try (exchange) {
            var body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
            posted.add(JsonMapper.shared().readTree(body));
            exchange.sendResponseHeaders(200, -1);
          }
        });
    server.start();
    open.push(() -> server.stop(0));
    return server.getAddress().getPort();
  }

  private ExternalHttpService alertmanager(int webhookPort) throws IOException {
    var configuration =
        given(ALERTMANAGER)
            .replace("mail.example.org:587", "127.0.0.1:" + mail.getSmtp().getPort())
            .replace("smtp_require_tls: true", "smtp_require_tls: false")
            .replace("https://chat.example.org", "http://127.0.0.1:" + webhookPort)
            .replace(": 10s", ": 1s");
    int port = ExternalHttpService.freePort();
    return ExternalHttpService.ready(
        ExternalTool.named("prometheus-alertmanager")
            .start(
                "--config.file="
                    + Files.writeString(directory.resolve(ALERTMANAGER), configuration),
                "--storage.path=" + directory.resolve("alertmanager"),
                "--cluster.listen-address=",
                "--web.listen-address=127.0.0.1:" + port),
        port);
  }

  private ExternalHttpService prometheus(ExternalHttpService alertmanager) throws IOException {
    Files.writeString(
        directory.resolve(RULES), given(RULES).replaceAll("(interval|for): (30s|2m)", "$1: 1s"));
    var configuration =
        given(PROMETHEUS)
            .replace("15s", "1s")
            .replace("localhost:9093", alertmanager.address().getAuthority());
    for (var role :
        List.of(PeerIdentity.Role.MASTER, PeerIdentity.Role.DATANODE, PeerIdentity.Role.GATEWAY)) {
      var targets =
          cluster.layout().nodes().stream()
              .filter(node -> node.peer().role() == role)
              .map(node -> '"' + node.endpoint() + '"')
              .collect(Collectors.joining(", ", "[", "]"));
      configuration =
          configuration.replaceFirst(
              "(?s)(lumeofs-%s\n.*?targets: )\\[.*?]".formatted(JsonRecordMapper.enumName(role)),
              "$1" + targets);
    }
    int port = ExternalHttpService.freePort();
    return ExternalHttpService.ready(
        ExternalTool.named("prometheus")
            .start(
                "--config.file=" + Files.writeString(directory.resolve(PROMETHEUS), configuration),
                "--storage.tsdb.path=" + directory.resolve("data"),
                "--rules.alert.resend-delay=1s",
                "--web.listen-address=127.0.0.1:" + port),
        port);
  }

  private <T extends AutoCloseable> T own(T part) {
    open.push(part);
    return part;
  }

  private static List<Path> boards() {
    return List.of(
        BOARDS.resolve("lumeofs-cluster.json"), BOARDS.resolve("lumeofs-datanodes.json"));
  }

  private static String given(String file) throws IOException {
    return Files.readString(GIVEN.resolve(file));
  }

  private static List<String> found(String pattern, Path file) throws IOException {
    return Pattern.compile(pattern)
        .matcher(Files.readString(file))
        .results()
        .map(MatchResult::group)
        .toList();
  }
}
