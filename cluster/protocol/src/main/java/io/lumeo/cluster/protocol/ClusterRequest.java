package io.lumeo.cluster.protocol;

/// An RPC request whose reply has type `R`. Requests and replies are immutable records of types
/// that `io.lumeo.common.json.JsonRecordMapper` can bind; any `MemorySegment` in them is on the
/// heap and never modified.
///
/// Requests and replies may be lost, delayed, duplicated or reordered. A request does not survive a
/// restart of its receiver.
public sealed interface ClusterRequest<R extends Record>
    permits DatanodeRequest,
        GatewayRequest,
        MasterRequest,
        ClusterAdminRequest,
        ClusterFileRequest,
        JoinRequest {}
