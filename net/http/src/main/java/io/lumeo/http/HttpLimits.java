package io.lumeo.http;

import java.time.Duration;

/// The HTTP server's connection limits and transfer timeout. The manual's server page lists them
/// too.
///
/// @param anonymous the maximum unauthenticated connections in total
/// @param perAddress the maximum unauthenticated connections from one address
/// @param perAccount the maximum connections of one user or token
/// @param transferTimeout how long a client may take to send a body, or may stop reading a response
public record HttpLimits(int anonymous, int perAddress, int perAccount, Duration transferTimeout) {
  public static final HttpLimits DEFAULT = new HttpLimits(1000, 250, 500, Duration.ofMinutes(1));

  /// All readers of a presigned URL share an account.
  public static final HttpLimits OBJECT_STORE =
      new HttpLimits(1000, 250, 2000, Duration.ofMinutes(1));
}
