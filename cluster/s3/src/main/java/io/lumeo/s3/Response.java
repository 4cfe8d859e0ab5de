package io.lumeo.s3;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.HashMap;
import java.util.Map;

/// An S3 HTTP response.
///
/// @param headers by lowercase name
/// @param lengthBytes the body length, even if `HEAD` omits the body
/// @param body closed by the sender
record Response(int status, Map<String, String> headers, long lengthBytes, InputStream body) {
  static Response empty(int status) {
    return new Response(status, Map.of(), 0, InputStream.nullInputStream());
  }

  static Response of(Xml document) {
    return of(200, document);
  }

  static Response of(S3Exception refusal, String requestId) {
    var error =
        new Xml("Error")
            .add("Code", refusal.code().text)
            .add("Message", refusal.getMessage())
            .add("RequestId", requestId);
    return of(refusal.code().status, error).with(refusal.headers());
  }

  private static Response of(int status, Xml document) {
    var bytes = document.toBytes();
    return new Response(
        status,
        Map.of("content-type", "application/xml"),
        bytes.length,
        new ByteArrayInputStream(bytes));
  }

  Response with(String name, String value) {
    return with(Map.of(name, value));
  }

  Response with(Map<String, String> more) {
    var all = new HashMap<>(headers);
    all.putAll(more);
    return new Response(status, all, lengthBytes, body);
  }
}
