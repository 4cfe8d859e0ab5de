package io.lumeo.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.files.AsyncFileClient;
import io.lumeo.cluster.files.ClusterFileRecovery;
import io.lumeo.cluster.files.ClusterFileStore;
import io.lumeo.cluster.gateway.Gateway;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.ClusterRequestSender;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.RpcTransport;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.status.MasterRestoreReport;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.testing.SimulatedEventLoop;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;

/// A simulated cluster whose segments have span headers, with the blocking file client that
/// commands use.
final class FileRestoreFixture implements ClusterRequestSender {
  static final ExtentGeometry GEOMETRY = new ExtentGeometry(2048, 32);
  static final int SPAN = FileSpan.maxBytes(GEOMETRY);

  final SimulatedCluster cluster;
  final AsyncFileClient client;
  final ClusterFileStore files;
  private final RpcTransport network;

  FileRestoreFixture(Random random) {
    this(random, 1000);
  }

  FileRestoreFixture(Random random, int extentsPerDisk) {
    cluster =
        new SimulatedCluster(
            random,
            new SimulatedCluster.Shape(
                GEOMETRY, 1, 4, 0, 1, extentsPerDisk * GEOMETRY.extentBytes()));
    var loop = new SimulatedEventLoop(cluster.clock, random);
    network =
        cluster.network.from("client", new PeerIdentity(PeerIdentity.Role.ADMIN, "client"), loop);
    var masters = cluster.names(PeerIdentity.Role.MASTER);
    var settings = new Gateway.Settings("client", "", "", "", masters, GEOMETRY, cluster.timings);
    var gateway = new Gateway(loop, network, settings);
    gateway.start();
    client = new AsyncFileClient(loop, network, gateway, settings);
    files = ClusterFileStore.drivenBy(client, it -> cluster.runUntil("a call ends", it::isDone));
  }

  @Override
  public <R extends Record> R call(ClusterRequest<R> request) throws IOException {
    return cluster.call(request);
  }

  @Override
  public <R extends Record> R call(String address, ClusterRequest<R> request, Duration timeout)
      throws IOException {
    return cluster.await(network.call(address, request, timeout));
  }

  FileVersion put(String path, byte[] bytes) throws IOException {
    return files.put(path, new ByteArrayInputStream(bytes));
  }

  byte[] read(FileVersion file) throws IOException {
    return SimulatedFileClients.join(
        cluster.await(client.reader(file.id()).read(0, (int) file.sizeBytes())));
  }

  List<FileVersion> versions() throws IOException {
    return files.list(FileListingQuery.of(FileListingQuery.Scope.VERSIONS, "", "")).files();
  }

  List<FileSegment> segments(FileVersion file) throws IOException {
    return call(new ClusterFileRequest.LocateSpans(file.id(), 0)).segments();
  }

  /// Compacts the first segment of a file, and lets the datanodes delete it.
  void move(FileVersion file) throws IOException {
    cluster.await(client.rewrite(segments(file).getFirst().id()));
    settle();
  }

  void settle() throws IOException {
    cluster.await(client.release());
    cluster.run(Duration.ofSeconds(30));
  }

  void restore(byte[] backup) throws IOException {
    cluster.restore(backup);
    cluster.runUntil("the masters are restored", () -> cluster.state().isRestored());
  }

  MasterRestoreReport report() throws IOException {
    return call(new ClusterAdminRequest.Restore(List.of()));
  }

  ClusterFileRecovery.Result recover(boolean dryRun) throws IOException {
    var result =
        ClusterFileRecovery.run(
            this,
            files,
            new ClusterFileRecovery.Options("lost+found/", false, dryRun),
            ProgressMonitor.none());
    assertThat(result.problems()).isEmpty();
    assertThat(cluster.state().invariantViolations()).isEmpty();
    return result;
  }

  /// Unlike [#recover], this accepts a result with problems.
  ClusterFileRecovery.Result recoverInPlace() throws IOException {
    return ClusterFileRecovery.run(
        this,
        files,
        new ClusterFileRecovery.Options("lost+found/", true, false),
        ProgressMonitor.none());
  }
}
