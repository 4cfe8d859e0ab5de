/// Makes the shares of this host follow the properties of its mounted volumes. See
/// `docs/design/shares.md`.
///
/// Commands use [ShareService], and the host daemon [ShareMonitor].
package io.lumeo.service.share;
