package io.lumeo.cluster.protocol;

/// A node or administrator that has joined with a token, or whose certificates were revoked.
///
/// @param revocations how often they were. A certificate bears the count at which its holder
///   joined, also after renewals, and is refused once this one is higher. So a name can join again,
///   and no clock has a say.
public record Enrolled(Peer peer, int revocations) {}
