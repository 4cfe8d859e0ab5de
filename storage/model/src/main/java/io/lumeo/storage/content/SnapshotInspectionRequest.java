package io.lumeo.storage.content;

import io.lumeo.storage.naming.VolumeTags;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// A request to inspect a snapshot.
///
/// Paths are relative to the root of its file system. On a partitioned disk every partition is
/// searched, unless the path names one: `2:/etc/fstab`.
///
/// @param snapshot its UUID
/// @param checkFileSystem whether to run the file system's checker in read-only mode
/// @param sentinels paths that must exist
/// @param checksums the expected SHA-256 in hexadecimal, by path
/// @param copyOut files and directories to copy to `copyTo`, for single-file restores
/// @param copyTo an existing directory on the host, or null to copy nothing
/// @param downloadTo an existing local file, or null. It receives the one regular file that
///   `copyOut` names, and nothing is written on the host
/// @param sectorBytes the sector size to present the content with; null for that of the device
/// @param keepsPrivileges whether the copies keep setuid bits, file capabilities and device nodes
@RecordBuilder
public record SnapshotInspectionRequest(
    String snapshot,
    boolean checkFileSystem,
    List<String> sentinels,
    Map<String, String> checksums,
    List<String> copyOut,
    @Nullable Path copyTo,
    @Nullable Path downloadTo,
    @Nullable Integer sectorBytes,
    boolean keepsPrivileges)
    implements SnapshotInspectionRequestRecordBuilder.With {
  /// A guest controls its file sizes, and must not be able to fill the local disk.
  public static final long MAX_DOWNLOAD_BYTES = 256L << 20;

  /// A request without a download.
  public SnapshotInspectionRequest(
      String snapshot,
      boolean checkFileSystem,
      List<String> sentinels,
      Map<String, String> checksums,
      List<String> copyOut,
      @Nullable Path copyTo) {
    this(snapshot, checkFileSystem, sentinels, checksums, copyOut, copyTo, null, null, false);
  }

  /// A copy with the [sector size][VolumeTags#sectorSize] that the snapshot's tags record.
  public SnapshotInspectionRequest withSectorSizeIn(Collection<String> tags) {
    return withSectorBytes(VolumeTags.sectorSizeIn(tags).orElse(null));
  }
}
