package io.lumeo.simulation;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import io.lumeo.testing.SeededTest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Objects;
import java.util.Random;

/// A download returns the version that it began with, whatever happens to the file meanwhile, and
/// keeps that data no longer than it runs.
class RunningDownloadTest {
  private static final ExtentGeometry GEOMETRY = new ExtentGeometry(16, 64);
  private static final String WRITER = "gateway-1";
  private static final String READER = "gateway-2";

  private record Download(FileVersion version, Runnable end) {}

  @SeededTest(seeds = 8, nightly = 200)
  void outlastsTheRemovalOfItsVersion(Random random) throws ClusterException {
    var cluster =
        new SimulatedCluster(random, new SimulatedCluster.Shape(GEOMETRY, 3, 3, 2, 1, 1 << 20));
    var clients = new SimulatedFileClients(cluster);
    var brief = Duration.ofSeconds(random.nextInt(2));
    apply(
        cluster,
        new ClusterFileChange.SetRule(
            new DirectoryStorageRule("", brief, brief, RedundancyPolicy.DEFAULT)));
    var downloads = new ArrayList<Download>();
    for (int step = 0; step < 12; step++) {
      var version = put(cluster, clients, random);
      downloads.add(
          new Download(
              version,
              cluster.await(
                  clients.on(READER, it -> completedFuture(it.beginDownload(version.id()))))));
      switch (random.nextInt(3)) {
        case 0 -> put(cluster, clients, random);
        case 1 -> apply(cluster, new ClusterFileChange.Purge(version.id()));
        default -> apply(cluster, new ClusterFileChange.Delete("file", FilePrecondition.NONE));
      }
      if (random.nextInt(4) == 0) {
        var leader = cluster.leader();
        cluster.kill(leader);
        cluster.start(leader);
      }
      cluster.await(clients.on(WRITER, it -> it.collect((_, _) -> {})));
      cluster.run(Duration.ofSeconds(random.nextInt(70)));
      for (var download : downloads) {
        assertThat(
                SimulatedFileClients.etag(cluster.await(clients.read(READER, download.version()))))
            .isEqualTo(download.version().etag());
      }
      if (random.nextBoolean()) {
        downloads.remove(random.nextInt(downloads.size())).end().run();
      }
    }

    apply(cluster, new ClusterFileChange.Delete("file", FilePrecondition.NONE));
    if (random.nextBoolean()) {
      cluster.kill(READER);
    } else {
      downloads.forEach(it -> it.end().run());
    }
    cluster.run(Duration.ofMinutes(2));
    assertThat(cluster.state().files().totals().segments()).isZero();
  }

  private static FileVersion put(
      SimulatedCluster cluster, SimulatedFileClients clients, Random random)
      throws ClusterException {
    var bytes = new byte[random.nextInt(1, 3 * FileSpan.maxBytes(GEOMETRY))];
    random.nextBytes(bytes);
    return Objects.requireNonNull(cluster.await(clients.put(WRITER, "file", bytes)).version());
  }

  private static void apply(SimulatedCluster cluster, ClusterFileChange change)
      throws ClusterException {
    cluster.call(new ClusterFileRequest.ApplyChange(0, change));
  }
}
