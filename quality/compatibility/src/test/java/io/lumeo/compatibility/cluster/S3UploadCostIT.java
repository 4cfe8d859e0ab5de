package io.lumeo.compatibility.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.cluster.node.ClusterAdminDirectory;
import io.lumeo.cluster.node.InProcessCluster;
import io.lumeo.cluster.node.LocalCluster;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.RpcHandler;
import io.lumeo.server.InProcessCli;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Counts the requests of a small upload. `CommitIndexFileTest` counts its Raft entries.
@Tag("s3")
@Tag("files")
class S3UploadCostIT {
  private final List<String> requests = new CopyOnWriteArrayList<>();

  @TempDir Path directory;

  @Test
  void aSmallUploadIsOneQueryOneFlushedWritePerReplicaAndOneChange() throws IOException {
    var own = new ClusterAdminDirectory(directory.resolve("c"));
    LocalCluster.create(
            own, new LocalCluster.ClusterTopology(1, 3, 1, LocalCluster.randomLoopback()))
        .withS3();
    try (var nodes =
        InProcessCluster.start(LocalCluster.open(own), (_, _, service) -> recording(service))) {
      var key =
          S3Cluster.Key.of(
              InProcessCli.run(
                  "access-key", "create", "test", "--role", "administrator", "--dir", own.path()));
      var bucket = nodes.layout().s3Urls().getFirst() + "/bucket";
      put(key, bucket, "");
      assertThat(uploadCheaply(key, bucket + "/object"))
          .doesNotContainIgnoringCase("x-amz-version-id");

      put(
          key,
          bucket + "?versioning=",
          "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>");
      assertThat(uploadCheaply(key, bucket + "/object")).containsIgnoringCase("x-amz-version-id");
    }
  }

  /// Repeats the upload, because some also open a segment or refresh the gateway's rules.
  private String uploadCheaply(S3Cluster.Key key, String url) {
    var expected = List.of("Prefetch", "Write", "Write", "Write", "ApplyChange");
    return await()
        .pollInterval(Duration.ofMillis(1))
        .until(
            () -> {
              requests.clear();
              var headers = put(key, url, "x".repeat(4096));
              return Map.entry(List.copyOf(requests), headers);
            },
            upload -> upload.getKey().equals(expected))
        .getValue();
  }

  private RpcHandler recording(RpcHandler service) {
    return (from, request) -> {
      if (request instanceof ClusterFileRequest<?>
          || request instanceof DatanodeRequest.Flush
          || (request instanceof DatanodeRequest.Write write && write.flush())) {
        requests.add(request.getClass().getSimpleName());
      }
      return service.handle(from, request);
    };
  }

  private static String put(S3Cluster.Key key, String url, String body) {
    return S3Cluster.client(key, "curl", "-fsSi", "-XPUT", "--aws-sigv4", "aws:amz:us-east-1:s3")
        .run(
            "-u",
            key.id() + ":" + key.secret(),
            "-Hx-amz-content-sha256: UNSIGNED-PAYLOAD",
            "-d",
            body,
            url)
        .expectSuccess()
        .stdout();
  }
}
