package io.lumeo.compatibility.vm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.Launcher;
import io.lumeo.testing.rig.NamespaceMachines;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// NBD over TLS between network namespaces, with QEMU, libnbd, a guest and hostile clients.
@Nightly
@Tag("nbd")
@Tag("service")
class RemoteAccessIT {
  /// Creates `server` and `client` with RSA certificates from an intermediate CA.
  private static final String EXTERNAL_CA =
      """
      set -e; mkdir "$0"; cd "$0"; mkdir server client
      new() { f=$1; shift; openssl req -x509 -newkey rsa:2048 -nodes -days 9 -keyout $f-key.pem -out $f-cert.pem "$@"; }
      new ca -subj /CN=root
      new issuer -subj /CN=issuer -CA ca-cert.pem -CAkey ca-key.pem
      for role in server client; do
        new $role/$role -subj /CN=$role -CA issuer-cert.pem -CAkey issuer-key.pem -addext basicConstraints=CA:false \\
          -addext extendedKeyUsage=${role}Auth -addext subjectAltName=IP:$1
        cat ca-cert.pem issuer-cert.pem >$role/ca-cert.pem
      done
      """;

  @TempDir Path directory;
  private NamespaceMachines machines;
  private NamespaceMachines.Machine storage;
  private ExternalTool onServer;
  private ExternalTool onClient;
  private ExternalTool.Background server;

  @BeforeEach
  void start() {
    machines = new NamespaceMachines(directory);
    storage = machines.add("storage");
    onServer =
        ExternalTool.of(storage.enter()).with(Launcher.OPTIONS_VARIABLE, Launcher.SHORT_LIVED);
    onClient = ExternalTool.of(machines.add("client").enter());
    startServer();
  }

  @AfterEach
  void stop() {
    try (var _ = machines) {
      server.close();
    }
  }

  @Test
  void clientsCopyAVolumeWhileHostileOnesAreRefused() throws Exception {
    var image = directory.resolve("image");
    var content = new byte[32 << 20];
    new Random(1).nextBytes(content);
    Files.write(image, content);
    var export = grant("web1", directory.resolve("web, 1"));
    assertThat(export.path("addresses").path(0).asString())
        .isEqualTo("nbds://%s:10809/vol0".formatted(storage.address()));

    var sockets = new ArrayList<Socket>();
    try {
      for (int i = 0; i < 300; i++) {
        sockets.add(stalledHandshake());
      }
      onClient.run("nbdcopy", image, export.path("libnbd").asString()).expectSuccess();
      compare(image, export, storage.address()).expectSuccess();
      for (var socket : sockets) {
        awaitClosed(socket);
      }
    } finally {
      for (var socket : sockets) {
        socket.close();
      }
    }

    checkRefusals();
    var moved = storage.address() + "00";
    onServer.run("ip", "address", "add", moved + "/24", "dev", "eth0").expectSuccess();
    compare(image, export, moved).expectSuccess();
    compare(image, export, moved + ",tls-hostname=nas.example").expectExit(2);
    server.close();
    startServer("--nbd-name", "nas.example");
    compare(image, export, moved + ",tls-hostname=nas.example").expectSuccess();
  }

  @Test
  void externalCaReplacesThePoolsWithoutARestart() {
    var own = directory.resolve("own");
    grant("old", own);
    var external = externalCa();
    onServer
        .run("cp", "-rT", external.resolve("server"), pool().resolve("nbd-tls"))
        .expectSuccess();

    assertThat(size(external.resolve("client")).expectExit(1).stderr()).contains("policy");
    grant("web1", external.resolve("client"));
    size(external.resolve("client")).expectSuccess();
    qemuInfo(external.resolve("client")).expectSuccess();
    size(own).expectExit(1);
    assertThat(
            lumeo(
                    "volume",
                    "grant",
                    "vol0",
                    "--client",
                    "new",
                    "--credentials",
                    directory.resolve("new"))
                .stderr())
        .contains("external CA");
    assertThat(lumeo("doctor").stdout())
        .contains("certificate of the server expires", "certificate of client web1 expires");
  }

  /// QEMU reads its certificate only once (apache/cloudstack#9718).
  @Test
  void guestReconnectsWithItsExpiredCertificateAfterARenewal() throws IOException {
    LibvirtDaemon.allowTraversal(directory);
    try (var libvirt = LibvirtDaemon.start(directory.resolve("libvirt"))) {
      var credentials = libvirt.nbdCredentials();
      onClient.run("chown", LibvirtDaemon.QEMU_USER, credentials).expectSuccess();
      var export = grant("host1", credentials, "--valid-for", "100s");
      var expired = Instant.now().plusSeconds(101);
      libvirt.create("guest", export.path("libvirt").asString()).expectSuccess();
      grant("host1", credentials, "--renew");
      var guest = new VirtualMachine(libvirt, "guest");
      guest.awaitAgent();
      await().atMost(TestTimeouts.LONG_JOB).until(() -> Instant.now().isAfter(expired));

      guest.startWorkload("vda");
      guest.awaitWrites("vda", 30);
      server.kill();
      startServer();
      guest.awaitWrites("vda", 30);
      guest.verifyWorkload("vda");
      assertThat(guest.state()).isEqualTo("running (booted)");
    }
  }

  @Test
  void aGuestMigratesAndGrowsButCannotReturnAfterAFailover() throws IOException {
    LibvirtDaemon.allowTraversal(directory);
    try (var one = LibvirtDaemon.start(directory.resolve("one"));
        var two = LibvirtDaemon.start(directory.resolve("two"))) {
      onClient
          .run("chown", LibvirtDaemon.QEMU_USER, one.nbdCredentials(), two.nbdCredentials())
          .expectSuccess();
      grant("two", two.nbdCredentials());
      var disk =
          grant("one", one.nbdCredentials())
              .path("libvirt")
              .asString()
              .replace(" error_policy='stop'", " cache='none'");
      two.boot("guest", disk).shell("echo first | dd of=/dev/vda conv=fsync");
      two.virsh(
              "migrate",
              "--live",
              "--listen-address=127.0.0.1",
              "--migrateuri=tcp://127.0.0.1",
              "guest",
              one.uri())
          .expectSuccess();
      var stale = new VirtualMachine(one, "guest");
      stale.shell("echo moved | dd of=/dev/vda conv=fsync");
      lumeo("volume", "resize", "vol0", "2T", "--domain", "guest", "--connect", one.uri())
          .expectSuccess();
      await().until(() -> stale.shell("blockdev --getsize64 /dev/vda").equals("" + (2L << 40)));

      // The first hypervisor loses its connection, and is silent during the failover.
      one.virsh("suspend", "guest").expectSuccess();
      server.kill();
      startServer();
      assertThat(lumeo("volume", "show", "vol0").stdout()).contains("one@").doesNotContain("two@");
      assertThat(lumeo("volume", "detach", "vol0", "--force", "--yes").expectSuccess().stderr())
          .contains("--unblock");
      var successor = two.boot("guest", disk);
      successor.shell("echo newer | dd of=/dev/vda conv=fsync");
      one.virsh("resume", "guest").expectSuccess();

      assertThat(
              stale.shell(
                  "echo stale | dd of=/dev/vda bs=4k conv=sync oflag=direct || echo refused"))
          .contains("refused");
      assertThat(successor.shell("echo 3 >/proc/sys/vm/drop_caches; head -c 5 /dev/vda"))
          .isEqualTo("newer");
      stale.close();
      lumeo("volume", "detach", "vol0", "--unblock").expectSuccess();
      assertThat(lumeo("volume", "show", "vol0").stdout()).contains("two@").doesNotContain("one@");
    }
  }

  private void checkRefusals() throws IOException {
    assertThat(
            onClient
                .run("qemu-img", "info", "nbd://%s/vol0".formatted(storage.address()))
                .expectExit(1)
                .stderr())
        .contains("TLS");

    var revoked = directory.resolve("revoked");
    var export = grant("revoked", revoked, "--read-only");
    onClient
        .run(
            "sh",
            "-c",
            "echo quit | qemu-system-x86_64 -S -display none -nodefaults -monitor stdio -object \"$0\" -drive \"$1\"",
            export.path("qemuObject").asString(),
            export.path("qemu").asString())
        .expectSuccess();
    assertThat(
            onClient
                .run("nbdcopy", directory.resolve("image"), export.path("libnbd").asString())
                .expectExit(1)
                .stderr())
        .contains("read-only");
    lumeo("volume", "revoke", "vol0", "--client", "revoked").expectSuccess();
    assertThat(qemuInfo(revoked).expectExit(1).stderr())
        .contains("this certificate has no access to 'vol0'");

    var ca = Files.readString(revoked.resolve("ca-cert.pem"));
    var anonymous = Files.createDirectory(directory.resolve("anonymous"));
    Files.writeString(anonymous.resolve("ca-cert.pem"), ca);
    var foreign = externalCa().resolve("client");
    Files.writeString(foreign.resolve("ca-cert.pem"), ca, StandardOpenOption.APPEND);
    for (var hostile : List.of(anonymous, foreign)) {
      assertThat(qemuInfo(hostile).expectExit(1).stderr())
          .containsPattern("server reported: .*certificate");
    }
  }

  /// Sends the client flags, `NBD_OPT_STARTTLS` and the beginning of a TLS record.
  private Socket stalledHandshake() throws IOException {
    var socket = new Socket(storage.address(), 10809);
    socket.setSoTimeout((int) TestTimeouts.HANG.toMillis());
    socket
        .getOutputStream()
        .write(HexFormat.of().parseHex("0000000149484156454f50540000000500000000160303"));
    return socket;
  }

  private static void awaitClosed(Socket socket) throws IOException {
    try {
      socket.getInputStream().readAllBytes();
    } catch (SocketException _) {
      // A connection that is closed with unread input is reset.
    }
  }

  private ExternalTool.Result compare(Path image, JsonNode export, String host) {
    return onClient.run(
        "qemu-img",
        "compare",
        "--object",
        export.path("qemuObject").asString(),
        "--image-opts",
        "driver=file,filename=" + image,
        "driver=nbd,export=vol0,tls-creds=lumeo-tls,host=" + host);
  }

  private ExternalTool.Result qemuInfo(Path credentials) {
    return onClient.run(
        "qemu-img",
        "info",
        "--object",
        "tls-creds-x509,id=t,endpoint=client,dir=" + credentials,
        "--image-opts",
        "driver=nbd,export=vol0,tls-creds=t,host=" + storage.address());
  }

  private ExternalTool.Result size(Path credentials) {
    return onClient.run(
        "nbdinfo",
        "--size",
        "nbds://%s/vol0?tls-certificates=%s".formatted(storage.address(), credentials));
  }

  private Path externalCa() {
    var path = directory.resolve("external");
    onClient.run("sh", "-c", EXTERNAL_CA, path, storage.address()).expectSuccess();
    return path;
  }

  private JsonNode grant(String client, Path credentials, Object... options) {
    var arguments =
        new ArrayList<Object>(
            List.of(
                "volume",
                "grant",
                "vol0",
                "--client",
                client,
                "--credentials",
                credentials,
                "--output",
                "json"));
    arguments.addAll(List.of(options));
    return JsonMapper.shared()
        .readTree(lumeo(arguments.toArray()).expectSuccess().stdout())
        .path("export");
  }

  private ExternalTool.Result lumeo(Object... arguments) {
    return onServer
        .with("LUMEO_DIR", pool().toString())
        .run(Stream.concat(Stream.of(Launcher.path()), Stream.of(arguments)).toArray());
  }

  private void startServer(Object... options) {
    server =
        onServer.start(
            Stream.concat(
                    Stream.of(Launcher.path(), "up", pool(), "--nbd", "0.0.0.0:10809"),
                    Stream.of(options))
                .toArray());
    server.await(() -> server.output().contains("Ctrl-C"));
  }

  private Path pool() {
    return storage.disk().resolve("pool");
  }
}
