package io.lumeo.compatibility.cluster;

import static org.awaitility.Awaitility.await;

import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.node.InProcessCluster;
import io.lumeo.cluster.node.TestRpcInterceptor;
import io.lumeo.server.InProcessCli;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// An in-process cluster with one gateway, and test helpers for it.
final class ServedCluster extends ClusterVolumes {
  private final InProcessCluster nodes;
  private final ClusterAdminClient admin;

  private ServedCluster(InProcessCluster nodes) throws IOException {
    this.nodes = nodes;
    this.admin = ClusterAdminClient.open(nodes.credentials());
  }

  static ServedCluster in(Path directory, int masters) throws IOException {
    return in(directory, masters, REPLICAS, TestRpcInterceptor.NONE);
  }

  static ServedCluster in(
      Path directory, int masters, int datanodes, TestRpcInterceptor interceptor)
      throws IOException {
    return new ServedCluster(
        InProcessCluster.start(layOut(directory, masters, datanodes), interceptor));
  }

  InProcessCluster nodes() {
    return nodes;
  }

  @Override
  ClusterAdminClient admin() {
    return admin;
  }

  /// Retries a command until it succeeds, because commands fail during elections.
  String lumeo(String command) {
    var arguments = new ArrayList<Object>(List.of(command.split(" ")));
    arguments.addAll(List.of("--dir", nodes.directory()));
    return await()
        .until(() -> InProcessCli.run(arguments.toArray()), it -> it.exit() == 0)
        .stdout();
  }

  /// Waits until all nodes are up, and every extent has all its replicas.
  void awaitWhole() throws IOException {
    nodes.awaitReady();
    awaitHealed();
  }

  @Override
  public Path socket() {
    return nodes.nbdSocket(1);
  }

  @Override
  public void close() throws IOException {
    try (nodes) {
      admin.close();
    }
  }
}
