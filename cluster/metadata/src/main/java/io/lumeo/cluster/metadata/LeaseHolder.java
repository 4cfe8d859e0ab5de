package io.lumeo.cluster.metadata;

import io.lumeo.cluster.protocol.VolumeLease;

/// The gateway that holds a lease, as recorded by [ClusterMetadataCommand.GrantLease].
public record LeaseHolder(
    VolumeLease lease, String gateway, String address, long incarnation, long attachment) {}
