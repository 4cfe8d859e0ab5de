package io.lumeo.compatibility.cluster;

import io.lumeo.cluster.files.ClusterFileStore;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.node.InProcessCluster;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.compatibility.LumeoUpProcess;
import io.lumeo.server.InProcessCli;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.HostNetworkLock;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the web console in a real browser against a real cluster. The scenarios are in
/// `app/console/src/test/browser/cluster`. `-Drewrite=true` regenerates the manual's screenshot.
@Nightly
@Tag("console")
@Tag("cluster")
@Tag("master")
class ClusterInChromiumIT {
  private static final Path ROOT = Path.of(System.getProperty("lumeo.root")).toAbsolutePath();

  @Test
  void aStoppedDatanodeIsShownAndAVolumeExplained(@TempDir Path nodes, @TempDir Path directory)
      throws IOException {
    try (var cluster = InProcessCluster.start(nodes.resolve("c"), 1, 3, 1)) {
      InProcessCli.run(
              "volume",
              "create",
              "db",
              "1G",
              "-O",
              "replicas=3,thick",
              "--dir",
              cluster.directory())
          .expectSuccess();
      try (var admin = ClusterAdminClient.open(cluster.credentials());
          var files = ClusterFileStore.open(admin)) {
        var notes =
            files.put("example.org/notes 1.txt", new ByteArrayInputStream(new byte[] {'h', 'i'}));
        for (int i = 100; i <= 200; i++) {
          files.copy(notes.id(), "example.org/logs/" + i, null, FilePrecondition.NONE);
        }
      }
      cluster.stop("datanode-3");
      Files.writeString(
          directory.resolve("lumeo.yaml"),
          """
          state: %1$s/state
          audit: {file: %1$s/state/audit.jsonl}
          hosts:
            - {name: local, kind: pool, directory: %1$s}
            - {name: east, kind: lumeofs, credentials: %2$s}
          metrics: {port: 0}
          monitors: {pollInterval: 5s, maxPollInterval: 5s}
          """
              .formatted(directory, cluster.credentials()));
      try (var _ = LumeoUpProcess.in(directory)) {
        var browser =
            ExternalTool.of(List.of(ROOT.resolve("app/console/build").toString()))
                .with("LUMEO_DIR", directory.toString())
                .with("LUMEO_CLUSTER", "east")
                .with("NO_COLOR", "1")
                .within(TestTimeouts.LONG_JOB);
        if (Boolean.getBoolean("rewrite")) {
          browser = browser.with("LUMEO_PICTURES", ROOT.resolve("docs/images/console").toString());
        }
        var visitor = browser;
        HostNetworkLock.shared(() -> visitor.run("browse").expectSuccess());
      }
    }
  }
}
