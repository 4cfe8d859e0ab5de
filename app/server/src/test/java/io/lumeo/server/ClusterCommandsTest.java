package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.cli.ExitCode;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.network.JoinToken;
import io.lumeo.cluster.network.NodeCredentials;
import io.lumeo.cluster.node.ClusterAdminDirectory;
import io.lumeo.cluster.node.NodeConfiguration;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.GatewayRequest;
import io.lumeo.common.json.Json;
import io.lumeo.testing.RecordCopy;
import io.lumeo.testing.RecordSamples;
import io.lumeo.testing.Slow;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.TmpfsTempDirFactory;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/// The administrative commands of `lumeo cluster`, on a real cluster whose nodes come and go.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Slow
class ClusterCommandsTest {
  private ClusterFixture cluster;

  @BeforeAll
  void start(@TempDir(factory = TmpfsTempDirFactory.class) Path own) throws Exception {
    cluster = ClusterFixture.start(own, 3, 4);
  }

  @AfterEach
  void empty() throws Exception {
    cluster.nodes().awaitReady(); // a new leader learns of a gateway from its next heartbeat
    cluster.awaitHealthy();
    cluster.empty();
  }

  @AfterAll
  void stop() throws Exception {
    cluster.close();
  }

  @Test
  void statusShowsEveryNodeInTextAndJson() throws Exception {
    await()
        .untilAsserted(() ->
            assertThat(cluster.lumeo("cluster status"))
                .containsPattern("health: +ok")
                .containsPattern("space: .* free of .* GiB .*, at replicas=3\nraw: .* of .* GiB")
                .containsPattern("master-\\d +master +up, leader")
                .containsPattern("datanode-4 +datanode +up .* zone-1 +[\\d.]+ GiB")
                .containsPattern("gateway-1 +gateway +up"));
    var json =
        LumeoInProcess.run(
            "cluster nodes -o json --credentials DIR", cluster.nodes().credentials());

    assertThat((List<?>) Json.at(ServerFixture.tree(json.output()), "items")).hasSize(8);
    assertThat(cluster.lumeo("cluster scan")).contains("GiB allocated");
  }

  @Test
  void unknownNodeOrNonDatanodeIsReported() {
    assertThat(cluster.refused(ExitCode.NOT_FOUND, "cluster remove master-9 --yes"))
        .contains("known nodes: master-1");
    assertThat(cluster.refused(ExitCode.USAGE, "cluster maintenance gateway-1"))
        .contains("is not a datanode");
    assertThat(cluster.refused(ExitCode.NOT_FOUND, "cluster status --credentials DIR"))
        .contains("lumeo cluster init");
  }

  @Test
  void aRecoveredVolumeHasItsReplicaCounts(@TempDir Path backups) throws Exception {
    var repository =
        "%s --password-file %s"
            .formatted(
                backups.resolve("repository"),
                Files.writeString(backups.resolve("password"), "secret"));
    cluster.lumeo("volume create db 8M -O replicas=2,min-replicas=2");
    cluster.write("db", 0, 1);
    cluster.lumeo("backup create db " + repository);
    cluster.empty();

    cluster.lumeo("backup restore %s --all --volumes-only".formatted(repository));

    assertThat(cluster.lumeo("volume show db"))
        .containsPattern("\nreplicas: +2")
        .containsPattern("min replicas: +2");
  }

  @Test
  void aTokenIsPrintedAloneAndNeverRecorded() throws Exception {
    var token = JoinToken.parse(cluster.lumeo("cluster token datanode --valid-for 5m"));

    assertThat(cluster.lumeo("audit list -o json"))
        .contains("cluster.token")
        .doesNotContain(token.secret());
  }

  @Test
  void maintenanceDoesNotCallADatanodeSafeThatHasTheOnlyReplica() throws Exception {
    cluster.lumeo("volume create single 1G -O replicas=1,prefer-local=datanode-2");
    cluster.write("single", 0, 1);

    assertThat(cluster.lumeo("cluster maintenance datanode-2 --no-wait"))
        .contains("do not stop datanode-2 yet");
    cluster.lumeo("volume delete single --now --yes");
    assertThat(cluster.lumeo("cluster maintenance datanode-2")).contains("can be stopped");
    assertThat(cluster.lumeo("cluster nodes")).containsPattern("datanode-2 .* maintenance");
    assertThat(cluster.lumeo("cluster maintenance datanode-2 --stop")).contains("in service");
    assertThat(cluster.lumeo("audit list")).contains("node.maintenance", "node.resume");
  }

  @Test
  void decommissionReportsWaitReasonIsCancelableAndEndsInRemoval() throws Exception {
    cluster.lumeo("volume create db 1G -O prefer-local=datanode-4");
    cluster.write("db", 0, 1);
    var holders =
        cluster.administration().extents(cluster.volume("db").uuid()).getFirst().located();
    var spare =
        Stream.of("datanode-1", "datanode-2", "datanode-3")
            .filter(node -> !holders.contains(node))
            .findFirst()
            .orElseThrow();
    cluster.lumeo("cluster maintenance " + spare);

    await()
        .untilAsserted(() -> {
          var waiting = cluster.run("cluster decommission datanode-4 --timeout 1s");
          assertThat(waiting.exitCode()).isEqualTo(ExitCode.TIMED_OUT.code());
          assertThat(waiting.output()).contains("datanode-4 has 1 extent left; 1 waiting: ");
        });
    cluster.lumeo("cluster decommission datanode-4 --stop");
    cluster.lumeo("cluster maintenance %s --stop".formatted(spare));
    assertThat(cluster.lumeo("cluster decommission datanode-4"))
        .contains(
            "is empty; stop it", "cluster remove datanode-4 --dir " + cluster.nodes().directory());

    assertThat(cluster.refused(ExitCode.USAGE, "cluster remove datanode-4")).contains("--yes");
    cluster.nodes().stop("datanode-4");
    cluster.lumeo("cluster remove datanode-4 --yes");
    assertThat(cluster.lumeo("cluster nodes")).doesNotContain("datanode-4");
    assertThat(cluster.read("db", 0)).isEqualTo(1);

    var removed = cluster.nodes().layout().node("datanode-4");
    awaitRefusedByAll(removed.certificates(), "datanode-4");
    Files.move(removed.certificates(), removed.dataDirectory().resolve("old"));
    var token = cluster.lumeo("cluster token datanode").strip();
    cluster
        .nodes()
        .start(RecordCopy.of(removed).set(NodeConfiguration::joinToken).to(token).build());
    await().until(() -> cluster.lumeo("cluster nodes").contains("datanode-4"));
  }

  @Test
  void aRevokedAdministratorIsRefusedByEveryNode(@TempDir Path laptop) throws Exception {
    var master = cluster.nodes().layout().node("master-1").endpoint();
    var directory = new ClusterAdminDirectory(laptop);
    directory.join(JoinToken.parse(cluster.lumeo("cluster token admin")), "alice", List.of(master));
    assertThat(LumeoInProcess.run("cluster nodes --dir DIR", laptop).exitCode()).isZero();
    assertThat(statusOverHttps(directory.credentials(), master)).isEqualTo(200);

    assertThat(cluster.refused(ExitCode.USAGE, "cluster revoke admin alice")).contains("--yes");
    assertThat(cluster.refused(ExitCode.NOT_FOUND, "cluster revoke admin alcie --yes"))
        .contains("admin, alice");
    assertThat(cluster.run("cluster revoke admin admin --yes").output()).contains("its own");
    assertThat(cluster.run("cluster revoke master master-1 --yes").output())
        .contains("is still a member");
    cluster.lumeo("cluster revoke admin alice --yes");

    awaitRefusedByAll(directory.credentials(), "");
    assertThat(LumeoInProcess.run("cluster nodes --dir DIR", laptop).output())
        .contains("is revoked");
    assertThat(statusOverHttps(directory.credentials(), master)).isEqualTo(403);
    assertThat(cluster.lumeo("audit list")).contains("cluster.revoke");
  }

  private static int statusOverHttps(Path directory, String node) throws Exception {
    var credentials = NodeCredentials.load(directory);
    var tls = SSLContext.getInstance("TLSv1.3");
    tls.init(
        new KeyManager[] {credentials.keyManager()},
        new TrustManager[] {credentials.trustManager()},
        null);
    var request =
        HttpRequest.newBuilder(URI.create("https://" + node + "/api/v1/stats/slow-requests"));
    try (var client = HttpClient.newBuilder().sslContext(tls).build()) {
      return client.send(request.build(), HttpResponse.BodyHandlers.discarding()).statusCode();
    }
  }

  /// Sends each node a request that its role handles.
  private void awaitRefusedByAll(Path credentials, String stopped) throws IOException {
    ClusterAdminClient.setMasters(
        credentials, List.of(cluster.nodes().layout().node("master-1").endpoint()));
    try (var client = ClusterAdminClient.open(credentials)) {
      for (var node : cluster.nodes().layout().nodes()) {
        ClusterRequest<?> request =
            switch (node.role()) {
              case NodeConfiguration.MasterConfig _ -> new ClusterAdminRequest.ListEnrolledPeers(0);
              case NodeConfiguration.DatanodeConfig _ -> new DatanodeRequest.Ping(null);
              case NodeConfiguration.GatewayConfig _ ->
                  RecordSamples.of(GatewayRequest.class).getFirst();
            };
        if (!node.id().equals(stopped)) {
          await()
              .untilAsserted(() ->
                  assertThatThrownBy(() -> client.call(node.endpoint(), request, TestTimeouts.HANG))
                      .hasMessageContaining("is revoked"));
        }
      }
    }
  }

  @Test
  void statusFailsWhileAComponentOfAGatewayDoes() throws Exception {
    var gateway = cluster.nodes().layout().node("gateway-1");
    var logs = Files.createFile(gateway.dataDirectory().resolve("logs"));
    cluster.nodes().stop(gateway.id());
    cluster
        .nodes()
        .start(RecordCopy.of(gateway).set(NodeConfiguration::logDirectory).to(logs).build());
    await()
        .untilAsserted(() -> {
          var status = cluster.run("cluster status");
          assertThat(status.output())
              .containsPattern("health: +ok")
              .contains("gateway-1 is retrying its request log");
          assertThat(status.exitCode()).isEqualTo(ExitCode.DAMAGED.code());
        });

    Files.delete(logs);
    await().until(() -> cluster.run("cluster status").exitCode() == 0);
  }

  @Test
  void volumeIsSalvagedWithoutLostExtentAfterConfirmation() throws Exception {
    cluster.lumeo("volume create frail 256M -O replicas=1,prefer-local=datanode-4");
    cluster.write("frail", 0, 1);
    assertThat(cluster.lumeo("cluster salvage frail")).contains("nothing was changed");
    cluster.nodes().stop("datanode-4");
    await()
        .untilAsserted(() ->
            assertThat(cluster.run("cluster status").output())
                .contains("1 extent cannot be read in frail"));
    for (var command : List.of("cluster status", "cluster status -o json", "client status")) {
      assertThat(cluster.run(command).exitCode()).as(command).isEqualTo(ExitCode.DAMAGED.code());
    }

    assertThat(cluster.refused(ExitCode.USAGE, "cluster salvage frail --discard"))
        .contains("permanently lost", "datanode-4", "--yes");
    assertThat(cluster.lumeo("cluster salvage frail --discard --yes"))
        .contains("1 extent of frail will be permanently lost");

    assertThat(cluster.read("frail", 0)).isZero();
    assertThat(cluster.lumeo("volume list")).containsPattern("frail .* salvaged");
    cluster.nodes().start("datanode-4");
    cluster.nodes().awaitReady();
  }

  @Test
  void theAddressOfAVolumeToSalvageMayNameItsCluster() {
    cluster.lumeo("volume create whole 256M");
    var around = cluster.nodes().directory().getParent();

    var named = LumeoInProcess.run("cluster salvage DIR/c:whole", around);
    var twice =
        LumeoInProcess.run(
            "cluster salvage DIR/c:whole --credentials " + cluster.nodes().credentials(), around);

    assertThat(named.exitCode()).as(named.output()).isZero();
    assertThat(named.output()).contains("c:whole has a replica; nothing was changed");
    assertThat(twice.exitCode()).isEqualTo(ExitCode.USAGE.code());
    assertThat(twice.output()).contains("both specify a cluster");
  }

  @Test
  void repairIsLimitedAndARebalanceAndAScrubEnd() throws Exception {
    cluster.lumeo("volume create db 1G");
    cluster.write("db", 0, 1);

    cluster.lumeo("cluster repair --limit 10M");
    assertThat(cluster.run("cluster status").output()).contains("limited to 10 MiB a second");
    assertThat(cluster.lumeo("cluster repair --limit 0")).contains("unlimited");
    assertThat(cluster.lumeo("cluster repair")).contains("every extent has all its replicas");
    assertThat(cluster.lumeo("cluster rebalance")).contains("are balanced");
    assertThat(cluster.lumeo("cluster rebalance --stop")).contains("stopped");
    assertThat(cluster.lumeo("cluster scrub")).containsPattern("datanode-\\d +idle +\\d+ KiB +0");
    assertThat(cluster.lumeo("cluster scrub datanode-1 --stop")).contains("idle");
  }

  @Test
  void withoutAMajorityAnswersAreMarkedAsOld() throws Exception {
    cluster.lumeo("volume create db 1G");
    cluster.lumeo("client upload /dev/null empty");
    var leader =
        Objects.requireNonNull(
            await().until(() -> cluster.administration().status().leader(), Objects::nonNull));
    var others =
        Stream.of("master-1", "master-2", "master-3")
            .filter(master -> !master.equals(leader))
            .toList();
    for (var master : others) {
      cluster.nodes().stop(master);
    }
    try {
      assertThat(cluster.lumeo("volume list")).contains("may be old").containsPattern("db +volume");
      assertThat(cluster.lumeo("client list")).contains("may be stale", "empty");
      assertThat(cluster.run("doctor").output())
          .contains("CRITICAL", "no quorum of masters", "Start any masters that are stopped");
    } finally {
      for (var master : others) {
        cluster.nodes().start(master);
      }
    }
  }
}
