/// The block devices of Linux that attachments are made of.
///
/// Start with [KernelDevices].
package io.lumeo.host.kernel;
