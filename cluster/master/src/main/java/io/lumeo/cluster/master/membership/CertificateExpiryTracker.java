package io.lumeo.cluster.master.membership;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.status.ClusterProblemFactory;
import io.lumeo.cluster.protocol.status.EnrolledPeer;
import io.lumeo.cluster.protocol.status.PendingRenewal;
import io.lumeo.common.Sha256;
import io.lumeo.problem.Problem;
import io.lumeo.problem.RemedyAction;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/// Tracks when certificates expire, and decides which expired ones may be replaced. The reasoning
/// is in `docs/design/trust.md`.
///
/// Expiry times are replicated. Requests and approvals are not: nodes repeat their request every
/// second. Confined to the event loop.
public final class CertificateExpiryTracker {
  private static final String PREFIX = "certificate-expiry/";
  private static final Duration WARN_BEFORE = Duration.ofDays(60);

  /// A request that is not repeated for this long is dropped, with its approval.
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);

  private static final int MAX_REQUESTS_PER_NODE = 8;
  private static final int ID_HEX_DIGITS = 32;

  private record Request(PeerIdentity peer, String address, Instant expiredAt, long seenNanos) {}

  private final LeaderTermContext term;
  private final Map<String, Request> requests = new TreeMap<>();
  private final Set<String> approved = new HashSet<>();

  public CertificateExpiryTracker(LeaderTermContext term) {
    this.term = term;
  }

  public CompletableFuture<? extends Record> handle(
      ClusterAdminRequest.CertificateRequest<?> request) {
    return switch (request) {
      case ClusterAdminRequest.ReportCertificate(var peer, var expires) ->
          expiry(peer).equals(Optional.of(expires))
              ? ClusterFutures.done()
              : term.setProperty(key(peer), term.state().revocations(peer) + " " + expires);
      case ClusterAdminRequest.ListPendingRenewals _ ->
          completedFuture(new ClusterAdminRequest.PendingRenewalList(pending()));
      case ClusterAdminRequest.ApproveRenewals(var ids) -> approve(ids);
    };
  }

  /// Succeeds if an administrator has approved this key for the holder of an expired certificate.
  /// Fails with `BUSY` while approval is pending, and with `DENIED` if it is impossible.
  public CompletableFuture<Ack> requireApproval(
      EnrolledPeer holder, Instant expiredAt, String keyHash, String address) {
    var peer = holder.peer();
    if (peer.role() != PeerIdentity.Role.DATANODE && peer.role() != PeerIdentity.Role.GATEWAY) {
      return denied(peer, "does not belong to a datanode or gateway");
    }
    if (holder.revocations() < term.state().revocations(peer)) {
      return denied(peer, "is revoked");
    }
    dropAbandonedRequests();
    var id = Sha256.hex(key(peer) + " " + keyHash).substring(0, ID_HEX_DIGITS);
    if (expiry(peer).filter(expiredAt::isBefore).isPresent()) {
      requests.remove(id);
      return denied(peer, "has been replaced by a newer one");
    }
    if (!requests.containsKey(id) && requestCount(peer) >= MAX_REQUESTS_PER_NODE) {
      return denied(peer, "is used by too many processes and should be revoked");
    }
    requests.put(id, new Request(peer, address, expiredAt, term.nanos()));
    return approved.contains(id)
        ? ClusterFutures.done()
        : ClusterException.failure(
            Code.BUSY,
            "request %s awaits approval".formatted(id),
            RemedyAction.APPROVE_RENEWALS
                .of()
                .withInstruction("if the date is right, run '{command}'"));
  }

  /// Returns the pending approvals and the certificates that expire soon.
  public List<Problem> problems() {
    var problems = new ArrayList<Problem>();
    var waiting = pending().stream().map(PendingRenewal::node).distinct().toList();
    if (!waiting.isEmpty()) {
      problems.add(ClusterProblemFactory.renewalsPending(String.join(", ", waiting)));
    }
    var now = term.loop().now();
    for (var key : term.state().files().propertyKeys(PREFIX)) {
      var fields = key.split("/", 3);
      var peer = new PeerIdentity(PeerIdentity.Role.valueOf(fields[1]), fields[2]);
      expiry(peer)
          .filter(time -> time.isAfter(now) && time.isBefore(now.plus(WARN_BEFORE)))
          .map(time ->
              peer.role() == PeerIdentity.Role.ADMIN
                  ? ClusterProblemFactory.adminCertificateExpiring(peer.id(), time)
                  : ClusterProblemFactory.nodeCertificateExpiring(peer.id(), time))
          .ifPresent(problems::add);
    }
    return problems;
  }

  private List<PendingRenewal> pending() {
    dropAbandonedRequests();
    var pending = new ArrayList<PendingRenewal>();
    requests.forEach((id, it) -> {
      if (!approved.contains(id)) {
        pending.add(
            new PendingRenewal(
                id,
                it.peer().role(),
                it.peer().id(),
                it.address(),
                it.expiredAt(),
                requestCount(it.peer()) > 1));
      }
    });
    pending.sort(Comparator.comparing(PendingRenewal::node));
    return pending;
  }

  private CompletableFuture<Ack> approve(List<String> ids) {
    dropAbandonedRequests();
    if (!requests.keySet().containsAll(ids)) {
      return ClusterException.failure(
          Code.NOT_FOUND,
          "a request is no longer pending, because its node has stopped or the leader has changed; try again");
    }
    approved.addAll(ids);
    return ClusterFutures.done();
  }

  private void dropAbandonedRequests() {
    requests.values().removeIf(it -> term.hasElapsed(REQUEST_TIMEOUT, it.seenNanos()));
    approved.retainAll(requests.keySet());
  }

  private long requestCount(PeerIdentity peer) {
    return requests.values().stream().filter(it -> it.peer().equals(peer)).count();
  }

  /// The expiry that a peer last reported, unless it was revoked since.
  private Optional<Instant> expiry(PeerIdentity peer) {
    return term.state()
        .files()
        .property(key(peer))
        .map(value -> value.split(" ", 2))
        .filter(fields -> Integer.parseInt(fields[0]) == term.state().revocations(peer))
        .map(fields -> Instant.parse(fields[1]));
  }

  private static String key(PeerIdentity peer) {
    return PREFIX + peer.role().name() + "/" + peer.id();
  }

  private static CompletableFuture<Ack> denied(PeerIdentity peer, String reason) {
    return ClusterException.failure(
        Code.DENIED,
        "the expired certificate of %s %s".formatted(peer.id(), reason),
        RemedyAction.CREATE_JOIN_TOKEN
            .of()
            .withInstruction(
                "move the 'certificates' directory away and join with a token from '{command}'"));
  }
}
