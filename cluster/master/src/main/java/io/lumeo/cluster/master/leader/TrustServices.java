package io.lumeo.cluster.master.leader;

import io.lumeo.cluster.master.membership.CertificateExpiryTracker;
import io.lumeo.cluster.master.membership.NodeEnrollmentService;
import io.lumeo.cluster.master.term.ClusterClock;
import io.lumeo.cluster.master.term.LeaderTermContext;

/// The components that decide which date and which nodes to trust. They run for the whole term,
/// also in safe mode and during a restore.
public record TrustServices(
    ClusterClock clock, NodeEnrollmentService enrollment, CertificateExpiryTracker certificates) {
  public static TrustServices of(LeaderTermContext term) {
    var clock = new ClusterClock(term);
    return new TrustServices(
        clock, new NodeEnrollmentService(term, clock), new CertificateExpiryTracker(term));
  }
}
