package io.lumeo.copies.buckets;

import io.lumeo.storage.StorageFailure.InvalidArgument;
import java.util.regex.Pattern;

/// A place in a bucket: `s3://BUCKET[/PREFIX]`.
///
/// @param prefix empty, or ending with a slash
public record BucketUrl(String bucket, String prefix) {
  private static final String SCHEME = "s3://";
  private static final Pattern FORM =
      Pattern.compile("s3://([a-z0-9][a-z0-9.-]{1,61}[a-z0-9])((?:/\\w[\\w.=+-]*){0,32})/?");

  /// Whether a text is meant as one.
  public static boolean isMeant(String text) {
    return text.startsWith(SCHEME);
  }

  /// Reads one.
  ///
  /// @throws InvalidArgument without repeating the text, in which somebody may have put a secret
  public static BucketUrl parse(String text) throws InvalidArgument {
    var parts = FORM.matcher(text);
    if (!parts.matches()) {
      throw new InvalidArgument(
          "that is no place in a bucket; write s3://BUCKET/PREFIX, with 3 to 63 of a-z 0-9 . - as BUCKET and directories of letters, digits and _ . = + - as PREFIX; keys and endpoint come from the AWS_* variables");
    }
    var path = parts.group(2);
    return new BucketUrl(parts.group(1), path.isEmpty() ? "" : path.substring(1) + "/");
  }

  /// As [#parse] reads it.
  @Override
  public String toString() {
    var text = SCHEME + bucket + "/" + prefix;
    return text.substring(0, text.length() - 1);
  }
}
