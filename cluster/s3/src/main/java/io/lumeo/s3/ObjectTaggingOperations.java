package io.lumeo.s3;

import io.lumeo.cluster.files.VersionedFileStore;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.S3ObjectMetadata;
import io.lumeo.http.PercentEncoding;
import io.lumeo.http.UserRole;
import io.lumeo.s3.S3Exception.Code;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/// Implements the S3 object tagging operations.
final class ObjectTaggingOperations {
  private static final int MAX_TAGS = 10;
  private static final int MAX_KEY_LENGTH = 128;
  private static final int MAX_VALUE_LENGTH = 256;

  private final VersionedFileStore files;
  private final ObjectVersionResolver versions;

  ObjectTaggingOperations(VersionedFileStore files, ObjectVersionResolver versions) {
    this.files = files;
    this.versions = versions;
  }

  S3Response get(S3RequestContext call) throws IOException {
    var file = versions.target(call);
    var tagSet = addTags(new XmlBuilder("TagSet"), S3ObjectMetadata.tags(file.metadata()));
    return S3Response.of(XmlBuilder.result("Tagging").add(tagSet))
        .with(versions.header(ObjectVersionResolver.HEADER, file));
  }

  S3Response put(S3RequestContext call) throws IOException {
    call.authorizedPath(UserRole.OPERATOR);
    var tags = parse(call.xmlBody("Tagging").child("TagSet").all("Tag"));
    return versions.resolveAndRun(() -> versions.target(call), file -> set(call, file, tags, 200));
  }

  S3Response delete(S3RequestContext call) throws IOException {
    call.authorizedPath(UserRole.OPERATOR);
    return versions.resolveAndRun(
        () -> versions.target(call), file -> set(call, file, new TreeMap<>(), 204));
  }

  /// Only an administrator can tag an old version, because a lifecycle rule may then remove it.
  private S3Response set(
      S3RequestContext call, FileVersion file, SortedMap<String, String> tags, int status)
      throws IOException {
    if (!file.latest()) {
      call.authorizedPath(UserRole.ADMINISTRATOR);
    }
    files.apply(new ClusterFileChange.SetObjectTags(file.id(), tags));
    return S3Response.empty(status).with(versions.header(ObjectVersionResolver.HEADER, file));
  }

  /// Returns the tags in the `x-amz-tagging` header.
  static SortedMap<String, String> fromRequest(S3Request request) throws S3Exception {
    Map<String, String> tags;
    try {
      tags = PercentEncoding.parameters(request.header("x-amz-tagging").orElse(""));
    } catch (IOException _) {
      throw Code.INVALID_ARGUMENT.exception(
          "x-amz-tagging must be encoded like a URL query, without duplicate keys");
    }
    return validate(new TreeMap<>(tags));
  }

  /// Parses `Tag` elements.
  static SortedMap<String, String> parse(List<XmlElement> elements) throws S3Exception {
    var tags = new TreeMap<String, String>();
    for (var tag : elements) {
      if (tags.put(tag.child("Key").text(), tag.child("Value").text()) != null) {
        throw Code.INVALID_TAG.exception("tag keys must be unique");
      }
    }
    return validate(tags);
  }

  /// Adds `Tag` elements.
  static XmlBuilder addTags(XmlBuilder parent, Map<String, String> tags) {
    tags.forEach(
        (key, value) -> parent.add(new XmlBuilder("Tag").add("Key", key).add("Value", value)));
    return parent;
  }

  private static SortedMap<String, String> validate(SortedMap<String, String> tags)
      throws S3Exception {
    if (tags.size() > MAX_TAGS) {
      throw Code.INVALID_TAG.exception("an object can have at most %d tags".formatted(MAX_TAGS));
    }
    for (var tag : tags.entrySet()) {
      if (tag.getKey().isEmpty()
          || tag.getKey().length() > MAX_KEY_LENGTH
          || tag.getValue().length() > MAX_VALUE_LENGTH
          || (tag.getKey() + tag.getValue()).chars().anyMatch(Character::isISOControl)) {
        throw Code.INVALID_TAG.exception(
            "a tag needs a key of 1 to %d and a value of up to %d printable characters"
                .formatted(MAX_KEY_LENGTH, MAX_VALUE_LENGTH));
      }
    }
    return tags;
  }
}
