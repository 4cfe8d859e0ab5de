package io.lumeo.service.files;

import io.lumeo.filesystem.UntrustedFileCopy;
import io.lumeo.service.snapshot.RestorePath;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The files to restore from a snapshot or a backup, and where to.
///
/// @param files each a [RestorePath], or `2:/PATH` in partition 2
/// @param partition of the files that name none; null to search all
/// @param to a directory, which is created if needed; null for `restored-SNAPSHOT`
/// @param keyFile of an encrypted volume; null for those that this host knows
/// @param keepsPrivileges see [UntrustedFileCopy]
public record FileRestoreSpec(
    List<String> files,
    @Nullable Integer partition,
    @Nullable String to,
    @Nullable Path keyFile,
    boolean keepsPrivileges) {
  /// The files, each with the partition if there is one.
  List<String> paths() {
    return files.stream()
        .map(file ->
            partition == null || DiskPath.parse(file).partition() != null
                ? file
                : new DiskPath(partition, file.startsWith("/") ? file : "/" + file).toString())
        .toList();
  }
}
