package io.lumeo.simulation;

import static io.lumeo.simulation.ClusterScenario.VOLUME;
import static io.lumeo.simulation.ClusterScenario.assertRefused;
import static io.lumeo.simulation.ClusterScenario.seconds;
import static io.lumeo.simulation.SimulatedCluster.filled;
import static io.lumeo.simulation.SimulatedCluster.thin;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.gateway.AttachedVolume;
import io.lumeo.cluster.gateway.MigratableVolume;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.simulation.SimulatedCluster.Shape;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests a volume that is open at two gateways. The source has written and flushed ones.
class LiveMigrationTest {
  private static final int SIZE = 2 * (int) Shape.SMALL.geometry().extentBytes();

  private final SimulatedCluster cluster = new SimulatedCluster(new Random(1), Shape.SMALL);
  private MigratableVolume source;

  @BeforeEach
  void startSource() throws IOException {
    cluster.create(VOLUME, 2, thin(3));
    source = open("gateway-1");
    writeAndFlush(source, 1);
  }

  @Test
  void theDestinationReadsCurrentDataWithoutDisturbingTheSource() throws IOException {
    var leases = cluster.state().leases();
    var destination = open("gateway-2");
    assertFilled(destination, 1);

    cluster.snapshot(VOLUME, "snapshot"); // the next write replaces the extents
    cluster.await(write(source, 2));

    assertFilled(destination, 2);
    cluster.await(destination.flush(AttachedVolume::flush));
    cluster.await(destination.close()); // the migration is canceled
    writeAndFlush(source, 3);
    assertThat(cluster.state().leases()).isEqualTo(leases);
  }

  @Test
  void aStandbyReadsOnlyDurableData() throws IOException {
    cluster.await(write(source, 2));
    assertFilled(open("gateway-2"), 2);

    cluster.names().forEach(cluster::restart);

    assertFilled(open("gateway-2"), 2);
  }

  @Test
  void theFirstWriteTakesTheLeaseAndFencesTheSource() throws IOException {
    var destination = open("gateway-2");
    writeAndFlush(source, 2);

    var write = write(destination, 3);

    assertThat(cluster.runUntil("it is written", write::isDone)).isLessThan(seconds(1));
    cluster.await(write);
    assertRefused(() -> cluster.await(write(source, 4)), Code.LEASE_LOST, "handed over");
    assertFilled(destination, 3);
  }

  @Test
  void aGuestMigratesBackWhileItsFirstConnectionIsStillOpen() throws IOException {
    writeAndFlush(open("gateway-2"), 2);

    var returned = open("gateway-1");

    assertFilled(returned, 2);
    writeAndFlush(returned, 3);
    assertRefused(() -> cluster.await(write(source, 4)), Code.LEASE_LOST, "handed over");
  }

  @Test
  void aSecondWriterFailsPermanentlyWhileTheFirstKeepsWriting() throws IOException {
    var intruder = open("gateway-2");

    var write = write(intruder, 2);
    while (!write.isDone()) {
      writeAndFlush(source, 3);
      cluster.run(seconds(0.3));
    }

    assertRefused(() -> cluster.await(write), Code.REFUSED, "being written through another");
    cluster.await(source.close());
    assertRefused(() -> cluster.await(write(intruder, 2)), Code.REFUSED, "being written");
    assertFilled(open("gateway-2"), 3);
  }

  @Test
  void aSourceWithUnflushedWritesKeepsTheLeaseUntilItDisconnects() throws IOException {
    cluster.await(write(source, 2));
    assertRefused(() -> writeAndFlush(open("gateway-2"), 3), Code.BUSY, "cannot take over");

    var destination = open("gateway-2");
    var write = destination.change(volume -> volume.zero(0, 0, false));
    cluster.run(seconds(3));
    cluster.await(source.close());

    cluster.await(write);
    assertFilled(destination, 2);
  }

  @Test
  void aSwitchoverWaitsWhileTheReplicasAreUnavailable() throws IOException {
    var destination = open("gateway-2");
    var datanodes = cluster.names(PeerIdentity.Role.DATANODE);
    datanodes.forEach(cluster::pause);

    var read = destination.read(0, SIZE);
    cluster.run(seconds(30));
    var write = write(destination, 2);
    cluster.run(seconds(30));
    datanodes.forEach(cluster::resume);

    cluster.await(read);
    cluster.await(write);
    assertFilled(destination, 2);
  }

  @Test
  void aMigrationSurvivesARestartOfTheSourceGateway() throws IOException {
    var destination = open("gateway-2");
    cluster.restart("gateway-1");
    assertFilled(destination, 1); // acquires the free lease

    writeAndFlush(open("gateway-1"), 2);

    assertFilled(destination, 2);
    writeAndFlush(destination, 3);
  }

  @Test
  void aBusyReaderDoesNotStarveAWriter() throws IOException {
    cluster.await(source.close());
    var reader = open("gateway-1");

    var write = write(open("gateway-2"), 1);

    long begin = cluster.clock.nanos();
    while (!write.isDone()) {
      assertFilled(reader, 1);
      assertThat(cluster.clock.nanos() - begin).isLessThan(seconds(2).toNanos());
    }
    cluster.await(write);
  }

  @Test
  void aStandbyFailsAfterARollback() throws IOException {
    var destination = open("gateway-2");
    cluster.snapshot(VOLUME, "snapshot");
    cluster.await(source.close());

    cluster.submit(new ClusterVolumeChange.Rollback(VOLUME, "snapshot"));

    assertRefused(() -> assertFilled(destination, 1), Code.LEASE_LOST, "rolled back");
    cluster.runUntil("the lease is released", () -> cluster.state().leases().isEmpty());
  }

  @Test
  void aStandbyThatTheTagExcludesCannotTakeTheLease() throws IOException {
    var destination = open("gateway-2");

    cluster.submit(cluster.restriction(VOLUME, "gateway-1"));

    assertRefused(() -> writeAndFlush(destination, 2), Code.REFUSED, "attached to gateway-1");
    writeAndFlush(source, 3);
  }

  private MigratableVolume open(String gateway) throws ClusterException {
    return cluster.await(cluster.gateway(gateway).openAsync(VOLUME));
  }

  private static CompletableFuture<Ack> write(MigratableVolume volume, int value) {
    var data = MemorySegment.ofArray(filled(SIZE, value));
    return volume.change(attached -> attached.write(0, data, false));
  }

  private void writeAndFlush(MigratableVolume volume, int value) throws ClusterException {
    cluster.await(write(volume, value));
    cluster.await(volume.flush(AttachedVolume::flush));
  }

  private void assertFilled(MigratableVolume volume, int value) throws ClusterException {
    assertThat(cluster.await(volume.read(0, SIZE)).toArray(ValueLayout.JAVA_BYTE))
        .isEqualTo(filled(SIZE, value));
  }
}
