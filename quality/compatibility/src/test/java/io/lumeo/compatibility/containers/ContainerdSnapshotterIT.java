package io.lumeo.compatibility.containers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.compatibility.LumeoUpProcess;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.PrivateMountNamespace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The snapshotter with a real containerd. Needs root.
@Tag("plugins")
class ContainerdSnapshotterIT {
  @TempDir private Path scratch;
  private Path pool;
  private LumeoUpProcess server;
  private PluginProcess snapshotter;
  private ExternalTool.Background containerd;

  @BeforeEach
  void start() throws IOException {
    pool = scratch.resolve("pool");
    server = LumeoUpProcess.in(pool);
    var socket = scratch.resolve("snapshotter.sock");
    snapshotter =
        new PluginProcess(
            "snapshotter",
            "--dir",
            pool,
            "--address",
            socket,
            "--root",
            scratch.resolve("layers"),
            "--size",
            "64M");
    var config =
        """
        version = 2
        root = "%1$s/root"
        state = "%1$s/state"
        disabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.internal.v1.opt"]
        [grpc]
        address = "%1$s/containerd.sock"
        [proxy_plugins.lumeo]
        type = "snapshot"
        address = "%2$s"
        """
            .formatted(scratch, socket);
    containerd =
        ExternalTool.of(ContainerEngines.isolated(scratch))
            .start(
                "containerd", "--config", Files.writeString(scratch.resolve("config.toml"), config))
            .await(() -> Files.exists(scratch.resolve("containerd.sock")));
    awaitConnection();
    ctr("images", "import", BusyboxImage.build(scratch.resolve("image"))).expectSuccess();
    collectGarbage();
    assertThat(layers()).isEqualTo(3);
  }

  @AfterEach
  void stop() {
    containerd.close();
    snapshotter.close();
    server.close();
  }

  private ExternalTool client() {
    var namespaces = "/proc/%d/ns/".formatted(containerd.pid());
    return ExternalTool.of(
            List.of(
                "nsenter",
                "--mount=" + namespaces + "mnt",
                "--pid=" + namespaces + "pid_for_children",
                "ctr"))
        .with("CONTAINERD_ADDRESS", scratch.resolve("containerd.sock").toString())
        .with("CONTAINERD_SNAPSHOTTER", "lumeo");
  }

  private ExternalTool.Result ctr(Object... arguments) {
    return client().run(arguments);
  }

  /// containerd fails calls until it has connected.
  private void awaitConnection() {
    await().atMost(TestTimeouts.HANG).until(() -> ctr("snapshots", "view", "probe").exit() == 0);
    ctr("snapshots", "remove", "probe").expectSuccess();
  }

  private ExternalTool.Result run(String name, String script) {
    return ctr("run", "--rm", BusyboxImage.NAME, name, "sh", "-ec", script);
  }

  private void collectGarbage() {
    ctr("leases", "create", "--id", "collect").expectSuccess();
    ctr("leases", "delete", "--sync", "collect").expectSuccess();
  }

  private long layers() {
    return server
        .run("volume", "list")
        .expectSuccess()
        .stdout()
        .lines()
        .filter(line -> line.contains("layer-"))
        .count();
  }

  private void removeImageAndExpectNoVolume() {
    // containerd reconnects after a delay, and collects garbage only when something is deleted.
    await()
        .atMost(TestTimeouts.HANG)
        .until(() -> {
          ctr("leases", "list", "--quiet")
              .stdout()
              .lines()
              .forEach(lease -> ctr("leases", "delete", lease));
          ctr("containers", "list", "--quiet")
              .stdout()
              .lines()
              .forEach(name -> ctr("containers", "delete", name));
          ctr("images", "remove", BusyboxImage.NAME);
          collectGarbage();
          return layers() == 0;
        });
    assertThat(PluginProcess.proxies(pool)).isEmpty();
  }

  @Test
  void containersRunOnThinClonesWithASizeLimit() {

    assertThat(PluginProcess.proxies(pool)).as("committed layers are detached").isEmpty();
    assertThat(
            run("a", "cat /greeting; test ! -e /doomed; test ! -e /lost+found; echo x >/new")
                .expectSuccess()
                .stdout())
        .isEqualTo("hello\n");
    assertThat(run("b", "test ! -e /new; dd if=/dev/zero of=/large bs=1M count=100").stderr())
        .contains("No space left");

    ctr("run", BusyboxImage.NAME, "c", "sh", "-c", "echo saved >/note").expectSuccess();
    ctr("snapshots", "commit", "saved", "c").expectSuccess();
    var mount =
        ctr("snapshots", "view", "--target", scratch.resolve("view"), "view", "saved")
            .expectSuccess()
            .stdout();
    var script =
        "mkdir %1$s; %2$s\ncat %1$s/note; ! touch %1$s/x".formatted(scratch.resolve("view"), mount);
    assertThat(
            ExternalTool.of(PrivateMountNamespace.keeping(scratch))
                .run("sh", "-ec", script)
                .expectSuccess()
                .stdout())
        .isEqualTo("saved\n");
    assertThat(ctr("snapshots", "usage", "saved").expectSuccess().stdout()).contains("saved");
    ctr("snapshots", "remove", "view", "saved").expectSuccess();

    removeImageAndExpectNoVolume();
  }

  @Test
  void killedSnapshotterLeaksNoVolume() {
    ctr("run", "--detach", BusyboxImage.NAME, "running").expectSuccess();
    long before = layers();
    try (var halfway = client().start("run", "--rm", BusyboxImage.NAME, "halfway", "sleep", "0")) {
      await()
          .atMost(TestTimeouts.HANG)
          .pollInterval(Duration.ofMillis(1))
          .until(() -> layers() > before);
      snapshotter.kill();
      halfway.awaitEnd();
    }
    ctr("tasks", "exec", "--exec-id", "e", "running", "sh", "-ec", "echo x >/x; sync")
        .expectSuccess();
    snapshotter.start();

    awaitConnection();
    run("after", "cat /greeting").expectSuccess();
    ctr("tasks", "delete", "--force", "running").expectSuccess();
    removeImageAndExpectNoVolume();
  }
}
