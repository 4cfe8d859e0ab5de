package io.lumeo.simulation;

import static io.lumeo.simulation.ClusterScenario.seconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.datanode.MemoryExtentStore;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;

/// Random histories of files that are being coded and rebuilt while masters and datanodes are
/// killed, paused and cut off, messages are lost, late and doubled, operators move things, and two
/// datanodes at a time lose their disks or rot. No read gives wrong bytes, no file is lost, and
/// when the faults end every file is coded, whole, and costs what it should.
class ErasureModelTest {
  private static final int FILES = 5;
  private static final int ROUNDS = 3;
  private static final int FAULTS = 12;

  /// As many as three replicas and two fragments of parity both survive.
  private static final int DOOMED = 2;

  @SeededTest(seeds = 12, nightly = 500)
  void noFileIsLostOrCorruptAndAllEndUpEncodedAndHealthy(Random random) throws IOException {
    var coding = new RedundancyPolicy.ErasureCoding(random.nextInt(2, 5), 2, seconds(2), 0);
    var it = new ErasureCodingFixture(random, coding.data() + 2 + random.nextInt(3), coding);
    for (int round = 0; round < ROUNDS; round++) {
      for (int count = 0; count < FILES; count++) {
        it.uploadSealed();
      }
      var faults = new Faults(it, random);
      for (int count = 0; count < FAULTS; count++) {
        faults.next();
        faults.read();
        it.cluster.run(Duration.ofMillis(random.nextInt(1 << random.nextInt(4, 14))));
        assertThat(it.cluster.state().invariantViolations()).isEmpty();
      }
      faults.end();

      it.assertReadable();
      for (long id : it.uploaded.keySet()) {
        it.verify(id); // finds the rot that no read has met
      }
      it.awaitStable();
      for (long id : it.uploaded.keySet()) {
        assertThat(it.verify(id)).isEmpty();
      }
      assertThat(faults.wrongReads).isEmpty();
    }
  }

  /// Those of one round.
  private static final class Faults {
    final List<String> wrongReads = new ArrayList<>();

    private final ErasureCodingFixture it;
    private final SimulatedCluster cluster;
    private final Random random;
    private final List<String> datanodes;
    private final List<String> doomed;
    private final TreeSet<String> paused = new TreeSet<>();
    private final TreeSet<Long> purged = new TreeSet<>();

    Faults(ErasureCodingFixture it, Random random) {
      this.it = it;
      this.cluster = it.cluster;
      this.random = random;
      datanodes = new ArrayList<>(cluster.names(PeerIdentity.Role.DATANODE));
      Collections.shuffle(datanodes, random);
      doomed = datanodes.subList(0, DOOMED);
      cluster.network.setFaultRate(random.nextInt(3) * 0.02);
    }

    void next() throws IOException {
      var node = any(cluster.names());
      switch (random.nextInt(12)) {
        case 0 -> kill(node);
        case 1 -> revive(node);
        case 2 ->
            restart(random.nextBoolean() ? node : any(cluster.names(PeerIdentity.Role.MASTER)));
        case 3 -> pause(node);
        case 4 -> cluster.partition(List.of(node), List.of(any(datanodes), any(cluster.names())));
        case 5 -> cluster.network.heal();
        case 6 -> replaceDisk(any(doomed));
        case 7 -> rot(cluster.stores(any(doomed)).getFirst());
        case 8 -> kill(any(doomed));
        case 9 -> {
          var _ =
              cluster.send(
                  new ClusterAdminRequest.SetMode(any(datanodes), any(List.of(NodeMode.values()))));
        }
        case 10 -> {
          var _ = cluster.send(new ClusterAdminRequest.Rebalance(true));
        }
        default -> purge(any(List.copyOf(it.uploaded.keySet())));
      }
    }

    void read() {
      long id = any(List.copyOf(it.uploaded.keySet()));
      var bytes = it.uploaded.get(id);
      int from = random.nextInt(bytes.length);
      var expected = Arrays.copyOfRange(bytes, from, random.nextInt(from, bytes.length) + 1);
      var _ =
          it.startRead(id, from, expected.length)
              .thenAccept(read -> {
                if (!Arrays.equals(read, expected)) {
                  wrongReads.add("file %d from %d".formatted(id, from));
                }
              });
    }

    /// The pause outlasts all pending operator requests.
    void end() throws IOException {
      cluster.network.heal();
      cluster.network.setFaultRate(0);
      cluster.names().forEach(this::revive);
      cluster.run(seconds(20));
      for (var node : datanodes) {
        cluster.call(new ClusterAdminRequest.SetMode(node, NodeMode.IN_SERVICE));
      }
      cluster.call(new ClusterAdminRequest.Rebalance(false));
      for (long id : purged) {
        it.change(new ClusterFileChange.Purge(id));
        it.uploaded.remove(id);
      }
    }

    private void kill(String node) {
      if (cluster.isAlive(node)) {
        paused.remove(node);
        cluster.kill(node);
      }
    }

    private void revive(String node) {
      if (paused.remove(node)) {
        cluster.resume(node);
      } else if (!cluster.isAlive(node)) {
        cluster.start(node);
      }
    }

    private void restart(String node) {
      kill(node);
      revive(node);
    }

    private void pause(String node) {
      if (cluster.isAlive(node) && paused.add(node)) {
        cluster.pause(node);
      }
    }

    private void replaceDisk(String node) {
      kill(node);
      cluster.replaceDisk(node, 0);
      revive(node);
    }

    private void rot(MemoryExtentStore store) throws IOException {
      for (long pid : new TreeSet<>(store.headers().keySet())) {
        store.flip(pid, random.nextInt(4));
      }
    }

    private void purge(long id) {
      if (purged.size() < FILES - 1 && purged.add(id)) {
        var _ =
            cluster.send(
                new ClusterFileRequest.ApplyChange(
                    random.nextLong(), new ClusterFileChange.Purge(id)));
      }
    }

    private <T> T any(List<T> choices) {
      return choices.get(random.nextInt(choices.size()));
    }
  }
}
