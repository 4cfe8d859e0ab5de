package io.lumeo.compatibility.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.cluster.node.LocalCluster;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.SeededTest;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.TmpfsTempDirFactory;
import io.lumeo.testing.rig.FetchedTools;
import io.lumeo.testing.rig.Launcher;
import io.lumeo.testing.rig.PrivateMountNamespace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/// An S3 client sees only S3, whatever else happens in the cluster. The model is `s3_model.py`.
@Tag("s3")
@Tag("files")
@Tag("fuse")
class S3ModelIT {
  private static final int STEPS = 150;

  /// Scripts for operations in a mount, with a path in `$0` and a word or a second path in `$1`.
  private static final Map<String, String> FILE_OPERATIONS =
      Map.of(
          "write", "printf %s \"$1\" | dd of=\"$0\" conv=fsync",
          "append", "printf %s \"$1\" | dd of=\"$0\" oflag=append conv=notrunc,fsync",
          "extend", "dd if=/dev/null of=\"$0\" bs=1 seek=$(($(wc -c <\"$0\") + 1)) conv=fsync",
          "touch", "touch \"$0\"",
          "rename", "mv \"$0\" \"$1\"");

  @TempDir(factory = TmpfsTempDirFactory.class)
  Path directory;

  /// Performs an operation outside S3, and returns whether the server has it.
  private interface Disturbance {
    boolean apply(String line) throws IOException;
  }

  @SeededTest(seeds = 1, nightly = 20)
  void aClusterMatchesTheModel(Random random) throws Exception {
    try (var cluster = S3Cluster.start(directory);
        var mount = mount(cluster)) {
      var root = Path.of("/proc/" + mount.pid() + "/root" + directory, "mount");
      compare(
          cluster.http(),
          cluster.key("all --role administrator"),
          random.nextLong(),
          line -> {
            var words = line.split(" ", -1);
            switch (words[0]) {
              // The kernel may still cache a name that S3 has changed.
              case String verb when FILE_OPERATIONS.containsKey(verb) -> {
                var script = "cd '%s' && %s".formatted(root, FILE_OPERATIONS.get(verb));
                await()
                    .atMost(TestTimeouts.HANG)
                    .untilAsserted(() ->
                        ExternalTool.named("sh")
                            .run("-c", script, words[1], words[2])
                            .expectSuccess());
              }
              case "restart" -> {
                cluster.nodes().stop("master-1");
                cluster.nodes().start("master-1");
                cluster.nodes().awaitReady();
              }
              default -> cluster.lumeo(line).expectSuccess();
            }
            return true;
          });
    }
  }

  @Nightly
  @SeededTest(seeds = 1, nightly = 5)
  void minioMatchesTheModel(Random random) throws Exception {
    var key = new S3Cluster.Key("model", "a-secret-of-minio");
    var address = LocalCluster.randomLoopback() + ":9000";
    var curl = ExternalTool.named("curl").with("no_proxy", "*");
    try (var _ =
        ExternalTool.of(List.of(FetchedTools.path("minio").toString()))
            .with("MINIO_ROOT_USER", key.id())
            .with("MINIO_ROOT_PASSWORD", key.secret())
            .with("MINIO_BROWSER", "off")
            .with("MINIO_UPDATE", "off")
            .start(
                "server",
                "--address",
                address,
                "--certs-dir",
                directory.resolve("certs"),
                directory.resolve("minio"))
            .await(() -> curl.run("--fail", address + "/minio/health/cluster").exit() == 0)) {
      compare("http://" + address, key, random.nextLong(), _ -> false);
    }
  }

  private ExternalTool.Background mount(S3Cluster cluster) throws IOException {
    var mount =
        ExternalTool.of(PrivateMountNamespace.keeping(directory))
            .with(Launcher.OPTIONS_VARIABLE, Launcher.SHORT_LIVED)
            .start(
                Launcher.path(),
                "client",
                "mount",
                Files.createDirectory(directory.resolve("mount")),
                "--credentials",
                cluster.nodes().credentials());
    return mount.await(() -> mount.output().contains("mounted"));
  }

  private void compare(String endpoint, S3Cluster.Key key, long seed, Disturbance disturbance)
      throws IOException, InterruptedException {
    var script = directory.resolve("model.py");
    try (var source =
        Objects.requireNonNull(
            getClass().getResourceAsStream("/io/lumeo/compatibility/s3_model.py"))) {
      Files.copy(source, script);
    }
    var history = directory.resolve("history");
    var builder =
        new ProcessBuilder(
                "/usr/bin/python3",
                script.toString(),
                endpoint,
                Long.toString(seed),
                Integer.toString(STEPS))
            .redirectError(history.toFile());
    builder
        .environment()
        .putAll(
            Map.of(
                "AWS_ACCESS_KEY_ID",
                key.id(),
                "AWS_SECRET_ACCESS_KEY",
                key.secret(),
                "no_proxy",
                "*"));
    var model = builder.start();
    try (var requests = model.inputReader();
        var answers = model.outputWriter()) {
      for (var line = requests.readLine(); line != null; line = requests.readLine()) {
        answers.append(disturbance.apply(line) ? "done\n" : "unsupported\n").flush();
      }
      assertThat(model.waitFor()).as(Files.readString(history)).isZero();
    } finally {
      model.destroyForcibly();
    }
  }
}
