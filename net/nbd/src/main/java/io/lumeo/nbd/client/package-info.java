/// The NBD client.
///
/// Start with [NbdClient].
package io.lumeo.nbd.client;
