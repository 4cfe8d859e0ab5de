package io.lumeo.simulation;

import static io.lumeo.simulation.SimulatedCluster.thin;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.gateway.AttachedVolume;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.simulation.SimulatedCluster.Shape;
import io.lumeo.testing.Slow;
import io.lumeo.testing.TestRepetitions;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// One datanode returns to a recent image of its disk or memory. The simulated datanodes have no
/// disk counters, so only the protocol keeps its old data from being read.
class RevertedDatanodeModelTest {
  private static final String VOLUME = "data";
  private static final int EXTENTS = 3;

  /// What happens to the other processes when the datanode is reverted.
  enum Others {
    SURVIVE,
    DATANODES_RESTART,
    GATEWAY_DETACHES,
    GATEWAY_RESTARTS,
    ALL_RESTART
  }

  @ParameterizedTest
  @EnumSource
  @Slow
  void noReadIsStaleAndTheReplicaIsRepaired(Others others) {
    var one = Long.getLong("seed");
    int count = Integer.getInteger("seeds", TestRepetitions.of(60, 2000));
    (one == null ? LongStream.rangeClosed(1, count) : LongStream.of(one))
        .forEach(seed -> {
          try {
            new History(seed, 3).run(others);
          } catch (AssertionError | ClusterException e) {
            throw new AssertionError("-Dseed=%d: %s".formatted(seed, e.getMessage()), e);
          }
        });
  }

  @Test
  void aGatewayWaitsRatherThanUseTheOnlyReplicaIfItIsBehind() throws ClusterException {
    var history = new History(1, 1);
    var cluster = history.cluster;
    history.write(0, 1, 1);
    cluster.await(history.volume.flush());
    history.image.take();
    history.write(0, 1, 2);
    cluster.await(history.volume.flush());

    history.image.boot();
    var read = history.volume.read(0, 1);
    var flushed = history.volume.write(1, MemorySegment.ofArray(new byte[1]), true);
    cluster.run(Duration.ofSeconds(30));

    assertThat(read).isNotDone();
    assertThat(flushed).isNotDone();
  }

  private static final class History {
    private final Random random;
    private final SimulatedCluster cluster;
    private final String reverted;
    private final DatanodeImage image;
    private final byte[] expected;
    private final Map<String, byte[]> snapshots = new TreeMap<>();
    private AttachedVolume volume;

    History(long seed, int datanodes) throws ClusterException {
      random = new Random(new SplittableRandom(seed).nextLong());
      cluster = new SimulatedCluster(random, Shape.SMALL.withNodes(3, datanodes, 3));
      reverted = "datanode-" + (1 + random.nextInt(datanodes));
      image = new DatanodeImage(cluster, random, reverted);
      expected = new byte[EXTENTS * (int) cluster.shape.geometry().extentBytes()];
      cluster.create(VOLUME, EXTENTS, thin(datanodes));
      volume = attach(VOLUME);
    }

    void run(Others others) throws ClusterException {
      steps(1 + random.nextInt(12));
      image.take();
      steps(1 + random.nextInt(6));
      revert(others);
      steps(random.nextInt(12));
      assertContent(volume, expected);
      cluster.await(volume.detach());

      var checker = new ClusterInvariantChecker(cluster, new AllowedFailures(cluster));
      cluster.run(Duration.ofSeconds(10));
      cluster.runUntil("the cluster is healthy", () -> checker.flaw() == null);
      checker.check();
      assertContent(attach(VOLUME), expected);
      for (var snapshot : snapshots.entrySet()) {
        assertContent(attach(snapshot.getKey()), snapshot.getValue());
      }
    }

    private void revert(Others others) throws ClusterException {
      boolean sameGateway = others == Others.SURVIVE || others == Others.DATANODES_RESTART;
      if (!sameGateway || random.nextBoolean()) {
        cluster.await(others == Others.GATEWAY_DETACHES ? volume.detach() : volume.flush());
      }
      cluster.names().stream()
          .filter(name -> !name.equals(reverted) && restarts(others, SimulatedCluster.role(name)))
          .forEach(cluster::restart);
      if (random.nextBoolean()) {
        image.boot();
      } else {
        image.resume();
      }
      if (!sameGateway) {
        cluster.runUntil("the lease has ended", () -> cluster.state().leases().isEmpty());
        volume = attach(VOLUME);
      }
    }

    private static boolean restarts(Others others, PeerIdentity.Role role) {
      return switch (others) {
        case SURVIVE, GATEWAY_DETACHES -> false;
        case DATANODES_RESTART -> role == PeerIdentity.Role.DATANODE;
        case GATEWAY_RESTARTS -> role == PeerIdentity.Role.GATEWAY;
        case ALL_RESTART -> true;
      };
    }

    private void steps(int count) throws ClusterException {
      for (int step = 0; step < count; step++) {
        int dice = random.nextInt(20);
        if (dice < 10) {
          int offset = random.nextInt(expected.length);
          write(offset, 1 + random.nextInt(expected.length - offset), 1 + random.nextInt(255));
        } else if (dice < 14) {
          cluster.await(volume.flush());
        } else if (dice < 18) {
          assertContent(volume, expected);
        } else if (dice < 19) {
          cluster.run(Duration.ofMillis(random.nextInt(9000)));
        } else {
          var name = "snapshot-" + snapshots.size();
          cluster.snapshot(VOLUME, name);
          snapshots.put(name, expected.clone());
        }
      }
    }

    private void write(int offset, int lengthBytes, int value) throws ClusterException {
      cluster.write(volume, offset, lengthBytes, value);
      Arrays.fill(expected, offset, offset + lengthBytes, (byte) value);
    }

    /// The gateway on the reverted datanode's host prefers its replicas.
    private AttachedVolume attach(String name) throws ClusterException {
      return cluster.attach(reverted.replace("datanode", "gateway"), name);
    }

    private void assertContent(AttachedVolume attached, byte[] content) throws ClusterException {
      assertThat(cluster.read(attached, 0, content.length)).isEqualTo(content);
    }
  }
}
