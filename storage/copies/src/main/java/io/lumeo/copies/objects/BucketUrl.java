package io.lumeo.copies.objects;

import io.lumeo.block.StorageException.InvalidArgument;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// A location in a bucket: `s3://BUCKET[/PREFIX]`, or restic's
/// `s3:[http[s]://]HOST[:PORT]/BUCKET[/PREFIX]`.
///
/// @param prefix empty, or ending with a slash
/// @param endpoint `https://HOST[:PORT]` if the address names it, as restic's does
record BucketUrl(String bucket, String prefix, @Nullable String endpoint) {

  private static final Pattern PATTERN =
      Pattern.compile(
          "s3:(?:/|(https?://)?([\\w.:\\[\\]-]+))/([A-Za-z0-9][\\w.-]{1,253}[A-Za-z0-9])((?:/(?!\\.\\.?(?:/|$))[^/@?#\\\\\\p{C}]+){0,32})/?");

  /// Parses a URL.
  ///
  /// @throws InvalidArgument if it is malformed; the message omits the text, which may contain a
  ///   secret
  static BucketUrl parse(String text) throws InvalidArgument {
    var parts = PATTERN.matcher(text);
    if (!parts.matches()) {
      throw new InvalidArgument(
          "invalid bucket URL: expected s3://BUCKET/PREFIX or s3:https://HOST/BUCKET/PREFIX; BUCKET may"
              + " contain letters, digits and [._-], and PREFIX anything but [@?#\\]; set the keys"
              + " in the AWS_* variables");
    }
    var path = parts.group(4);
    var endpoint =
        parts.group(2) == null
            ? null
            : Objects.requireNonNullElse(parts.group(1), "https://") + parts.group(2);
    return new BucketUrl(parts.group(3), path.isEmpty() ? "" : path.substring(1) + "/", endpoint);
  }

  /// The form that [#parse] accepts.
  @Override
  public String toString() {
    var text = "s3:%s/%s/%s".formatted(Objects.requireNonNullElse(endpoint, "/"), bucket, prefix);
    return text.substring(0, text.length() - 1);
  }
}
