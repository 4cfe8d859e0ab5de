package io.lumeo.s3;

import io.lumeo.http.PercentEncoding;
import io.lumeo.s3.S3Exception.Code;
import org.jspecify.annotations.Nullable;

/// The encoding of keys in a list response: none or percent-encoding.
///
/// @param type the value of `encoding-type`; null if absent
record S3KeyEncoding(@Nullable String type) {
  static S3KeyEncoding of(S3Request request) throws S3Exception {
    var type = request.query().get("encoding-type");
    if (type != null && !type.equals("url")) {
      throw Code.INVALID_ARGUMENT.exception("'encoding-type' must be 'url'");
    }
    return new S3KeyEncoding(type);
  }

  @Nullable String encode(@Nullable String key) {
    return type == null || key == null ? key : PercentEncoding.encodePath(key);
  }
}
