package io.lumeo.copies.buckets;

import io.lumeo.storage.StorageSystemException.InvalidArgument;
import java.util.regex.Pattern;

/// A location in a bucket: `s3://BUCKET[/PREFIX]`.
///
/// @param prefix empty, or ending with a slash
public record BucketUrl(String bucket, String prefix) {
  private static final String SCHEME = "s3://";
  private static final Pattern PATTERN =
      Pattern.compile("s3://([a-z0-9][a-z0-9.-]{1,61}[a-z0-9])((?:/\\w[\\w.=+-]*){0,32})/?");

  /// Whether the text starts with `s3://`.
  public static boolean hasScheme(String text) {
    return text.startsWith(SCHEME);
  }

  /// Parses a URL.
  ///
  /// @throws InvalidArgument if it is malformed; the message omits the text, which may contain a
  ///   secret
  public static BucketUrl parse(String text) throws InvalidArgument {
    var parts = PATTERN.matcher(text);
    if (!parts.matches()) {
      throw new InvalidArgument(
          "invalid bucket URL: expected s3://BUCKET/PREFIX; BUCKET must have 3 to 63"
              + " characters from [a-z0-9.-]; PREFIX may contain slashes, letters, digits and"
              + " [_.=+-]; set keys and endpoint in the AWS_* variables");
    }
    var path = parts.group(2);
    return new BucketUrl(parts.group(1), path.isEmpty() ? "" : path.substring(1) + "/");
  }

  /// The form that [#parse] accepts.
  @Override
  public String toString() {
    var text = SCHEME + bucket + "/" + prefix;
    return text.substring(0, text.length() - 1);
  }
}
