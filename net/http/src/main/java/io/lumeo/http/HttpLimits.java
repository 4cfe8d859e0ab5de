package io.lumeo.http;

import java.time.Duration;

/// The HTTP server's connection limits and transfer timeout. The manual's server page lists them
/// too.
///
/// @param anonymous the maximum unauthenticated connections in total
/// @param perAddress the maximum unauthenticated connections from one address
/// @param perAccount the maximum connections of one user or token
/// @param transferTimeout how long a client may take to send a body, or may stop reading a response
/// @param unsentBytes how much of a response may wait in the kernel; 0 for its default of
///   megabytes, with which a slow reader seems to have stopped
public record HttpLimits(
    int anonymous, int perAddress, int perAccount, Duration transferTimeout, int unsentBytes) {
  public static final HttpLimits DEFAULT = new HttpLimits(1000, 250, 500, Duration.ofMinutes(1));

  /// All readers of a presigned URL share an account.
  public static final HttpLimits OBJECT_STORE =
      new HttpLimits(1000, 250, 2000, Duration.ofMinutes(1), 128 << 10);

  /// Limits that leave the kernel's buffers alone.
  public HttpLimits(int anonymous, int perAddress, int perAccount, Duration transferTimeout) {
    this(anonymous, perAddress, perAccount, transferTimeout, 0);
  }

  /// Returns how many requests are handled at once. Anonymous clients and one account together
  /// cannot reach it with open connections.
  int concurrentRequests() {
    return anonymous + perAccount + perAddress;
  }
}
