package io.lumeo.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.compatibility.ceph.CephInTheManualIT;
import io.lumeo.compatibility.cluster.ClusterMaintenanceDocsIT;
import io.lumeo.compatibility.cluster.ClusterSetUpPagesIT;
import io.lumeo.compatibility.cluster.ClusterTutorialIT;
import io.lumeo.compatibility.mount.SharesIT;
import io.lumeo.compatibility.replica.ReplicaPagesIT;
import io.lumeo.testing.Nightly;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/// Runs every command of `docs`, page by page.
@Tag("docs")
@Tag("cli")
@Tag("service")
@Tag("configuration")
@Tag("audit")
public class EveryCommandInTheDocsIT {
  private static final Path ROOT = Path.of(System.getProperty("lumeo.root")).toAbsolutePath();

  /// Pages that need an LVM host. [LvmDocsIT] runs them.
  private static final Set<String> ABOUT_HOSTS = Set.of("lvm.md", "agent.md");

  /// It restarts nine processes in a row: [io.lumeo.compatibility.cluster.ClusterUpgradeIT] runs it
  /// at night.
  public static final String UPGRADE = "cluster-upgrade.md";

  /// A further cluster and twenty commands: [io.lumeo.compatibility.cluster.ClusterFilesIT] runs it
  /// at night.
  public static final String FILES = "cluster-files.md";

  /// One more cluster: [io.lumeo.compatibility.cluster.ClusterErasureIT] runs it at night.
  public static final String ERASURE = "cluster-erasure.md";

  /// It starts a cluster twice: [io.lumeo.compatibility.cluster.ClusterBackupIT] runs it at night.
  public static final String BACKUP = "cluster-backup.md";

  /// Together these take twice as long as all other pages.
  private static final Set<String> LONGEST =
      Set.of(
          "backups.md",
          "pools.md",
          "volumes.md",
          "dm-thin.md",
          "first-pool.md",
          "layered-images.md");

  @TempDir Path scratch = Path.of("");

  /// Pages run concurrently; sequentially they would be the slowest part of a change check.
  @TestFactory
  @Execution(ExecutionMode.CONCURRENT)
  Stream<DynamicTest> everyPageDoesWhatItSays() throws IOException {
    var documents = documents().stream().filter(page -> !isLong(page)).toList();
    assertThat(documents).hasSizeGreaterThan(10);
    return run(documents);
  }

  @TestFactory
  @Nightly
  @Execution(ExecutionMode.CONCURRENT)
  Stream<DynamicTest> longestPagesDoWhatTheySay() throws IOException {
    var documents = documents().stream().filter(EveryCommandInTheDocsIT::isLong).toList();
    assertThat(documents).hasSameSizeAs(LONGEST);
    return run(documents);
  }

  private static boolean isLong(ExecutableDocPage document) {
    return LONGEST.stream().anyMatch(document.file()::endsWith);
  }

  private Stream<DynamicTest> run(List<ExecutableDocPage> documents) {
    return documents.stream()
        .map(document ->
            DynamicTest.dynamicTest(
                ROOT.relativize(document.file()).toString(),
                () -> new DocPageRunner(scratch).run(document)));
  }

  private static List<ExecutableDocPage> documents() throws IOException {
    try (var files = Files.walk(ROOT.resolve("docs"))) {
      return files
          .sorted()
          .filter(file -> file.toString().endsWith(".md"))
          .filter(
              file -> !file.startsWith(ROOT.resolve("docs/zh-CN"))) // the same commands once more
          .map(EveryCommandInTheDocsIT::read)
          .filter(document -> !document.file().endsWith(S3InTheManualIT.PAGE))
          .filter(document -> !document.file().endsWith(S3InTheManualIT.BACKUPS))
          .filter(document -> !document.file().endsWith(CephInTheManualIT.PAGE))
          .filter(document -> !document.steps().isEmpty())
          .filter(document ->
              ClusterMaintenanceDocsIT.PAGES.stream().noneMatch(document.file()::endsWith))
          .filter(
              document -> ClusterSetUpPagesIT.PAGES.stream().noneMatch(document.file()::endsWith))
          .filter(document -> ReplicaPagesIT.PAGES.stream().noneMatch(document.file()::endsWith))
          .filter(document -> !ABOUT_HOSTS.contains(String.valueOf(document.file().getFileName())))
          .filter(document -> !document.file().endsWith(UPGRADE))
          .filter(document -> !document.file().endsWith("how-to/" + FILES))
          .filter(document -> !document.file().endsWith("how-to/" + ERASURE))
          .filter(document -> !document.file().endsWith(BACKUP))
          .filter(document -> !document.file().endsWith(SharesIT.PAGE))
          .filter(document -> !document.file().endsWith(ClusterTutorialIT.PAGE))
          .toList();
    }
  }

  private static ExecutableDocPage read(Path file) {
    try {
      return ExecutableDocPage.read(file);
    } catch (IOException e) {
      throw new AssertionError("cannot read " + file, e);
    }
  }
}
