package io.lumeo.copies.restic;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// A snapshot in a repository: a tree of files with its description.
///
/// @param id the name of its file, which changes when restic copies it or edits its tags
/// @param host the host whose data it holds; untrusted text, like the tags
public record ResticSnapshot(
    ResticId id, Instant time, ResticId tree, String host, List<String> tags) {
  /// The value of the tag `NAME=VALUE`.
  public Optional<String> tag(String name) {
    return tags.stream()
        .filter(tag -> tag.startsWith(name + "="))
        .map(tag -> tag.substring(name.length() + 1))
        .findFirst();
  }
}
