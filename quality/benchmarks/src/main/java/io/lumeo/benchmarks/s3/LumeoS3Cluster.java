package io.lumeo.benchmarks.s3;

import io.lumeo.benchmarks.cluster.LumeoBenchmarkCluster;
import java.io.IOException;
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
    var variables = cluster.run("access-key", "create", "benchmark");
    var key = variables.lines().map(line -> line.substring(line.indexOf('=') + 1)).toList();
    return new Endpoint(cluster.s3Url(), key.getFirst(), key.getLast());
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
