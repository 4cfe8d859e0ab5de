package io.lumeo.cluster.metadata;

import io.lumeo.cluster.protocol.Lease;

/// The gateway that holds a lease, as recorded by [Command.GrantLease].
public record Holder(
    Lease lease, String gateway, String address, long incarnation, long attachment) {}
