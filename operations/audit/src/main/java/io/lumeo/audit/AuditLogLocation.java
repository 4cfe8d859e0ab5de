package io.lumeo.audit;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// The location and rotation size of the audit log.
///
/// @param file the current file; rotated files in the same directory are named after their first
///   record: `audit.000000000001.jsonl`
/// @param anchor a second file that receives each record's hash, ideally on other storage; a forger
///   must change it too
/// @param rotateAtBytes the size at which the log is rotated
public record AuditLogLocation(Path file, Optional<Path> anchor, long rotateAtBytes) {

  /// The log's existing files, oldest first.
  public List<Path> files() throws IOException {
    return AuditSegment.all(file).stream().map(AuditSegment::file).toList();
  }
}
