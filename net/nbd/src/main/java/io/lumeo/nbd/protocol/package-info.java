/// The constants and message layouts of the NBD protocol.
///
/// Start with [NbdProtocol].
package io.lumeo.nbd.protocol;
