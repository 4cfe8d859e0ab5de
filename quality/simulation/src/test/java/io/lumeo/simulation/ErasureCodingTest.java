package io.lumeo.simulation;

import static io.lumeo.simulation.ClusterScenario.assertRefused;
import static io.lumeo.simulation.ClusterScenario.seconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.lumeo.cluster.datanode.MemoryExtentStore;
import io.lumeo.cluster.files.DamagedFileRange;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.ClusterFileHealth;
import io.lumeo.cluster.protocol.files.ClusterFileHealth.State;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.ErasureCodingStatus;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;

/// Tests the documented behavior of erasure-coded files.
class ErasureCodingTest {
  @SeededTest(seeds = 1, nightly = 20)
  void aSealedSegmentIsCodedWhenItIsOldEnoughAndThenCostsHalf(Random random) throws IOException {
    var it =
        new ErasureCodingFixture(
            random, 9, new RedundancyPolicy.ErasureCoding(6, 3, seconds(20), 0));
    long id = it.upload(192);
    it.seal();
    it.cluster.run(seconds(19));
    assertThat(it.storedBytes()).isEqualTo(3 * 192);

    it.awaitStable();
    it.cluster.run(seconds(2));

    it.assertReadable();
    assertThat(it.verify(id)).isEmpty();
    assertThat(it.storedBytes()).isEqualTo(192 * 9 / 6);
    assertThat(holders(it, id)).doesNotHaveDuplicates();
    assertThat(it.health(id).erasureCodedBytes()).isEqualTo(192);
    var space = it.status().space();
    assertThat(space.allocatedBytes()).isEqualTo(288);
    long usableBytes = (space.validBytes() - space.reserveBytes()) * 6 / 9;
    assertThat(it.cluster.call(new ClusterFileRequest.GetErasureCodingStatus()).codes())
        .containsExactly(new ErasureCodingStatus.SchemeUsage(6, 3, 1, 192, 288, usableBytes));
    assertThat(it.status().problems()).isEmpty();

    it.change(new ClusterFileChange.Purge(id));
    it.cluster.runUntil("the fragments are freed", () -> it.storedBytes() == 0);
  }

  @SeededTest(seeds = 2, nightly = 50)
  void anyThreeOfNineAreToleratedAndRebuiltAutomatically(Random random) throws IOException {
    var it = new ErasureCodingFixture(random, 12, 6, 3);
    long id = it.uploadCoded();
    var victims = holders(it, id);
    Collections.shuffle(victims, random);

    victims.subList(0, 3).forEach(it::destroy);

    it.assertReadable();
    assertThat(it.verify(id))
        .extracting(DamagedFileRange::node)
        .hasSameElementsAs(victims.subList(0, 3));
    it.awaitStable();
    assertThat(it.verify(id)).isEmpty();

    // Only what was rebuilt can give the bytes now.
    victims.subList(3, 6).forEach(it::destroy);
    it.assertReadable();
  }

  @SeededTest(seeds = 2, nightly = 50)
  void filesWithTooFewFragmentsAreReportedUntilADatanodeReturns(Random random) throws IOException {
    var it = new ErasureCodingFixture(random, 5, 3, 2);
    long id = it.uploadCoded();
    var nodes = holders(it, id);
    assertThat(it.status().datanodes()).allMatch(ClusterStatus.DatanodeInfo::safeToStop);
    it.destroy(nodes.get(0));
    it.destroy(nodes.get(4));
    it.cluster.run(seconds(10));

    assertThat(it.health(id).state()).isEqualTo(State.DEGRADED);
    assertThat(it.health(id).missingFragments()).containsExactly(it.pid(id, 0), it.pid(id, 4));
    assertThat(it.status().healing().unavailable()).isZero();
    assertThat(it.status().problems())
        .map(Problem::message)
        .anyMatch(text -> text.contains("bring another machine back, or add one"));
    assertThat(it.status().datanodes())
        .allMatch(node -> node.safeToStop() == !node.up(), "only those that are up are needed");
    it.cluster.call(new ClusterAdminRequest.RemoveNode(nodes.get(0)));

    it.cluster.kill(nodes.get(1));
    it.cluster.run(seconds(10));

    assertThat(it.cluster.call(new ClusterFileRequest.ListUnhealthyFiles(0)).files())
        .extracting(ClusterFileHealth::state, ClusterFileHealth::lostBytes)
        .containsExactly(tuple(State.UNAVAILABLE, 256L));
    assertThat(it.status().healing().unavailable()).isEqualTo(3);
    assertRefused(
        () -> it.cluster.call(new ClusterAdminRequest.RemoveNode(nodes.get(1))),
        Code.REFUSED,
        "only");
    assertThatThrownBy(() -> it.read(id)).hasMessageContaining("only 2 of the 3+2 fragments");

    List.of(0, 1, 4).forEach(number -> it.cluster.start(nodes.get(number)));
    it.awaitStable();
    it.assertReadable();
    assertThat(it.health(id).state()).isEqualTo(State.HEALTHY);
  }

  @SeededTest(seeds = 1, nightly = 20)
  void aReplicatedFileWithoutDisksIsReported(Random random) throws IOException {
    var it = new ErasureCodingFixture(random, 3, 3, 2);
    long id = it.uploadSealed();
    var replicas = it.segment(id).slot().current();

    replicas.forEach(replica -> it.destroy(replica.node()));
    replicas.forEach(replica -> it.cluster.start(replica.node()));
    it.cluster.run(seconds(10));

    assertThat(it.health(id).state()).isEqualTo(State.UNAVAILABLE);
  }

  @SeededTest(seeds = 1, nightly = 20)
  void tooFewMachinesAreReportedAndTheFileStaysReplicated(Random random) throws IOException {
    var it = new ErasureCodingFixture(random, 4, 3, 2);
    long id = it.uploadSealed();
    it.cluster.run(seconds(5));

    assertThat(it.segment(id).stripe()).isNull();
    assertThat(it.status().problems())
        .map(Problem::message)
        .singleElement()
        .asString()
        .contains("3+2 needs 5 machines with a datanode in service, but the cluster has 4");

    it.cluster.start("datanode-5");
    it.awaitStable();
    assertThat(it.status().problems()).isEmpty();
  }

  @SeededTest(seeds = 2, nightly = 50)
  void damageInEveryFragmentIsToleratedAndRepaired(Random random) throws IOException {
    var it = new ErasureCodingFixture(random, 5, 3, 2);
    long id = it.uploadCoded();
    for (int fragment = 0; fragment < 5; fragment++) {
      assertThat(store(it, id, fragment).flip(it.pid(id, fragment), fragment / 2)).isTrue();
    }

    it.assertReadable();
    it.verify(id); // no read needs the last one

    it.awaitStable();
    it.cluster.run(seconds(2));
    assertThat(it.verify(id)).isEmpty();
    assertThat(it.status().healing().repairedReplicas()).isEqualTo(5);
  }

  @SeededTest(seeds = 1, nightly = 20)
  void verifyReportsDamagedParityAndAnOperatorCanRepairIt(Random random) throws IOException {
    var it = new ErasureCodingFixture(random, 5, 3, 2);
    long id = it.uploadCoded();
    var repair = new ClusterFileRequest.RepairFragment(it.pid(id, 4));
    store(it, id, 4).flip(it.pid(id, 4), 1);

    assertThat(it.cluster.call(repair))
        .isEqualTo(new ClusterFileRequest.RepairFragmentReply(it.holder(id, 4), 16));
    assertThat(it.cluster.call(repair).computedBytes()).isZero();

    store(it, id, 4).flip(it.pid(id, 4), 1);
    assertThat(it.verify(id))
        .isNotEmpty()
        .allMatch(defect -> defect.damaged() && defect.node().equals(it.holder(id, 4)));
    long replicated = it.segment(it.upload(1)).slot().pid();
    assertRefused(
        () -> it.cluster.call(new ClusterFileRequest.RepairFragment(replicated)),
        Code.INVALID,
        "is replicated");
  }

  @SeededTest(seeds = 1, nightly = 20)
  void silentCorruptionIsNeverReturnedAndIsRepaired(Random random) throws IOException {
    var it = new ErasureCodingFixture(random, 5, 3, 2);
    long id = it.uploadCoded();

    store(it, id, 1).write(it.pid(id, 1), 0, MemorySegment.ofArray(new byte[16]));

    it.assertReadable();
    assertThat(it.verify(id)).anyMatch(defect -> defect.problem().contains("are inconsistent"));

    it.repair(it.verify(id));
    it.seal();
    it.awaitStable();

    assertThat(it.verify(id)).isEmpty();
    it.assertReadable();
  }

  @SeededTest(seeds = 1, nightly = 20)
  void aReplicaWithWrongBytesNeverBecomesTheStripe(Random random) throws IOException {
    var it = new ErasureCodingFixture(random, 5, 3, 2);
    long id = it.upload(256);
    var slot = it.segment(id).slot();
    var node = slot.current().get(random.nextInt(3)).node();
    it.cluster.stores(node).getFirst().write(slot.pid(), 0, MemorySegment.ofArray(new byte[256]));

    it.seal();
    it.cluster.run(seconds(20));

    assertThat(it.status().problems())
        .map(Problem::message)
        .anyMatch(line -> line.contains("replicas differ"));
    var flaws = it.verify(id);
    assertThat(flaws)
        .extracting(DamagedFileRange::node, DamagedFileRange::silent)
        .containsOnly(tuple(node, true));
    it.repair(flaws);
    it.seal();
    it.awaitStable();
    it.assertReadable();
    assertThat(it.verify(id)).isEmpty();
  }

  @SeededTest(seeds = 1, nightly = 5)
  void theStatusReportsTooFewZonesForARule(Random random) throws IOException {
    var it =
        new ErasureCodingFixture(
            random, 5, 2, new RedundancyPolicy.ErasureCoding(2, 2, Duration.ZERO, 0));
    it.change(rule(2, 2));
    assertThat(it.status().problems()).isEmpty();

    it.change(rule(3, 2));

    assertThat(it.status().problems())
        .singleElement()
        .matches(problem -> problem.code() == ProblemCode.FRAGMENTS_SHARE_ZONE)
        .extracting(Problem::message)
        .asString()
        .contains("erasure-coded as 3+2", "so 1 cannot be placed safely");
  }

  @SeededTest(seeds = 2, nightly = 50)
  void fragmentsThatAreMadeWronglyNeverReplaceTheReplicas(Random random) throws IOException {
    var it = new ErasureCodingFixture(random, 5, 3, 2);
    long id = it.upload(256);
    var spoiled = new ArrayList<Long>();
    it.cluster.intercept((from, _, request, service) -> {
      if (request instanceof DatanodeRequest.VerifyStripe(var stripe, _) && spoiled.isEmpty()) {
        var fragment = stripe.fragments().get(random.nextInt(5));
        spoiled.add(fragment.pid());
        spoil(it.cluster.stores(fragment.current().getFirst().node()).getFirst(), fragment.pid());
      }
      return service.handle(from, request);
    });

    it.seal();
    it.awaitStable();

    assertThat(it.pid(id, 0)).isGreaterThan(spoiled.getFirst());
    assertThat(it.verify(id)).isEmpty();
  }

  @SeededTest(seeds = 2, nightly = 50)
  void aDecommissionWaitsForAFreeMachineAndARebalanceKeepsFragmentsApart(Random random)
      throws IOException {
    var it = new ErasureCodingFixture(random, 5, 3, 2);
    for (int count = 0; count < 8; count++) {
      it.uploadCoded();
    }
    it.cluster.observe((_, _, state) -> assertThat(state.invariantViolations()).isEmpty());

    it.cluster.start("datanode-6");
    it.cluster.run(seconds(2));
    it.cluster.kill("datanode-6");
    it.cluster.runUntil("it is down", () -> it.cluster.state().downNodes().contains("datanode-6"));
    it.cluster.call(new ClusterAdminRequest.SetMode("datanode-1", NodeMode.DECOMMISSIONING));
    it.cluster.run(seconds(3));
    assertThat(it.status().healing().waiting())
        .anyMatch(wait ->
            wait.extents() == 8
                && wait.reason().contains("bring another machine back, or add one"));

    it.cluster.start("datanode-6");
    it.awaitStable();
    assertThat(it.cluster.stores("datanode-1").getFirst().usedBytes()).isZero();

    it.cluster.start("datanode-7");
    it.cluster.run(seconds(2));
    it.cluster.call(new ClusterAdminRequest.Rebalance(true));
    it.cluster.runUntil("the rebalance ends", () -> !it.cluster.state().isRebalancing());
    it.awaitStable();
    assertThat(it.cluster.stores("datanode-7").getFirst().usedBytes()).isPositive();
    it.assertReadable();
  }

  private static void spoil(MemoryExtentStore store, long pid) {
    try {
      store.write(pid, 64, MemorySegment.ofArray(new byte[16]));
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private static MemoryExtentStore store(ErasureCodingFixture it, long id, int fragment) {
    return it.cluster.stores(it.holder(id, fragment)).getFirst();
  }

  private static List<String> holders(ErasureCodingFixture it, long id) {
    int count = it.stripe(id).fragments().size();
    return new ArrayList<>(
        IntStream.range(0, count).mapToObj(fragment -> it.holder(id, fragment)).toList());
  }

  private static ClusterFileChange rule(int data, int parity) {
    var redundancy =
        new RedundancyPolicy(3, new RedundancyPolicy.ErasureCoding(data, parity, Duration.ZERO, 0));
    return new ClusterFileChange.SetRule(
        new DirectoryStorageRule("a/", Duration.ZERO, Duration.ZERO, redundancy));
  }
}
