package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.InvalidConfigValueException;

/// A server's listen address.
///
/// @param host a name or an address, that of IPv6 without its brackets
/// @param port 0 takes a free one
public record ListenAddress(String host, int port) {

  /// Reads `127.0.0.1:9000` or `[::1]:9000`.
  static ListenAddress parse(String text) throws InvalidConfigValueException {
    var colon = text.lastIndexOf(':');
    var port = Integer.parseInt(text.substring(colon + 1));
    if (port > 65_535) {
      throw new InvalidConfigValueException("has an invalid port: the maximum is 65535", colon + 1);
    }
    var host = text.substring(0, colon);
    return new ListenAddress(
        host.startsWith("[") ? host.substring(1, host.length() - 1) : host, port);
  }

  /// Returns whether this is a loopback address. Host names are not resolved.
  public boolean isLoopback() {
    return host.equals("localhost") || host.equals("::1") || host.matches("127(\\.[0-9]{1,3}){3}");
  }

  /// Returns `host:port`.
  @Override
  public String toString() {
    return (host.contains(":") ? "[" + host + "]:" : host + ":") + port;
  }
}
