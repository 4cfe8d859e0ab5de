package io.lumeo.http;

import java.time.Duration;

/// The limits on what clients can hold of the server. The manual's page on the server lists the
/// same.
///
/// @param anonymous connections on which nobody has authenticated, from all addresses together
/// @param perAddress the same from one address
/// @param perAccount connections of one user or token
/// @param transferTimeout for which a client may read nothing of a response, and in which it must
///   send a body
public record HttpLimits(int anonymous, int perAddress, int perAccount, Duration transferTimeout) {
  public static final HttpLimits DEFAULT = new HttpLimits(1000, 250, 500, Duration.ofMinutes(1));
}
