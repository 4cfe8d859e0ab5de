package io.lumeo.compatibility.mount;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.node.InProcessCluster;
import io.lumeo.cluster.node.LocalCluster;
import io.lumeo.cluster.node.NodeConfiguration;
import io.lumeo.compatibility.EncryptedVolumeScenario;
import io.lumeo.compatibility.ScriptLauncher;
import io.lumeo.nbd.server.NbdServer;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.RecordCopy;
import io.lumeo.testing.rig.Launcher;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Mounts volumes over TLS, from a network namespace that is connected to the server's by a veth
/// pair. Needs root.
@Tag("host")
@Tag("service")
@Tag("nbd")
@Tag("server")
@Tag("certificates")
class RemoteMountIT {
  private static final String FUNCTIONS =
      """
      export PATH='%s':$PATH:/usr/sbin net=%s uri=nbds://192.0.2.1/v
      on() { side=$1; shift; nsenter --net=/run/netns/$net-$side "$@"; }
      server() { on s lumeo "$@" --dir pool; }
      client() { on c lumeo "$@"; }
      refused() { text=$1; shift; if "$@" >error 2>&1; then exit 1; fi; cat error >&2; grep -q -e "$text" error; }
      link() { for it in s c; do on $it iptables $1 INPUT -i eth -j DROP; done; }
      set -x
      """;

  private final String net = "lumeo-" + UUID.randomUUID();
  @TempDir private Path scratch;
  private ExternalTool.Background server;

  @BeforeEach
  void connect() {
    sh(
        """
        ip netns add $net-s; ip netns add $net-c
        ip link add eth netns $net-s type veth peer eth netns $net-c
        on s ip address add 192.0.2.1/24 dev eth; on c ip address add 192.0.2.2/24 dev eth
        for it in s c; do on $it ip link set lo up; on $it ip link set eth up; done
        """);
  }

  @AfterEach
  void disconnect() {
    try {
      sh("for it in one two; do ! findmnt $it || client volume umount ./$it --force --yes; done");
    } finally {
      if (server != null) {
        server.close();
      }
      sh(
          "for it in s c; do kill -KILL $(ip netns pids $net-$it) || true; ip netns delete $net-$it; done");
    }
  }

  @Test
  void mountIsProtectedThroughARestartAndFencedByATakeover() throws IOException {
    mountPoolVolume();
    assertThat(sh("echo kept >one/f; server snapshot create v s 2>&1; server volume list"))
        .contains("attached by web@")
        .doesNotContain("crash-consistent");
    sh("server snapshot mount v@s two; grep -x kept two/f; server volume umount ./two");

    server.kill();
    sh("refused 'attached by web@' server snapshot rollback v@s -y");
    startServer();
    sh(
        """
        refused 'not permitted' qemu-io -f raw -c 'write 0 4k' 'nbd+unix:///v?socket=pool/nbd.sock'
        echo more >>one/f; sync -f one
        server volume grant v --client spare --credentials spare
        refused 'attached by web@.*--take-over' client volume mount $uri two --credentials spare
        client volume mount $uri two --credentials spare --take-over
        grep -x more two/f
        refused error dd if=/dev/zero of="$(findmnt -no SOURCE one)" bs=4k count=1 oflag=direct
        umount two
        while server volume list | grep 'attached by'; do sleep 1; done
        server snapshot rollback v@s -y
        """);
    assertThat(server.output()).contains("'v' is attached by web@");
  }

  /// As under libvirt, QEMU has no keepalive. The server's kernel acknowledges a request, and then
  /// forgets the connection without a word.
  @Test
  void guestNoticesAServerThatLostPower() throws IOException {
    startServer();
    sh(
        """
        server volume grant vol0 --client vm --credentials vm >/dev/null
        mkfifo commands; exec 3<>commands
        nsenter --net=/run/netns/$net-c qemu-io --object tls-creds-x509,id=tls,endpoint=client,dir=vm --image-opts \\
          driver=nbd,host=192.0.2.1,export=reconnect/vol0,tls-creds=tls,reconnect-delay=600 <&3 >guest 2>&1 &
        echo 'write -P 7 0 4k' >&3
        until grep wrote guest; do sleep 0.2; done
        kill -STOP %1$d
        while ps -Lo state= %1$d | grep -qv T; do sleep 0.2; done
        echo 'read -P 7 0 4k' >&3
        until on s ss -Htn state established | grep '^[1-9]' && on c ss -Htn state established | grep '^0 *0 '; do sleep 0.2; done
        link -A; kill -KILL %1$d
        while on s ss -Htn state established | grep 10809; do sleep 0.2; done
        link -D
        """
            .formatted(server.pid()));

    startServer();

    assertThat(sh("until grep 'read ' guest; do sleep 0.2; done; cat guest"))
        .contains("read 4096/4096")
        .doesNotContain("failed");
  }

  @Test
  @Nightly
  void mountSurvivesAMinuteWithoutNetworkAndAServerThatVanishes() throws IOException {
    mountPoolVolume();
    sh(
        """
        head -c 20M /dev/urandom >data
        link -A
        dd if=data of=one/f bs=1M conv=fsync & writer=$!
        sleep 60
        refused 'attached by web@' server volume rename v w
        refused 'attached by web@' server volume delete v -y
        refused 'attached by web@' server volume resize v 100M -y
        refused 'attached by web@' server volume mount v two
        link -D
        wait $writer
        dd if=one/f bs=1M iflag=direct | cmp - data
        """);

    // The server's kernel acknowledges a request, and then forgets the connection without a word.
    // It is a flushed write, because the page cache below a loop device can answer a direct read.
    sh(
        """
        kill -STOP %1$d
        while ps -Lo state= %1$d | grep -qv T; do sleep 0.2; done
        (dd if=data of=one/g bs=4k count=1 conv=fsync && touch finished) >/dev/null 2>&1 &
        until on s ss -Htnp state established | grep '^[1-9].*java'; do sleep 1; done
        sleep 1; link -A; kill -KILL %1$d; sleep 1; link -D
        """
            .formatted(server.pid()));
    startServer();
    sh("until [ -e finished ]; do sleep 1; done");
  }

  @Test
  @Nightly
  void mountGrowsAndIsReadByOthersAndReleasedByTheServer() throws IOException {
    mountPoolVolume();
    assertThat(
            sh(
                """
                echo kept >one/f; sync -f one
                server volume resize v 800M
                until [ $(df -m --output=size one | tail -1) -gt 700 ]; do sleep 1; done
                sync -f one
                server volume grant v --client reader --credentials reader --read-only
                refused 'mount a snapshot' on c mount.lumeo $uri two -o credentials=$PWD/reader
                server volume show v
                """))
        .contains("web@");
    sh(
        """
        refused 'attached by' server pool set read-only=true
        refused 'attached by .*--force' server volume detach v

        # No new connection is possible, but that of the proxy works.
        echo unflushed >one/g; mv web away
        client volume umount ./one
        server volume detach v --force --yes --client web

        server volume mount v one
        grep -x unflushed one/g
        server volume umount ./one

        on c mount.lumeo $uri two -o credentials=$PWD/reader
        grep -x kept two/f; findmnt -O ro two
        refused 'attached by reader@' server volume mount v one
        server volume mount v one --read-only
        server volume umount ./one
        server volume revoke v --client reader
        refused error dd if="$(findmnt -no SOURCE two)" of=/dev/null bs=4k count=1 iflag=direct
        client volume umount ./two
        server volume delete v -y
        """);
  }

  @Test
  @Nightly
  void failuresSayWhatToCorrect() throws IOException {
    startServer();
    sh(
        """
        server volume grant vol0 --client web --credentials web
        try() { refused "$1" client volume mount "$2" one --credentials "$3"; }
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=x -keyout key -out cert
        cp -r web ca; cp cert ca/ca-cert.pem
        cp -r web forged; cp cert forged/client-cert.pem; cp key forged/client-key.pem
        try 'cannot read .*client-cert.pem' $uri missing
        try 'was not issued by the CA' $uri ca
        try 'no certificate from this server.*of a grant' $uri forged
        try "no access to 'v'" $uri web
        try 'cannot reach 192.0.2.1:1:' nbds://192.0.2.1:1/v web
        refused 'does not match that address' on s lumeo volume mount nbds://127.0.0.9/v one --credentials web
        """);
  }

  /// The cluster runs in this process, so its clients use the loopback address.
  @Test
  @Nightly
  void mountOfAClusterVolumeSurvivesItsGatewayAndMovesToAnother() throws IOException {
    try (var cluster = InProcessCluster.start(scratch.resolve("cluster"), 1, 3, 2)) {
      var first = LocalCluster.randomLoopback();
      var second = LocalCluster.randomLoopback();
      restartGateway(cluster, "gateway-1", first);
      restartGateway(cluster, "gateway-2", second);
      var settings =
          "export LUMEO_DIR=$PWD/cluster; first=nbds://%s/v second=nbds://%s/v\n"
              .formatted(first, second);
      sh(
          settings
              + """
              lumeo volume create v 400M
              for it in web spare; do lumeo volume grant v --client $it --credentials $it; done
              lumeo volume mount $first one --credentials web --fs xfs
              """);
      restartGateway(cluster, "gateway-1", first);
      sh(
          settings
              + """
              lumeo volume list | grep 'attached by web@'
              refused 'attached by web@' lumeo volume delete v -y
              refused 'attached by web@' lumeo volume mount $second two --credentials spare
              lumeo volume resize v 800M
              until [ $(df -m --output=size one | tail -1) -gt 700 ]; do sleep 1; done
              echo kept >one/f; sync -f one
              lumeo volume mount $second two --credentials spare --take-over
              grep -x kept two/f
              refused error dd if=/dev/zero of="$(findmnt -no SOURCE one)" bs=4k count=1 oflag=direct
              lumeo volume umount $first; lumeo volume umount $second
              lumeo volume delete v -y
              """);
    }
  }

  private static void restartGateway(InProcessCluster cluster, String name, String host)
      throws IOException {
    var node = cluster.layout().node(name);
    var role =
        RecordCopy.of((NodeConfiguration.GatewayConfig) node.role())
            .set(NodeConfiguration.GatewayConfig::nbdAddress)
            .to(new InetSocketAddress(host, NbdServer.DEFAULT_PORT))
            .build();
    cluster.stop(name);
    cluster.start(node.withRole(role));
    cluster.awaitReady();
  }

  @Test
  @Nightly
  void encryptedVolumeIsMountedAndGetsANewKey() throws IOException {
    startServer();
    EncryptedVolumeScenario.key(scratch, 'a');
    EncryptedVolumeScenario.key(scratch, 'b');
    sh(
        """
        server volume create v 64M --encrypt --key-file a.key
        server volume grant v --client web --credentials web
        refused 'is encrypted' client volume mount $uri one --credentials web --fs ext4
        client volume mount $uri one --credentials web --fs ext4 --key-file a.key
        client volume change-key $uri --credentials web --key-file a.key --new-key-file b.key
        echo '%s' >one/f; sync -f one
        client volume umount ./one
        on c mount.lumeo $uri one -o credentials=$PWD/web,key-file=$PWD/b.key
        test -s one/f
        """
            .formatted(EncryptedVolumeScenario.PLAINTEXT));
    EncryptedVolumeScenario.expectNoSecretIn(scratch.resolve("pool"));
  }

  private void mountPoolVolume() throws IOException {
    startServer();
    sh(
        """
        server volume create v 400M
        server volume grant v --client web --credentials web
        client volume mount $uri one --credentials web --fs xfs
        """);
  }

  private void startServer() throws IOException {
    var ready = scratch.resolve("pool/server.json");
    if (server != null) {
      server.close();
    }
    Files.deleteIfExists(ready);
    server =
        ExternalTool.named("nsenter")
            .with(Launcher.OPTIONS_VARIABLE, Launcher.SHORT_LIVED)
            .start(
                "--net=/run/netns/" + net + "-s",
                Launcher.path(),
                "up",
                scratch.resolve("pool"),
                "--nbd",
                "0.0.0.0:10809",
                "--rest",
                "0",
                "--verbose");
    server.await(() -> Files.exists(ready));
  }

  private String sh(String script) {
    return ExternalTool.named("env")
        .within(Duration.ofMinutes(5))
        .run(
            "-C",
            scratch,
            "sh",
            "-ec",
            FUNCTIONS.formatted(ScriptLauncher.searchPath(scratch), net) + script)
        .expectSuccess()
        .stdout();
  }
}
