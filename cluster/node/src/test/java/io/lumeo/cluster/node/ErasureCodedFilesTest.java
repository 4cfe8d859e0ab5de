package io.lumeo.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.cluster.files.ClusterFileStore;
import io.lumeo.cluster.files.DamagedFileRange;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.Stripe;
import io.lumeo.cluster.protocol.files.ClusterFileHealth;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.Slow;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests a 4+2 erasure-coded file on real datanodes that are then destroyed.
@Slow
class ErasureCodedFilesTest {
  /// With its span headers, the file fills exactly two rows of the stripe. A third row would add
  /// two parity blocks for a few bytes.
  private static final int SIZE_BYTES = (2 << 20) - (64 << 10) - 5;

  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  @Test
  void erasureCodedFileUsesOneAndAHalfTimesItsSize(@TempDir Path directory) throws IOException {
    try (var cluster = InProcessCluster.start(directory, 1, 6, 0);
        var admin = ClusterAdminClient.open(cluster.credentials())) {
      var _ = uploadAndAwaitCoding(admin, randomBytes());

      // Each datanode reports its usage with its next heartbeat.
      await()
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() -> assertThat(usedBytes(admin)).isEqualTo(3 << 20));
    }
  }

  @Nightly
  @Test
  void aFileOutlivesFourOfItsSixDatanodesTwoAtATime(@TempDir Path directory) throws IOException {
    var bytes = randomBytes();
    try (var cluster = InProcessCluster.start(directory, 1, 8, 0);
        var admin = ClusterAdminClient.open(cluster.credentials());
        var files = ClusterFileStore.open(admin)) {
      var file = uploadAndAwaitCoding(admin, bytes);
      var health = new ClusterFileRequest.GetHealth(file.id());

      destroy(cluster, stripe(admin, file), List.of(0, 5));
      assertThat(Arrays.mismatch(files.read(file, 0, SIZE_BYTES).readAllBytes(), bytes))
          .isEqualTo(-1);
      await()
          .atMost(TIMEOUT)
          .pollInterval(Duration.ofSeconds(1))
          .until(() ->
              call(admin, new ClusterAdminRequest.GetStatus(false)).datanodes().stream()
                          .filter(node -> !node.up() && node.extents() == 0)
                          .count()
                      == 2
                  && call(admin, health).state() == ClusterFileHealth.State.HEALTHY);
      // Verification does not retry a read that times out, as one may on a busy machine.
      var flaws =
          await()
              .atMost(TIMEOUT)
              .until(
                  () -> files.verify(file, _ -> {}),
                  found -> found.isEmpty() || found.stream().anyMatch(DamagedFileRange::damaged));
      assertThat(flaws).isEmpty();

      destroy(cluster, stripe(admin, file), List.of(1, 2));
      assertThat(Arrays.mismatch(files.read(file, 0, SIZE_BYTES).readAllBytes(), bytes))
          .isEqualTo(-1);
    }
  }

  private static byte[] randomBytes() {
    var bytes = new byte[SIZE_BYTES];
    new Random(1).nextBytes(bytes);
    return bytes;
  }

  /// Returns when the file is erasure-coded and all its replicas are deleted.
  private static FileVersion uploadAndAwaitCoding(ClusterAdminClient admin, byte[] bytes)
      throws IOException {
    var coded = new RedundancyPolicy(3, new RedundancyPolicy.ErasureCoding(4, 2, Duration.ZERO, 0));
    FileVersion file;
    try (var writer = ClusterFileStore.open(admin)) {
      writer.setRule(new DirectoryStorageRule("archive/", Duration.ZERO, Duration.ZERO, coded));
      file = writer.put("archive/a", new ByteArrayInputStream(bytes));
    }
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofSeconds(1))
        .until(() -> {
          call(admin, new ClusterFileRequest.SealForEncoding());
          return call(admin, new ClusterFileRequest.GetHealth(file.id())).erasureCodedBytes()
                  == SIZE_BYTES
              && usedBytes(admin) < SIZE_BYTES * 2;
        });
    return file;
  }

  private static long usedBytes(ClusterAdminClient admin) {
    return call(admin, new ClusterAdminRequest.GetStatus(false)).space().usedBytes();
  }

  /// The one master steps down when its process stalls.
  private static <R extends Record> R call(ClusterAdminClient admin, ClusterRequest<R> request) {
    return await()
        .atMost(TIMEOUT)
        .ignoreExceptionsMatching(
            thrown -> thrown instanceof ClusterException e && e.code() == Code.NOT_LEADER)
        .until(() -> admin.call(admin.masters().getFirst(), request, TIMEOUT), _ -> true);
  }

  private static Stripe stripe(ClusterAdminClient admin, FileVersion file) {
    var segments = call(admin, new ClusterFileRequest.LocateSpans(file.id(), 0)).segments();
    return Objects.requireNonNull(segments.getFirst().stripe());
  }

  private static void destroy(InProcessCluster cluster, Stripe stripe, List<Integer> fragments)
      throws IOException {
    for (int fragment : fragments) {
      var node = stripe.fragments().get(fragment).current().getFirst().node();
      cluster.stop(node);
      try (var paths = Files.walk(cluster.layout().node(node).dataDirectory())) {
        for (var path : paths.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(path);
        }
      }
    }
  }
}
