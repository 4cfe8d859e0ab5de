package io.lumeo.service.cluster;

import io.lumeo.cluster.protocol.files.DirectoryStorageRuleUpdate;

/// A request to change or remove the rule of a directory.
///
/// @param anyPrefix whether `directory` may be any prefix of paths
public record DirectoryRuleRequest(
    String directory, boolean anyPrefix, boolean remove, DirectoryStorageRuleUpdate edit) {

  String prefix() {
    return FileNameResolver.path(directory);
  }

  /// For the audit record.
  String description() {
    return (remove ? "remove the rule of /" : "set the rule of /") + prefix();
  }
}
