package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.cluster.node.InProcessCluster;
import io.lumeo.cluster.node.NodeConfiguration;
import io.lumeo.common.json.Json;
import io.lumeo.http.TlsCertificateFiles;
import io.lumeo.nbd.NbdControlRequest;
import io.lumeo.nbd.NbdControlRequest.RequestedHolder;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.pools.PoolHandle;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.RecordCopy;
import io.lumeo.testing.Slow;
import io.lumeo.thin.volume.PoolFiles;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Grants to NBD clients with certificates, on a pool, on a cluster and through the REST API.
@Slow
class RemoteAccessTest {
  private static final MemorySegment DATA = MemorySegment.ofArray(new byte[512]);

  @TempDir Path directory;
  @TempDir Path clients;
  private Function<String, LumeoProcess.Outcome> cli;
  private List<InetSocketAddress> servers;

  @Test
  void pool() throws Exception {
    try (var server = LumeoServer.start(ServerOptions.onFreePorts(directory))) {
      cli = command -> LumeoInProcess.run(command + " --dir DIR", directory);
      servers = List.of(server.nbdAddress().orElseThrow());
      checkContract();

      var exports = new PoolNbdExports(server.volumes().volumes());
      try (var export = exports.openGranted(exports.grants().getFirst(), false)) {
        assertThat(export.context("lumeo:since:monday")).isNull();
      }
    }
    assertThat(lumeo("volume grant b --client offline --credentials CLIENTS/offline"))
        .contains("--nbd 0.0.0.0:10809");

    cli = command -> LumeoInProcess.run(command + " --dir DIR/second", directory);
    lumeo("pool create --data-size 64M");
    lumeo("volume create a 1M");
    assertThat(refused("volume grant a --client offline --credentials CLIENTS/offline"))
        .contains("another CA");
  }

  @Test
  void clusterWithTwoGateways() throws Exception {
    var nodes = InProcessCluster.start(directory.resolve("cluster"), 1, 3, 2);
    try (var cluster = ClusterFixture.of(nodes, directory)) {
      for (var name : List.of("gateway-1", "gateway-2")) {
        var node = nodes.layout().node(name);
        var role =
            RecordCopy.of((NodeConfiguration.GatewayConfig) node.role())
                .set(NodeConfiguration.GatewayConfig::nbdAddress)
                .to(new InetSocketAddress("127.0.0.1", 0))
                .build();
        nodes.stop(name);
        nodes.start(node.withRole(role));
      }
      cli = cluster::run;
      servers =
          await().until(cluster.administration()::nbdListeners, all -> all.size() == 2).stream()
              .map(it ->
                  new InetSocketAddress(
                      "127.0.0.1", URI.create("nbds://" + it.address()).getPort()))
              .toList();
      checkContract();
    }
  }

  @Test
  void restReturnsThePrivateKeyOnceAndStoresItNowhere() throws Exception {
    try (var server = new ServerFixture(directory)) {
      var volume = "/api/v1/systems/local/volumes/vol0";
      var request = "{\"kind\": \"client\", \"name\": \"web1\"}";
      assertThat(server.own("POST", volume + "/grant?dryRun=true", request).body())
          .contains("web1")
          .doesNotContain("PRIVATE KEY");
      var first = server.create("POST", volume + "/grant", request, "Idempotency-Key", "1");
      var key = (String) Json.at(ServerFixture.tree(first.body()), "files", "client-key.pem");

      assertThat(server.create("POST", volume + "/grant", request, "Idempotency-Key", "1").body())
          .doesNotContain("PRIVATE KEY");
      assertThat(server.create("GET", volume + "/grants", "").body())
          .contains("web1", "nbds://127.0.0.1:");
      assertThat(
              ExternalTool.named("grep")
                  .run(
                      "-rlF",
                      "--exclude=" + PoolFiles.in(directory).data().getFileName(),
                      "--exclude=" + PoolFiles.in(directory).metadata().getFileName(),
                      "-e",
                      key.lines().toList().get(1),
                      directory)
                  .stdout())
          .isEmpty();
      var forged =
          "{\"tags\": [\"lumeo.grant-client=x:rw:%s:9999999999\"]}".formatted("a".repeat(64));
      assertThat(server.own("PATCH", volume, forged).body()).contains("is reserved");

      var certificate = Json.at(ServerFixture.tree(first.body()), "files", "client-cert.pem");
      var renewal =
          Json.writeString(
              Map.of("kind", "client", "name", "web1", "renew", true, "certificate", certificate));
      assertThat(server.create("POST", volume + "/grant", renewal).body())
          .contains("BEGIN CERTIFICATE")
          .doesNotContain("PRIVATE KEY");
      server.create("POST", volume + "/revoke", request);
      assertThat(server.create("GET", volume + "/grants", "").body()).doesNotContain("web1");
    }
  }

  @Test
  void restDetachesAndUnblocksAGuest() throws Exception {
    try (var server = new ServerFixture(directory);
        var guest =
            NbdClient.connect(
                UnixDomainSocketAddress.of(directory.resolve("nbd.sock")), "reconnect/vol0")) {
      var volume = "/api/v1/systems/local/volumes/vol0";
      await().until(() -> server.create("GET", volume, "").field("attachedBy").contains("(guest)"));
      server.create("POST", volume + "/detach?dryRun=true", "");
      guest.write(0, DATA);

      server.create("POST", volume + "/detach", "");

      assertThatThrownBy(() -> guest.write(0, DATA)).isInstanceOf(IOException.class);
      assertThat(server.create("GET", volume, "").field("blocked")).contains("local@");
      server.create("POST", volume + "/unblock", "");
      assertThat(server.create("GET", volume, "").field("blocked")).isEqualTo("[]");
    }
  }

  private void checkContract() throws Exception {
    for (var volume : List.of("a", "b", "private")) {
      lumeo("volume create %s 256M".formatted(volume));
    }
    assertThat(refused("volume grant a --client web1")).contains("--credentials");
    refused("volume grant a --client web1 --credentials CLIENTS/web1 --dry-run");
    assertThat(clients).isEmptyDirectory();
    assertThat(
            lumeo(
                "volume grant a --client web1 --credentials CLIENTS/web1 --valid-for 2d --output json"))
        .contains("client-key.pem")
        .doesNotContain("PRIVATE KEY");
    var tls = credentials("web1");
    lumeo("volume grant b --client web1 --credentials CLIENTS/web1 --read-only");
    assertThat(refused("volume grant a --client web2 --credentials CLIENTS/web1"))
        .contains("belong to client web1");
    assertThat(refused("volume grant a --client web1 --credentials CLIENTS/other"))
        .contains("other credentials");

    checkOnlyGrantsOpen(tls);
    checkRenewal(tls);
    checkRevocation(tls);
  }

  private void checkOnlyGrantsOpen(SSLContext tls) {
    lumeo("snapshot create a monday");
    lumeo("volume clone a@monday copy");
    var uuid =
        String.valueOf(
            Json.at(ServerFixture.tree(lumeo("volume show private --output json")), "uuid"));
    for (var name :
        List.of(
            "",
            "private",
            uuid,
            uuid + "#1",
            "copy",
            "monday",
            "a@monday",
            "missing",
            "reconnect/private",
            "trim-zeroes/private",
            PoolHandle.INCOMPLETE_EXPORT_PREFIX + "private")) {
      assertDenied(name, tls);
    }
  }

  private void checkRenewal(SSLContext old) throws Exception {
    assertThat(cli.apply("doctor").output()).contains("NBD certificate of client web1 expires");
    try (var open = connect("reconnect/a", old)) {
      lumeo("volume grant b --client web1 --credentials CLIENTS/web1 --renew");
      open.write(0, DATA);
    }
    assertThat(cli.apply("doctor").output()).doesNotContain("NBD certificate");
    for (var tls : List.of(old, credentials("web1"))) {
      try (var reader = connect("reconnect/b", tls)) {
        assertThat(reader.isReadOnly()).isTrue();
      }
    }
  }

  private void checkRevocation(SSLContext tls) throws Exception {
    try (var writer = connect("a", tls);
        var first = connect("b", tls);
        var second = NbdClient.connect(servers.getLast(), "b", tls)) {
      lumeo("volume grant a --client web1 --read-only");
      awaitDisconnected(writer);
      first.read(0, DATA);
      assertThat(lumeo("volume revoke a --client web1")).contains("keeps 1 other volume");
      second.read(0, DATA);
      lumeo("volume revoke a --client web1 --all-volumes");
      awaitDisconnected(first);
      awaitDisconnected(second);
    }

    await().untilAsserted(() -> lumeo("snapshot rollback a@monday --yes"));
    assertDenied("a", tls);
    lumeo("volume grant a --client web1 --credentials CLIENTS/web1");
    assertDenied("a", tls);
    lumeo("volume rename a renamed");
    attach("one", credentials("web1"));

    lumeo("volume grant renamed --client log --credentials CLIENTS/log --read-only");
    attach("two", credentials("log"));
    assertThat(refused("volume detach renamed --force --yes")).contains("--client");
    lumeo("volume revoke renamed --client log");
    assertThat(lumeo("volume show renamed")).contains("web1@one").doesNotContain("log@two");
    lumeo("volume detach renamed --force --yes --client web1");
    assertThat(lumeo("volume show renamed")).doesNotContain("web1@one");
  }

  private void assertDenied(String export, SSLContext tls) {
    assertThatThrownBy(() -> connect(export, tls)).hasMessageContaining("has no access");
  }

  private static void awaitDisconnected(NbdClient client) {
    await()
        .untilAsserted(
            () -> assertThatThrownBy(() -> client.read(0, DATA)).isInstanceOf(IOException.class));
  }

  private void attach(String host, SSLContext tls) throws IOException {
    var holder = new RequestedHolder(host, false, host, host, null);
    var request = new NbdControlRequest(NbdControlRequest.Operation.ATTACH, "renamed", holder);
    var _ = NbdClient.control(servers.getFirst(), request, tls, null);
  }

  private NbdClient connect(String export, SSLContext tls) throws IOException {
    return NbdClient.connect(servers.getFirst(), export, tls);
  }

  private String lumeo(String command) {
    var outcome = cli.apply(command.replace("CLIENTS", clients.toString()));
    assertThat(outcome.exitCode()).as(outcome.output()).isZero();
    return outcome.output();
  }

  private String refused(String command) {
    var outcome = cli.apply(command.replace("CLIENTS", clients.toString()));
    assertThat(outcome.exitCode()).as(outcome.output()).isNotZero();
    return outcome.output();
  }

  private SSLContext credentials(String client) throws Exception {
    var files = clients.resolve(client);
    var own =
        new TlsCertificateFiles(files.resolve("client-cert.pem"), files.resolve("client-key.pem"))
            .readEntry();
    var store = KeyStore.getInstance("JKS");
    store.load(null, null);
    store.setKeyEntry("own", own.getPrivateKey(), new char[0], own.getCertificateChain());
    try (var in = Files.newInputStream(files.resolve("ca-cert.pem"))) {
      store.setCertificateEntry(
          "ca", CertificateFactory.getInstance("X.509").generateCertificate(in));
    }
    var keys = KeyManagerFactory.getInstance("SunX509");
    keys.init(store, new char[0]);
    var trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(store);
    var context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
    return context;
  }
}
