package io.lumeo.cluster.protocol.status;

import io.lumeo.cluster.protocol.PeerIdentity;
import java.time.Instant;

/// The request of a node with an expired certificate for a new one, which awaits approval.
///
/// @param id identifies the node and its new key, so that an approval is of no use with another key
/// @param address the IP address that the request comes from
/// @param contested whether another process claims to be the same node, as after a theft
public record PendingRenewal(
    String id,
    PeerIdentity.Role role,
    String node,
    String address,
    Instant expiredAt,
    boolean contested) {}
