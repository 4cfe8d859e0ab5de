package io.lumeo.simulation;

import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ClusterMetadataCommandCodec;
import io.lumeo.cluster.metadata.ClusterMetadataCommandResult;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.DatanodeRequest.ScrubAction;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.GatewayRequest;
import io.lumeo.cluster.protocol.NodeMode;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// One simulator run: a cluster, clients, an operator and faults, all derived from one seed. After
/// the faults end, the cluster must become healthy, and every volume is read again.
final class VolumeSimulation {
  /// Extents of four blocks of four bytes: all that happens meets in the same few bytes.
  private static final ExtentGeometry TINY = new ExtentGeometry(4, 4);

  private static final int STEPS = 120;

  /// Far more than any history needs, unless something is tried again without a pause.
  private static final int MAX_REQUESTS = 50_000;

  /// How a history has ended, if no promise was broken.
  ///
  /// @param answered the requests of clients that succeeded while there were faults
  /// @param destroyed whether the faults hit all replicas of some block, so that nothing could heal
  /// @param mixedRequests those between nodes of different versions
  /// @param handovers the requests for a handover that succeeded
  record Outcome(int answered, boolean destroyed, int mixedRequests, int handovers) {}

  private final Random random;
  private final SimulationTrace trace;
  private final SimulatedCluster cluster;
  private final SimulatedVolumeClients clients;
  private final SimulatedGuests guests;
  private final SimulatedOperator operator;
  private final ClusterFaultInjector faultInjector;
  private final AllowedFailures allowedFailures;
  private final ClusterInvariantChecker inspector;
  private final SimulatedUpgrade upgrade;
  private boolean migrations;
  private int requests;
  private int handovers;

  private VolumeSimulation(long seed, SimulationTrace trace) {
    this.random = new Random(new SplittableRandom(seed).nextLong());
    this.trace = trace;
    var shape =
        new SimulatedCluster.Shape(
            TINY,
            random.nextInt(5) == 0 ? 1 : 3,
            3 + random.nextInt(2),
            2,
            random.nextInt(3) == 0 ? 2 : 1,
            100 * TINY.extentBytes(),
            random.nextInt(3) == 0 ? (3 + random.nextInt(6)) * TINY.extentBytes() : 0,
            1 + random.nextInt(3));
    this.cluster = new SimulatedCluster(random, shape);
    trace.follow(cluster.clock);
    trace.add(shape::toString);
    var models = new VolumeModelRegistry();
    this.allowedFailures = new AllowedFailures(cluster);
    this.inspector = new ClusterInvariantChecker(cluster, allowedFailures);
    this.clients =
        new SimulatedVolumeClients(cluster, random, trace, models, allowedFailures, inspector);
    this.guests = new SimulatedGuests(cluster, random, trace, models, allowedFailures);
    this.operator = new SimulatedOperator(cluster, random, trace, clients);
    this.faultInjector = new ClusterFaultInjector(cluster, random, trace, allowedFailures, clients);
    this.upgrade = new SimulatedUpgrade(cluster, random, trace, faultInjector);
    cluster.intercept((from, to, request, own) -> {
      var service = upgrade.of(to, own);
      if (++requests > MAX_REQUESTS) {
        throw new AssertionError(
            "too many requests, probably a retry loop: " + SimulationTrace.brief(request));
      }
      faultInjector.onRequest(from, to, request, service);
      var reply = service.handle(from, request);
      trace.message(from, to, request, reply);
      if (request instanceof GatewayRequest.HandOverLease) {
        var _ = reply.thenRun(() -> handovers++);
      }
      return reply;
    });
    cluster.observe((entry, outcome, state) -> {
      var command = decoded(entry);
      trace.add(() ->
          "  commit %s = %s"
              .formatted(SimulationTrace.brief(command), SimulationTrace.brief(outcome)));
      upgrade.check(command);
      models.follow(command, (ClusterMetadataCommandResult) outcome, state);
      inspector.check();
    });
  }

  /// Runs the history of a seed.
  ///
  /// @throws AssertionError if a promise is broken
  static Outcome run(long seed, SimulationTrace trace) throws IOException {
    return new VolumeSimulation(seed, trace).run();
  }

  /// Runs a seed with an [SimulatedUpgrade], which is often unfinished at the end.
  static Outcome runWithUpgrade(long seed, SimulationTrace trace) throws IOException {
    var history = new VolumeSimulation(seed, trace);
    history.upgrade.begin();
    return history.run();
  }

  /// Runs a seed with [SimulatedGuests] in place of the usual clients.
  static Outcome runWithMigrations(long seed, SimulationTrace trace) throws IOException {
    var history = new VolumeSimulation(seed, trace);
    history.migrations = true;
    return history.run();
  }

  /// The promise that the history of a seed finds broken, if any.
  static Optional<String> verdict(long seed) {
    try {
      var _ = run(seed, new SimulationTrace(false));
      return Optional.empty();
    } catch (AssertionError | RuntimeException | IOException e) {
      return Optional.of(reason(e));
    }
  }

  /// The promise that was broken, from what [#run] has thrown.
  static String reason(Throwable thrown) {
    var cause = thrown.getCause();
    return cause != null ? reason(cause) : thrown.toString();
  }

  private Outcome run() throws IOException {
    if (random.nextInt(3) == 0) {
      operator.slowDownRepair();
    }
    var first = operator.create();
    cluster.runUntil("the first volume is created", operator::isIdle);
    if (!migrations) {
      clients.attach("gateway-1", first);
    }
    cluster.run(Duration.ofMillis(20));
    int faultShare = 2 + random.nextInt(10);
    for (int step = 0; step < STEPS; step++) {
      if (upgrade.hasNodesLeft() && random.nextInt(14) == 0) {
        upgrade.next();
      }
      step(faultShare);
      cluster.run(pause());
      if (step % 20 == 19) {
        inspector.checkState();
      }
    }
    int answered = clients.answered() + guests.answered();
    upgrade.awaitRestarts();
    faultInjector.stop();
    try {
      heal();
      verify();
    } catch (NotHealthyError | ClusterException e) {
      if (!inspector.isDataDestroyed()) {
        throw e;
      }
      return new Outcome(answered, true, upgrade.mixedRequests(), handovers);
    }
    return new Outcome(answered, false, upgrade.mixedRequests(), handovers);
  }

  private void step(int faultShare) {
    int dice = random.nextInt(100);
    if (dice < faultShare) {
      faultInjector.injectFault();
    } else if (dice < 92 && migrations) {
      guests.step();
    } else if (dice < 92) {
      clients.step();
    } else if (dice < 97) {
      operator.changeVolumes();
    } else if (dice < 99) {
      operator.changeDatanodes();
    } else {
      operator.changeMasters();
    }
  }

  /// Mostly so short that requests overlap, and sometimes so long that timeouts pass.
  private Duration pause() {
    int dice = random.nextInt(100);
    int mostMicros = dice < 50 ? 1000 : dice < 80 ? 20_000 : dice < 95 ? 500_000 : 3_000_000;
    return Duration.ofNanos(1000L * random.nextInt(mostMicros));
  }

  private void heal() throws IOException {
    await(() -> guests.stop() ? null : "guest requests are still pending");
    await(() -> clients.areIdle() ? null : "client requests are still pending");
    await(() -> operator.isIdle() ? null : "operator requests are still pending");
    clients.readEverywhere();
    await(() -> clients.areIdle() ? null : "reads are still pending");
    await(() -> {
      clients.detachAll();
      var flaw = inspector.flaw();
      return flaw != null || clients.areIdle() ? flaw : "volumes are not detached";
    });
    inspector.check();
    inspector.checkState();
    inspector.checkMastersAgree();
  }

  /// Performs the operator's tasks: ends maintenance, cancels decommissions that would leave too
  /// few datanodes, enlarges a performance tier that blocks repair, and scrubs.
  private void tendDatanodes() {
    var nodes = cluster.state().nodes();
    int spare = nodes.size() - 3;
    for (var node : nodes) {
      if (node.mode() == NodeMode.MAINTENANCE
          || (node.mode() == NodeMode.DECOMMISSIONING && spare-- <= 0)) {
        var _ = cluster.send(new ClusterAdminRequest.SetMode(node.id(), NodeMode.IN_SERVICE));
      }
      if (inspector.lacksFastDisk()) {
        cluster.tier(node.id()).orElseThrow().setCapacity(cluster.shape.diskBytes());
      }
      if (allowedFailures.isRotten()) {
        var _ = cluster.send(new ClusterAdminRequest.ScrubNode(node.id(), ScrubAction.START));
      }
    }
  }

  /// Half of the times after a power cut of all, which must lose nothing now.
  private void verify() throws ClusterException {
    tendDatanodes();
    if (random.nextBoolean()) {
      trace.add(() -> "last power cut");
      cluster.names().forEach(cluster::restart);
      inspector.check();
    }
    for (var volume : cluster.state().volumes(null, 100)) {
      try {
        clients.verify("gateway-1", volume.uuid());
      } catch (ClusterException e) {
        // A request of the operator that came late may have deleted it just now.
        if (cluster.state().volume(volume.uuid()).isPresent()) {
          throw e;
        }
      }
    }
  }

  private void await(Supplier<@Nullable String> flaw) {
    for (int waits = 0; ; waits++) {
      var found = flaw.get();
      if (found == null) {
        return;
      }
      if (waits * 500L > SimulatedCluster.TIMEOUT.toMillis()) {
        throw new NotHealthyError("the cluster did not recover after the faults ended: " + found);
      }
      tendDatanodes();
      cluster.run(Duration.ofMillis(500));
    }
  }

  /// A log entry is a leader epoch and a command.
  private static ClusterMetadataCommand decoded(byte[] entry) {
    return ClusterMetadataCommandCodec.decode(Arrays.copyOfRange(entry, Long.BYTES, entry.length));
  }

  private static final class NotHealthyError extends AssertionError {
    private static final long serialVersionUID = 1;

    NotHealthyError(String message) {
      super(message);
    }
  }
}
