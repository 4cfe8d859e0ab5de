package io.lumeo.compatibility.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.cluster.files.ClusterFileStore;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.node.InProcessCluster;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.FileListingPage;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.RepositoryPaths;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.TmpfsTempDirFactory;
import io.lumeo.testing.rig.Launcher;
import io.lumeo.testing.rig.PrivateMountNamespace;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests `lumeo client mount` on the real kernel with cp, rsync, tar, dd and two shells.
@Tag("fuse")
@Tag("files")
class MountedFilesIT {
  private static final Path SCRIPT =
      Path.of("quality/compatibility/src/test/resources/io/lumeo/compatibility/mounted-files.sh");

  /// Makes `/dev/fuse` world-accessible in this namespace only, as distributions do. The user may
  /// read the checkout but may not mount.
  private static final String AS_NOBODY =
      """
      mount -t tmpfs none /mnt && mknod -m 666 /mnt/fuse c 10 229 && mount --bind /mnt/fuse /dev/fuse &&
        setpriv --reuid 65534 --regid 65534 --clear-groups \
          --inh-caps +dac_read_search --ambient-caps +dac_read_search "$@"
      """;

  @TempDir(factory = TmpfsTempDirFactory.class)
  Path nodes;

  @Test
  void anOrdinaryUserWritesAndReads(@TempDir Path directory) throws IOException {
    withCluster(
        directory,
        scratch -> {
          ExternalTool.named("chown").run("-R", "65534:65534", scratch).expectSuccess();
          run(List.of("sh", "-c", AS_NOBODY, "sh"), "read_write", scratch);
        });
  }

  @Test
  void otherUsersEnterOnRequestAndDfShowsTheCluster(@TempDir Path directory) throws IOException {
    withCluster(
        directory,
        scratch -> run(List.of(), "other_users", scratch),
        top -> assertThat(top.files()).extracting(FileVersion::path).containsExactly("private"));
  }

  @Nightly
  @Test
  void writesByRootAreVisibleInReadOnlyMount(@TempDir Path directory) throws IOException {
    withCluster(
        directory,
        scratch -> {
          run(List.of(), "read_write", scratch);
          run(List.of(), "read_only", scratch);
        });
  }

  @Nightly
  @Test
  void callsWaitForTheClusterUntilTheMountEnds(@TempDir Path scratch) throws IOException {
    try (var cluster = InProcessCluster.start(nodes.resolve("c"), 1, 3, 0)) {
      ExternalTool.named("cp")
          .run("-r", cluster.credentials(), scratch.resolve("admin"))
          .expectSuccess();
      var script = CompletableFuture.runAsync(() -> run(List.of(), "outages", scratch));
      var names = List.of("master-1", "datanode-1", "datanode-2", "datanode-3");
      var stop = scratch.resolve("stop");
      var start = scratch.resolve("start");
      while (!script.isDone()) {
        await()
            .atMost(TestTimeouts.LONG_JOB)
            .until(() -> script.isDone() || Files.exists(stop) || Files.exists(start));
        if (Files.exists(stop)) {
          for (var name : names) {
            cluster.stop(name);
          }
          Files.delete(stop);
        } else if (Files.exists(start)) {
          for (var name : names) {
            cluster.start(name);
          }
          cluster.awaitReady();
          Files.delete(start);
        }
      }
      script.join();
    }
  }

  private void withCluster(Path directory, Consumer<Path> work) throws IOException {
    withCluster(
        directory,
        work,
        top -> {
          assertThat(top.files()).extracting(FileVersion::path).containsExactly("shell");
          assertThat(top.directories()).containsExactly("/", "out/");
        });
  }

  /// @param check receives the cluster's top directory after the work
  private void withCluster(Path directory, Consumer<Path> work, Consumer<FileListingPage> check)
      throws IOException {
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
    var scratch = Files.createDirectory(directory.resolve("scratch"));
    try (var cluster = InProcessCluster.start(nodes.resolve("c"), 1, 1, 0);
        var admin = ClusterAdminClient.open(cluster.credentials());
        var files = ClusterFileStore.open(admin)) {
      files.setRule(
          new DirectoryStorageRule(
              "",
              Duration.ZERO,
              DirectoryStorageRule.DEFAULT.keepTrash(),
              new RedundancyPolicy(1, null)));
      files.put("implied/by/a/file", InputStream.nullInputStream());
      ExternalTool.named("cp")
          .run("-r", cluster.credentials(), scratch.resolve("admin"))
          .expectSuccess();

      work.accept(scratch);

      check.accept(files.list(FileListingQuery.of(FileListingQuery.Scope.CURRENT, "", "/")));
    }
  }

  private static void run(List<String> as, String part, Path scratch) {
    var words =
        new ArrayList<>(
            PrivateMountNamespace.with("--pid", "--fork", "--kill-child", "--mount-proc"));
    words.addAll(as);
    ExternalTool.of(words)
        .within(TestTimeouts.LONG_JOB)
        .with("LC_ALL", "C.UTF-8")
        .with("JAVA_HOME", System.getProperty("java.home"))
        .with(Launcher.OPTIONS_VARIABLE, Launcher.SHORT_LIVED)
        .run(RepositoryPaths.path(SCRIPT).toAbsolutePath(), part, Launcher.path(), scratch)
        .expectSuccess();
  }
}
