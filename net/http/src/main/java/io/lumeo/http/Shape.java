package io.lumeo.http;

/// The type of a request or response body, for the API description.
public sealed interface Shape {
  /// There is no body.
  record Nothing() implements Shape {}

  /// JSON of this record or sealed interface.
  record One(Class<?> type) implements Shape {}

  /// A JSON array of such records.
  record Many(Class<?> type) implements Shape {}

  /// A JSON record, or an array of them.
  record OneOrMany(Class<?> type) implements Shape {}

  /// A body that no record describes.
  record Other(String mediaType) implements Shape {}

  static Shape one(Class<?> type) {
    return new One(type);
  }

  static Shape many(Class<?> type) {
    return new Many(type);
  }

  static Shape oneOrMany(Class<?> type) {
    return new OneOrMany(type);
  }

  static Shape other(String mediaType) {
    return new Other(mediaType);
  }
}
