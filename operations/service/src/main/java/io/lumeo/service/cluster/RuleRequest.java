package io.lumeo.service.cluster;

import io.lumeo.cluster.protocol.files.RuleEdit;

/// A request to change or remove the rule of a directory.
///
/// @param anyPrefix whether `folder` may be any prefix of paths
public record RuleRequest(String folder, boolean anyPrefix, boolean remove, RuleEdit edit) {

  String prefix() {
    return FileNames.path(folder);
  }

  /// For the audit record.
  String what() {
    return (remove ? "remove the rule of /" : "set the rule of /") + prefix();
  }
}
