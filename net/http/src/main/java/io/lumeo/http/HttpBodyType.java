package io.lumeo.http;

/// The type of a request or response body, for the API description.
public sealed interface HttpBodyType {
  /// There is no body.
  record NoBody() implements HttpBodyType {}

  /// JSON of this record or sealed interface.
  record JsonObject(Class<?> type) implements HttpBodyType {}

  /// A JSON array of such records.
  record JsonArray(Class<?> type) implements HttpBodyType {}

  /// A JSON record, or an array of them.
  record JsonObjectOrArray(Class<?> type) implements HttpBodyType {}

  /// A body that no record describes.
  record RawBody(String mediaType) implements HttpBodyType {}

  static HttpBodyType one(Class<?> type) {
    return new JsonObject(type);
  }

  static HttpBodyType many(Class<?> type) {
    return new JsonArray(type);
  }

  static HttpBodyType oneOrMany(Class<?> type) {
    return new JsonObjectOrArray(type);
  }

  static HttpBodyType other(String mediaType) {
    return new RawBody(mediaType);
  }
}
