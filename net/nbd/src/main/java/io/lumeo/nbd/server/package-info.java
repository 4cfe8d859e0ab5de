/// The NBD server: listeners, negotiation and transmission.
///
/// Start with [NbdServer].
package io.lumeo.nbd.server;
