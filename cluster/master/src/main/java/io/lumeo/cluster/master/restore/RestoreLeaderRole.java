package io.lumeo.cluster.master.restore;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.master.MasterMetadataBackup;
import io.lumeo.cluster.master.membership.CertificateExpiryTracker;
import io.lumeo.cluster.master.membership.DuplicateDatanodeDetector;
import io.lumeo.cluster.master.membership.NodeEnrollmentService;
import io.lumeo.cluster.master.term.LeaderRole;
import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ReplicaReportSet;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.DatanodeRequest.ReplicaReport;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.cluster.protocol.status.MasterRestoreReport;
import io.lumeo.problem.Problem;
import io.lumeo.problem.RemedyAction;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The leader role that restores the masters' state from a backup. It lists every datanode's
/// replicas, [reconciles][io.lumeo.cluster.metadata.MasterRestoreReconciler] them with the backup,
/// and loads the result through the log. Until then the state is empty and nothing is served or
/// deleted, so a new leader simply starts over.
public final class RestoreLeaderRole implements LeaderRole {
  private static final Logger LOG = System.getLogger(RestoreLeaderRole.class.getName());

  /// Fits in a log entry after Base64 encoding.
  private static final int PART_BYTES = 40 << 10;

  private static final int PAGE_SIZE = 1000;

  private record DatanodeListing(
      DatanodeStatus status,
      DatanodeRequest.HighWaterMarks highest,
      List<ReplicaReport> replicas) {}

  private final LeaderTermContext term;
  private final NodeEnrollmentService enrollment;
  private final CertificateExpiryTracker certificates;
  private final DuplicateDatanodeDetector duplicateDetector;
  private final @Nullable MasterMetadataBackup backup;

  /// The incarnation of each datanode that has sent a heartbeat.
  private final Map<String, Long> seen = new TreeMap<>();

  private final Map<String, DatanodeListing> listings = new TreeMap<>();
  private final Set<String> fetching = new TreeSet<>();
  private final Set<String> excludedNodes = new TreeSet<>();
  private long lastArrivalNanos;
  private boolean loading;
  private boolean hasFileRows;
  private @Nullable String lastFailure;

  /// @param backup null if this master was not given the backup that the others are restoring
  public RestoreLeaderRole(
      LeaderTermContext term,
      NodeEnrollmentService enrollment,
      CertificateExpiryTracker certificates,
      @Nullable MasterMetadataBackup backup) {
    this.term = term;
    this.enrollment = enrollment;
    this.certificates = certificates;
    this.backup = backup;
    duplicateDetector = new DuplicateDatanodeDetector(term);
    lastArrivalNanos = term.nanos();
    LOG.log(Level.WARNING, "the masters are being restored from a backup");
    term.schedulePeriodic(term.timings().heartbeat(), this::advance);
  }

  @Override
  public double heartbeatFailureRatio() {
    return 0;
  }

  /// Join tokens can be created during a restore, because datanodes must rejoin if the CA was lost.
  @Override
  public CompletableFuture<? extends Record> handle(PeerIdentity from, ClusterRequest<?> request) {
    return switch (request) {
      case MasterRequest.Heartbeat beat ->
          duplicateDetector.check(beat.status()).thenCompose(_ -> heartbeat(beat.status()));
      case ClusterAdminRequest.Restore(var excluded) -> report(excluded);
      case ClusterAdminRequest.CertificateRequest<?> it -> certificates.handle(it);
      case ClusterAdminRequest.AddToken token -> enrollment.addToken(token);
      default ->
          ClusterException.failure(
              Code.BUSY,
              "the masters are being restored from a backup",
              RemedyAction.SHOW_RESTORE
                  .of()
                  .withInstruction("check the progress with '{command}'"));
    };
  }

  private CompletableFuture<MasterRequest.HeartbeatReply> heartbeat(DatanodeStatus status) {
    var node = status.node();
    if (!Objects.equals(seen.put(node, status.incarnation()), status.incarnation())) {
      lastArrivalNanos = term.nanos();
    }
    if (!isListed(node) && fetching.add(node)) {
      term.runInBackground(
          ClusterFutures.andFinally(
              list(status).thenAccept(listing -> listings.put(node, listing)),
              () -> fetching.remove(node)));
    }
    return completedFuture(
        new MasterRequest.HeartbeatReply(
            term.log().status().members().stream()
                .map(ReplicatedLog.RaftMember::address)
                .toList()));
  }

  /// A restart invalidates the listing, because the datanode may have regained a disk.
  private boolean isListed(String node) {
    var listing = listings.get(node);
    return listing != null && Objects.equals(seen.get(node), listing.status().incarnation());
  }

  private CompletableFuture<DatanodeListing> list(DatanodeStatus status) {
    return term.call(
            status.address(), new DatanodeRequest.GetHighWaterMarks(), term.timings().down())
        .thenCompose(highest -> fetchPage(new DatanodeListing(status, highest, new ArrayList<>())));
  }

  private CompletableFuture<DatanodeListing> fetchPage(DatanodeListing partial) {
    var status = partial.status();
    var replicas = partial.replicas();
    long afterPid = replicas.isEmpty() ? 0 : replicas.getLast().pid();
    var request = new DatanodeRequest.ListReplicas(status.incarnation(), 0, afterPid, PAGE_SIZE);
    return term.call(status.address(), request, term.timings().down())
        .thenCompose(reports -> {
          replicas.addAll(reports.replicas());
          var next = new DatanodeListing(reports.status(), partial.highest(), replicas);
          return reports.replicas().size() < PAGE_SIZE ? completedFuture(next) : fetchPage(next);
        });
  }

  private CompletableFuture<MasterRestoreReport> report(List<String> excluded) {
    excludedNodes.addAll(excluded);
    var reasons = Stream.concat(waitReasons().stream(), Optional.ofNullable(lastFailure).stream());
    return completedFuture(
        new MasterRestoreReport(
            null,
            reasons.toList(),
            List.copyOf(listings.keySet()),
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            true));
  }

  /// Any unreported replica may be the only one with the latest generation.
  private List<String> waitReasons() {
    if (backup == null) {
      return List.of(
          ("master %s is the leader but has no backup; unpack the backup on that master"
                  + " too, and restart it")
              .formatted(term.log().status().self()));
    }
    var reasons = new ArrayList<>(duplicateDetector.problems().map(Problem::message).toList());
    var expected = new TreeSet<>(seen.keySet());
    expected.addAll(backup.datanodes());
    expected.removeAll(excludedNodes);
    for (var node : expected) {
      if (!isListed(node)) {
        reasons.add(
            "datanode %s has not reported its replicas; start it or, if it is gone, run '%s --without %s'"
                .formatted(node, RemedyAction.SHOW_RESTORE.of().command(), node));
        continue;
      }
      for (var disk : backup.absentDisks(requireNonNull(listings.get(node)).status())) {
        reasons.add(
            "disk %s of datanode %s is unavailable; bring it back, and restart the datanode"
                .formatted(disk, node));
      }
    }
    return reasons;
  }

  /// Waits before loading, so that datanodes unknown to the backup can report and the old masters'
  /// leases expire.
  private void advance() {
    if (!term.state().isLoading()) {
      // Marks the state, so that a leader without the backup does not begin an empty cluster.
      term.runInBackground(term.commit(new ClusterMetadataCommand.LoadState(0, "", false)));
    } else if (backup != null && !loading && !hasFileRows) {
      loading = true;
      term.onComplete(
          new FileRowLoader(term).load(backup),
          _ -> {
            hasFileRows = true;
            loading = false;
          },
          this::onFailure);
    } else if (backup != null
        && !loading
        && waitReasons().isEmpty()
        && term.hasElapsed(term.timings().down(), lastArrivalNanos)) {
      loading = true;
      term.onComplete(
          reconcile(backup).thenCompose(image -> load(image, 0)),
          _ ->
              LOG.log(
                  Level.WARNING,
                  "the masters have been restored; see %s"
                      .formatted(RemedyAction.SHOW_RESTORE.of().command())),
          this::onFailure);
    }
  }

  private void onFailure(ClusterException failure) {
    LOG.log(Level.WARNING, () -> "restore failed and will be retried: " + failure.getMessage());
    lastFailure = failure.getMessage();
    loading = false;
  }

  private CompletableFuture<byte[]> reconcile(MasterMetadataBackup from) {
    var all = List.copyOf(listings.values());
    int randomOffset = term.loop().random().nextInt();
    var now = term.loop().now();
    return term.bindToTerm(
        term.loop()
            .runBlocking(() -> {
              var reportSet = new ReplicaReportSet();
              for (var listing : all) {
                var status = listing.status();
                reportSet.add(status, listing.highest(), listing.replicas());
                reportSet.setAbsentDisks(status.node(), from.absentDisks(status));
              }
              return from.reconcile(term.state().namespace(), reportSet, randomOffset, now);
            }));
  }

  private CompletableFuture<Ack> load(byte[] image, int part) {
    int end = Math.min(image.length, (part + 1) * PART_BYTES);
    var text =
        Base64.getEncoder().encodeToString(Arrays.copyOfRange(image, part * PART_BYTES, end));
    boolean last = end == image.length;
    return term.commit(new ClusterMetadataCommand.LoadState(part, text, last))
        .thenCompose(_ -> last ? ClusterFutures.done() : load(image, part + 1));
  }
}
