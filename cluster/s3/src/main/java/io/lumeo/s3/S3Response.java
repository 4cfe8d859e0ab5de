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
record S3Response(int status, Map<String, String> headers, long lengthBytes, InputStream body) {
  static S3Response empty(int status) {
    return new S3Response(status, Map.of(), 0, InputStream.nullInputStream());
  }

  static S3Response of(XmlBuilder document) {
    return of(200, document);
  }

  static S3Response of(S3Exception exception, String requestId) {
    var error =
        new XmlBuilder("Error")
            .add("Code", exception.code().text)
            .add("Message", exception.getMessage())
            .add("RequestId", requestId);
    return of(exception.code().status, error).with(exception.headers());
  }

  private static S3Response of(int status, XmlBuilder document) {
    var bytes = document.toBytes();
    return new S3Response(
        status,
        Map.of("content-type", "application/xml"),
        bytes.length,
        new ByteArrayInputStream(bytes));
  }

  S3Response with(String name, String value) {
    return with(Map.of(name, value));
  }

  S3Response with(Map<String, String> more) {
    var all = new HashMap<>(headers);
    all.putAll(more);
    return new S3Response(status, all, lengthBytes, body);
  }
}
