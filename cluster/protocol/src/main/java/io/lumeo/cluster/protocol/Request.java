package io.lumeo.cluster.protocol;

/// A message that is answered by an `R`. Requests and replies are immutable records of the types
/// that `io.lumeo.common.json.Records` binds; a `MemorySegment` in one is on the heap and never
/// changed.
///
/// A request may be lost, arrive late, twice or out of order, and so may its reply. It does not
/// outlive a restart of its receiver.
public sealed interface Request<R extends Record>
    permits DatanodeRequest,
        GatewayRequest,
        MasterRequest,
        AdminRequest,
        FileRequest,
        JoinRequest {}
