package io.lumeo.compatibility.containers;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.compatibility.EncryptedVolumeScenario;
import io.lumeo.compatibility.LumeoUpProcess;
import io.lumeo.testing.ExternalTool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The volume plug-in with a real Docker engine. Needs root.
@Tag("plugins")
class DockerPluginIT {
  private static final String DRIVER = "lumeo-test-" + ProcessHandle.current().pid();
  private static final Path SOCKET = Path.of("/run/docker/plugins", DRIVER + ".sock");

  @TempDir private static Path scratch;
  private static Path pool;
  private static LumeoUpProcess server;
  private static PluginProcess plugin;
  private static ExternalTool.Background engine;

  @BeforeAll
  static void start() throws IOException {
    pool = scratch.resolve("pool");
    // The engine has its own mount namespace, and must see the plug-in's mounts there.
    var mounts = Files.createDirectory(scratch.resolve("mounts"));
    ExternalTool.named("mount")
        .run("--types=tmpfs", "--make-shared", "tmpfs", mounts)
        .expectSuccess();
    server = LumeoUpProcess.in(pool);
    plugin =
        new PluginProcess("docker-plugin", "--dir", pool, "--socket", SOCKET, "--mounts", mounts);
    var config = Files.writeString(scratch.resolve("daemon.json"), "{}");
    engine =
        ExternalTool.of(ContainerEngines.isolated(scratch))
            .start(
                "dockerd",
                "--iptables=false",
                "--bridge=none",
                "--storage-driver=vfs",
                "--config-file=" + config,
                "--data-root=" + scratch.resolve("docker"),
                "--exec-root=" + scratch.resolve("exec"),
                "--pidfile=" + scratch.resolve("pid"),
                "--host=unix://" + scratch.resolve("docker.sock"))
            .await(() -> docker("info").exit() == 0);
    docker("load", "--input", BusyboxImage.build(scratch.resolve("image"))).expectSuccess();
  }

  @AfterAll
  static void stop() throws IOException {
    engine.close();
    plugin.close();
    server.close();
    Files.deleteIfExists(SOCKET);
    ExternalTool.named("umount").run("--recursive", scratch.resolve("mounts")).expectSuccess();
  }

  private static ExternalTool.Result docker(Object... arguments) {
    return ExternalTool.named("docker")
        .with("DOCKER_HOST", "unix://" + scratch.resolve("docker.sock"))
        .run(arguments);
  }

  private static ExternalTool.Result create(String name, String... options) {
    var arguments = new ArrayList<>(List.of("volume", "create", "--driver", DRIVER, name));
    Stream.of(options).forEach(option -> arguments.add("--opt=" + option));
    return docker(arguments.toArray());
  }

  private static String shell(String volume, String script) {
    return docker(
            "run",
            "--rm",
            "--network=none",
            "-v",
            volume + ":/data",
            BusyboxImage.NAME,
            "sh",
            "-ec",
            script)
        .expectSuccess()
        .stdout();
  }

  @Test
  void volumeIsClonedFromASnapshot() {
    create("db", "size=400M", "fs=xfs").expectSuccess();
    shell("db", "echo monday >/data/day");
    server.run("snapshot", "create", "db", "monday").expectSuccess();
    shell("db", "echo tuesday >/data/day");

    create("test", "size=1G", "from=db@monday", "max-bandwidth=1G").expectSuccess();
    assertThat(server.run("volume", "show", "test").stdout()).contains("max-bandwidth=1G");

    assertThat(
            shell("test", "cat /data/day; dd if=/dev/zero of=/data/large bs=1M seek=900 count=1"))
        .isEqualTo("monday\n");
    assertThat(docker("volume", "ls", "--quiet").stdout().lines())
        .contains("db", "test")
        .doesNotContain("vol0");
    assertThat(PluginProcess.proxies(pool)).isEmpty();
    docker("volume", "rm", "db", "test").expectSuccess();
    assertThat(server.run("volume", "list").stdout()).doesNotContain("docker");
  }

  @Test
  void volumeStaysMountedThroughACopyAndARestart() {
    create("live", "size=64M").expectSuccess();
    docker("run", "--detach", "--name=web", "--network=none", "-v", "live:/data", BusyboxImage.NAME)
        .expectSuccess();
    docker("cp", scratch.resolve("daemon.json"), "web:/data/copied").expectSuccess();
    plugin.restart();
    shell("live", "echo other >/data/other");

    assertThat(docker("exec", "web", "ls", "/data").expectSuccess().stdout())
        .isEqualTo("copied\nother\n");
    assertThat(scratch.resolve("mounts/live.mount/copied")).exists();
    docker("rm", "--force", "web").expectSuccess();
    assertThat(PluginProcess.proxies(pool)).isEmpty();
    docker("volume", "rm", "live").expectSuccess();
  }

  /// A killed engine never sends the `Unmount` for this call.
  @Test
  void volumeThatACrashedEngineLeftMountedCanBeReleased() {
    create("left", "size=16M", "fs=xfs").expectSuccess();
    ExternalTool.named("curl")
        .run(
            "-f",
            "--unix-socket",
            SOCKET,
            "--json",
            "{\"Name\":\"left\",\"ID\":\"gone\"}",
            "http://localhost/VolumeDriver.Mount")
        .expectSuccess();
    docker(
            "run",
            "--detach",
            "--name=user",
            "--network=none",
            "-v",
            "left:/data",
            BusyboxImage.NAME)
        .expectSuccess();
    assertThat(server.run("volume", "umount", "left").expectExit(7).stderr())
        .contains("in use at /data");
    docker("rm", "--force", "user").expectSuccess();

    server.run("volume", "umount", "left").expectSuccess();

    shell("left", "touch /data/again");
    assertThat(PluginProcess.proxies(pool)).isEmpty();
    docker("volume", "rm", "left").expectSuccess();
  }

  @Test
  void containerWaitsForAServerThatStartsLater() throws IOException {
    create("late", "size=64M").expectSuccess();
    server.stop();

    var container =
        CompletableFuture.supplyAsync(
            () -> shell("late", "echo started"), Thread::startVirtualThread);
    plugin.awaitLogged("waiting for");
    server = server.restart();

    assertThat(container.join()).isEqualTo("started\n");
    docker("volume", "rm", "late").expectSuccess();
  }

  @Test
  void badOptionsAreExplainedAndCreateNothing() {
    assertThat(create("bad", "size=10XB").stderr())
        .contains("invalid option 'size'", "unknown unit");
    assertThat(create("bad", "from=nothing").stderr()).contains("nothing does not exist");
    assertThat(create("bad", "from=vol0", "size=1M").stderr()).contains("omit 'size'");
    assertThat(create("bad", "max-bandwidth=fast").stderr())
        .contains("invalid max-bandwidth: 'fast' is not a size");
    assertThat(create("bad", "fs=ntfs").stderr()).contains("use ext4 or xfs");
    assertThat(create("bad", "tpyo=1").stderr()).contains("tpyo");
    assertThat(create("vol0").stderr()).contains("already exists");
    assertThat(server.run("volume", "list").stdout()).doesNotContain("bad");
  }

  @Test
  void keyFileEncryptsAVolumeAndItsClones() throws IOException {
    create("secret", "size=32M", "key-file=" + EncryptedVolumeScenario.key(scratch, 'a'))
        .expectSuccess();
    shell("secret", "echo '%s' >/data/note".formatted(EncryptedVolumeScenario.PLAINTEXT));
    create("secret-clone", "from=secret").expectSuccess();

    assertThat(shell("secret-clone", "cat /data/note")).contains(EncryptedVolumeScenario.PLAINTEXT);
    EncryptedVolumeScenario.expectNoSecretIn(pool);
    docker("volume", "rm", "secret", "secret-clone").expectSuccess();
  }
}
