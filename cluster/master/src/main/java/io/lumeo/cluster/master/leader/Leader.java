package io.lumeo.cluster.master.leader;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.master.Master;
import io.lumeo.cluster.master.files.FileService;
import io.lumeo.cluster.master.lease.Drains;
import io.lumeo.cluster.master.lease.Fencing;
import io.lumeo.cluster.master.lease.Gateways;
import io.lumeo.cluster.master.lease.Holds;
import io.lumeo.cluster.master.lease.Leases;
import io.lumeo.cluster.master.lease.Openings;
import io.lumeo.cluster.master.lease.Overflows;
import io.lumeo.cluster.master.lease.Recovery;
import io.lumeo.cluster.master.membership.DuplicateDetector;
import io.lumeo.cluster.master.membership.FailureDetector;
import io.lumeo.cluster.master.membership.Inventories;
import io.lumeo.cluster.master.membership.Maintenance;
import io.lumeo.cluster.master.membership.Membership;
import io.lumeo.cluster.master.repair.Coder;
import io.lumeo.cluster.master.repair.Mending;
import io.lumeo.cluster.master.repair.Rebalancer;
import io.lumeo.cluster.master.repair.Relocations;
import io.lumeo.cluster.master.repair.RepairScheduler;
import io.lumeo.cluster.master.repair.Salvages;
import io.lumeo.cluster.master.repair.Syncs;
import io.lumeo.cluster.master.restore.Backups;
import io.lumeo.cluster.master.restore.Findings;
import io.lumeo.cluster.master.restore.RollbackDetector;
import io.lumeo.cluster.metadata.Node;
import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.FileRequest;
import io.lumeo.cluster.protocol.GatewayRequest;
import io.lumeo.cluster.protocol.JoinRequest;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.Peer;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.Request;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.cluster.protocol.status.Vitals;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The serving leader for one [Term]. It creates the leader's components and routes each request to
/// one of them.
final class Leader {
  private final Term term;
  private final FailureDetector detector;
  private final RollbackDetector rollbacks;
  private final Inventories inventories;
  private final Gateways gateways;
  private final Leases leases;
  private final Openings openings;
  private final Overflows overflows;
  private final Findings findings;
  private final Administration administration;
  private final FileService files;

  Leader(
      Term term,
      Master.Settings settings,
      Gateways gateways,
      Membership membership,
      RollbackDetector rollbacks,
      DuplicateDetector duplicates) {
    this.term = term;
    detector = new FailureDetector(term);
    this.gateways = gateways;
    this.rollbacks = rollbacks;
    leases = new Leases(term, gateways);
    var holds = new Holds(term);
    var fencing = new Fencing(term, detector);
    var syncs = new Syncs(term);
    openings = new Openings(term, holds, fencing);
    var drains = new Drains(term, holds, leases, openings);
    var recovery = new Recovery(term, fencing, syncs);
    var mending = new Mending(term, detector, drains, syncs);
    inventories = new Inventories(term, mending);
    var relocations = new Relocations(term, detector, drains, syncs, mending);
    overflows = new Overflows(term, detector, drains, relocations);
    var repair = new RepairScheduler(term, detector, relocations);
    var scans = new Scans(term, inventories);
    var rebalancer = new Rebalancer(term, relocations, repair, inventories, scans);
    var coder = new Coder(term);
    files = new FileService(term, coder, mending);

    findings = new Findings(term);
    var backups = new Backups(term, drains, findings);
    var sources =
        new StatusReport.Sources(
            gateways,
            detector,
            recovery,
            mending,
            relocations,
            repair,
            rebalancer,
            coder,
            backups,
            new Maintenance(term),
            duplicates);
    var submissions = new Submissions(term, drains, leases);
    administration =
        new Administration(
            term,
            submissions,
            new Salvages(term, detector, mending, submissions),
            membership,
            scans,
            backups,
            rebalancer,
            () -> new StatusReport(settings, term.state(), term.log().status()).current(sources));
  }

  double heartbeatFailureRatio() {
    return detector.failureRatio();
  }

  CompletableFuture<? extends Record> handle(Peer from, Request<?> request) {
    return switch (request) {
      case MasterRequest<?> ofNode -> handleNode(from, ofNode);
      case AdminRequest<?> ofAdmin -> administration.handle(ofAdmin);
      case FileRequest<?> ofFiles -> files.handle(ofFiles);
      case DatanodeRequest<?> _, GatewayRequest<?> _, JoinRequest _ ->
          ClusterException.failure(
              Code.INVALID,
              "this node is a master and does not handle %s requests; check the address"
                  .formatted(request.getClass().getSimpleName()));
    };
  }

  private CompletableFuture<? extends Record> handleNode(Peer from, MasterRequest<?> request) {
    return switch (request) {
      case MasterRequest.Heartbeat(var status, var vitals) -> heartbeat(from, status, vitals);
      case MasterRequest.Renew renew -> renew(renew);
      case MasterRequest.Acquire acquire -> leases.acquire(acquire);
      case MasterRequest.Release(var lease) -> leases.release(lease);
      case MasterRequest.ReadTable read -> leases.readTable(read);
      case MasterRequest.Open open ->
          leases.require(open.lease()).thenCompose(_ -> openings.open(open));
      case MasterRequest.MakeRoom full ->
          leases.require(full.lease()).thenCompose(_ -> overflows.makeRoom(full));
      case MasterRequest.Close close -> openings.close(close);
    };
  }

  private CompletableFuture<MasterRequest.Members> heartbeat(
      Peer from, DatanodeStatus status, @Nullable Vitals vitals) {
    if (!from.id().equals(status.node())) {
      return ClusterException.failure(
          Code.DENIED,
          "datanode %s sent a heartbeat with the certificate of %s; correct its node_id"
              .formatted(status.node(), from.id()));
    }

    if (!term.state().isAdmitted(status.node())) {
      return findings.admit(status).thenApply(_ -> new MasterRequest.Members(masters()));
    }
    detector.heartbeat(status, vitals);
    // Check for a rollback first, because report processing deletes unknown replicas.
    term.background(rollbacks.check(status).thenRun(() -> inventories.heartbeat(status)));
    return completedFuture(
        new MasterRequest.Members(masters(), term.state().reservedBytes(status.node())));
  }

  private CompletableFuture<MasterRequest.Renewed> renew(MasterRequest.Renew request) {
    gateways.heartbeat(request.status());
    return leases
        .renew(request.leases())
        .thenApply(renewed ->
            new MasterRequest.Renewed(
                renewed,
                masters(),
                datanodes(node -> !node.up()),
                datanodes(Node::throttled),
                detector.vitals().stream().filter(Vitals::asyncWal).map(Vitals::node).toList()));
  }

  private List<String> masters() {
    return term.log().status().members().stream().map(ReplicatedLog.Member::address).toList();
  }

  private List<String> datanodes(Predicate<Node> which) {
    return term.state().nodes().stream().filter(which).map(Node::id).toList();
  }
}
