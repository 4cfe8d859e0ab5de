/// The bridge: an NBD client in user space, which shows an export as a FUSE file for a loop device.
/// It stands in for the kernel's client where there is none.
///
/// Start with [LoopBridge]. Its process runs [BridgeServer].
package io.lumeo.host.bridge;
