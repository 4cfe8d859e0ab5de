package io.lumeo.rest;

import io.lumeo.http.Exchange;
import java.util.Map;

/// An incoming HTTP request.
///
/// @param rawPath with what is encoded in it left so: an encoded slash belongs to a name
/// @param authority the host and port it asks for
/// @param address it comes from
/// @param body all of it, read when it is asked for
/// @param exchange that it is part of
record Request(
    String method,
    String rawPath,
    String authority,
    String address,
    Map<String, String> query,
    Call.Headers headers,
    ReceivedBody body,
    Exchange exchange) {

  /// Whether it can change anything.
  boolean isChange() {
    return !method.equals("GET");
  }

  /// A header, or nothing.
  String header(String name) {
    return headers.find(name).orElse("");
  }

  /// As a log may show it.
  @Override
  public String toString() {
    return method + " " + rawPath;
  }
}
