package io.lumeo.nbd;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;

/// The resource limits that protect an NBD server and its clients from any single client.
///
/// @param connections the maximum connections per listening address. A further one evicts the
///   oldest connection still in the handshake, or is closed if there is none
/// @param connectionsPerAddress like `connections`, per IPv4 address or IPv6 /64
/// @param handshake the timeout from connecting to selecting an export
/// @param optionBytes the maximum option data length; longer options are skipped and rejected
/// @param payloadBytes the maximum READ or WRITE length, advertised to clients; at least 1 MiB
/// @param requestsPerConnection the maximum in-flight requests per connection; at the limit the
///   server stops reading
/// @param bytesPerConnection the maximum buffer memory of those requests; a buffer is up to twice
///   the size of its content. At least `payloadBytes`; one request of that size always fits
/// @param bytes like `bytesPerConnection`, for all connections together
/// @param stall the timeout for a client that stops sending a payload or reading replies
/// @param shutdown how long a closing server waits for in-flight requests
@RecordBuilder
public record NbdLimits(
    int connections,
    int connectionsPerAddress,
    Duration handshake,
    int optionBytes,
    int payloadBytes,
    int requestsPerConnection,
    int bytesPerConnection,
    long bytes,
    Duration stall,
    Duration shutdown)
    implements NbdLimitsRecordBuilder.With {

  /// Defaults for a server with many clients: 32 MiB requests, 128 MiB in flight.
  public static final NbdLimits DEFAULT =
      new NbdLimits(
          512,
          256,
          Duration.ofSeconds(30),
          64 << 10,
          32 << 20,
          128,
          32 << 20,
          128L << 20,
          Duration.ofSeconds(60),
          Duration.ofSeconds(90));

  public NbdLimits {
    require(connections > 0, "connections must be positive", connections);
    require(
        connectionsPerAddress > 0, "connectionsPerAddress must be positive", connectionsPerAddress);
    require(optionBytes >= 8 << 10, "optionBytes must be at least 8192", optionBytes);
    require(payloadBytes >= 1 << 20, "payloadBytes must be at least 1 MiB", payloadBytes);
    require(
        requestsPerConnection > 0, "requestsPerConnection must be positive", requestsPerConnection);
    require(
        bytesPerConnection >= payloadBytes,
        "bytesPerConnection must not be below payloadBytes",
        bytesPerConnection);
    require(
        bytes >= bytesPerConnection,
        "the total 'bytes' limit must not be below 'bytesPerConnection'",
        bytes);
    require(handshake.isPositive(), "the handshake timeout must be positive", handshake);
    require(stall.isPositive(), "the stall timeout must be positive", stall);
    require(!shutdown.isNegative(), "the shutdown timeout must not be negative", shutdown);
  }

  /// Returns a copy with different connection limits: per listener and per client address.
  public NbdLimits withConnections(int count, int perAddress) {
    return with().connections(count).connectionsPerAddress(perAddress).build();
  }

  /// Returns a copy with different in-flight limits: requests and bytes per connection, and total
  /// bytes.
  public NbdLimits withInFlight(int requestsPerConnection, int bytesPerConnection, long bytes) {
    return with()
        .requestsPerConnection(requestsPerConnection)
        .bytesPerConnection(bytesPerConnection)
        .bytes(bytes)
        .build();
  }

  private static void require(boolean condition, String rule, Object value) {
    if (!condition) {
      throw new IllegalArgumentException("%s, not %s".formatted(rule, value));
    }
  }
}
