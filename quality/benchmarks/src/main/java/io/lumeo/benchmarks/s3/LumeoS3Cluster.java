package io.lumeo.benchmarks.s3;

import io.lumeo.benchmarks.cluster.LumeoBenchmarkCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// The S3 gateway of `lumeo cluster up`.
record LumeoS3Cluster(LumeoBenchmarkCluster cluster) implements S3ClusterUnderTest {
  @Override
  public String name() {
    return cluster.name();
  }

  @Override
  public Endpoint start() throws IOException, InterruptedException {
    cluster.start();
    return Endpoint.of(cluster.s3Url(), cluster.run("access-key", "create", "benchmark"));
  }

  @Override
  public List<String> uploadCommand(Endpoint endpoint, Path file, String key) {
    return cluster.command(
        "client", "upload", file.toString(), S3BenchmarkClient.BUCKET + "/" + key);
  }

  @Override
  public List<String> mountCommand(Endpoint endpoint, Path directory) {
    return cluster.command("client", "mount", directory.toString(), S3BenchmarkClient.BUCKET + "/");
  }

  @Override
  public List<Long> pids() throws IOException {
    return cluster.nodes();
  }

  @Override
  public void close() throws IOException {
    cluster.close();
  }
}
