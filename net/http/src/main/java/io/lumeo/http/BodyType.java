package io.lumeo.http;

/// The type of a request or response body, for the API description.
public sealed interface BodyType {
  /// There is no body.
  record NoBody() implements BodyType {}

  /// JSON of this record or sealed interface.
  record JsonObject(Class<?> type) implements BodyType {}

  /// A JSON array of such records.
  record JsonArray(Class<?> type) implements BodyType {}

  /// A JSON record, or an array of them.
  record JsonObjectOrArray(Class<?> type) implements BodyType {}

  /// A body that no record describes.
  record RawBody(String mediaType) implements BodyType {}

  static BodyType one(Class<?> type) {
    return new JsonObject(type);
  }

  static BodyType many(Class<?> type) {
    return new JsonArray(type);
  }

  static BodyType oneOrMany(Class<?> type) {
    return new JsonObjectOrArray(type);
  }

  static BodyType other(String mediaType) {
    return new RawBody(mediaType);
  }
}
