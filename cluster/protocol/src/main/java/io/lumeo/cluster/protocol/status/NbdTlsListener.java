package io.lumeo.cluster.protocol.status;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/// A TCP port on which a server offers NBD over TLS.
///
/// @param address the `host:port` for clients
/// @param externalExpiry the expiry of its certificate from an external CA; null if Lumeo issues it
public record NbdTlsListener(String address, @Nullable Instant externalExpiry) {}
