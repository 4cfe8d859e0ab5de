package io.lumeo.server;

import io.lumeo.agent.watch.Watch;
import io.lumeo.cli.StopSignal;
import io.lumeo.cli.Version;
import io.lumeo.cli.operations.ProcessEnvironment;
import io.lumeo.cli.operations.WarmUp;
import io.lumeo.cluster.network.AdminClient;
import io.lumeo.cluster.node.ClusterFolder;
import io.lumeo.cluster.node.InProcessCluster;
import io.lumeo.cluster.node.LocalCluster;
import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.VolumeChange;
import io.lumeo.nbd.NbdClient;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeSet;
import java.util.UUID;

/// The training run for the AOT cache of a cluster's nodes: all three roles in one process, with a
/// client that writes and reads.
final class TrainingOfCluster {
  private TrainingOfCluster() {}

  /// Founds a cluster, or runs it if it is founded. Only the first takes Bouncy Castle: with that
  /// on the class path of the training, every node would check the signatures of its archives.
  ///
  /// @param arguments a directory in which it may leave what it likes; for a cluster that is
  ///   founded, also the command line by which another JVM [trains the
  ///   lists][TrainingOfClusterLists]
  public static void main(String[] arguments) throws IOException, InterruptedException {
    var folder = new ClusterFolder(Path.of(arguments[0], "c"));
    if (folder.isFounded()) {
      train(LocalCluster.open(folder), List.of(arguments).subList(1, arguments.length));
    } else {
      LocalCluster.create(folder, new LocalCluster.Shape(2, 1, 1, LocalCluster.randomLoopback()))
          .withS3();
      // A running cluster has an agent's state, which lists read.
      WarmUp.in(folder.path()).agentWithHistory(Watch.factory(Version.current()));
    }
  }

  private static void train(LocalCluster layout, List<String> lists) throws IOException {
    var gateway = layout.arguments(layout.node("gateway-1"));
    Training.run(
        Main.entries(ProcessEnvironment.real(), Training.silent(), StopSignal.NEVER),
        gateway.toArray(String[]::new));
    try (var _ = NodeLog.begin(layout.node("master-1"));
        var cluster = InProcessCluster.start(layout);
        var admin = AdminClient.open(cluster.credentials())) {
      var uuid = UUID.randomUUID().toString();
      var options = new VolumeChange.Options(1, 1, false, null, false);
      admin.call(
          new AdminRequest.Submit(
              uuid, new VolumeChange.Create(uuid, "trained", 1 << 20, options, new TreeSet<>())));
      use(cluster.nbdSocket(1));
      TrainingOfBuckets.prepare(layout);
      Training.inAnotherJvm(lists, layout.folder().path());
      cluster.stop("datanode-1");
      cluster.start("datanode-1");
    }
    System.exit(0); // threads of the libraries linger for a while
  }

  private static void use(Path socket) throws IOException {
    try (var client = NbdClient.connect(UnixDomainSocketAddress.of(socket), "trained")) {
      var bytes = MemorySegment.ofArray(new byte[4096]);
      client.write(0, bytes);
      client.flush();
      client.read(0, bytes);
    }
  }
}
