/// An NBD server for any [io.lumeo.block.BlockDevice], and a client for remote exports.
///
/// The protocol is the NBD project's `doc/proto.md`. A connection has two phases:
///
/// - Handshake: the client sends options and the server replies. `NbdOptionNegotiator` has the
///   logic, and `NbdServerHandshake` the socket I/O.
/// - Transmission: requests and replies, in any order. See `NbdRequestProcessor`,
///   `NbdRequestReader` and `NbdReplyWriter`.
///
/// [io.lumeo.nbd.server.NbdServer] accepts connections and owns their shared limits, buffers,
/// threads and counters. [io.lumeo.nbd.client.NbdClient] exposes a remote export as a block device.
package io.lumeo.nbd;
