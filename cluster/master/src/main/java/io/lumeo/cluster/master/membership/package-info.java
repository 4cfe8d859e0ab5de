/// Enrollment of nodes and failure detection.
///
/// Start with [FailureDetector] and [MembershipManager].
package io.lumeo.cluster.master.membership;
