package io.lumeo.storage.content;

import io.lumeo.storage.naming.OwnTags;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// A request to inspect a snapshot.
///
/// Paths begin at the root of its file system. On a partitioned disk they are looked for in every
/// partition, unless they name one: `2:/etc/fstab`.
///
/// @param snapshot its uuid
/// @param checkFileSystem run the file system's own checker, changing nothing
/// @param sentinels paths inside that must exist
/// @param checksums path inside → the SHA-256 it must have, in hex
/// @param copyOut files and directories inside to copy to `copyTo`, for restoring single files
/// @param copyTo an existing directory of the host's, or null when nothing is to be copied
/// @param downloadTo an existing file of this process's machine, or null. It receives the one
///   regular file that `copyOut` names, and nothing is written on the host
/// @param sectorBytes the sector size to present the content with; null for that of the device
public record InspectionRequest(
    String snapshot,
    boolean checkFileSystem,
    List<String> sentinels,
    Map<String, String> checksums,
    List<String> copyOut,
    @Nullable Path copyTo,
    @Nullable Path downloadTo,
    @Nullable Integer sectorBytes) {
  /// A guest chooses the sizes of its files, and must not fill this machine's disk with one.
  public static final long LARGEST_DOWNLOAD_BYTES = 256L << 20;

  /// A request without a download.
  public InspectionRequest(
      String snapshot,
      boolean checkFileSystem,
      List<String> sentinels,
      Map<String, String> checksums,
      List<String> copyOut,
      @Nullable Path copyTo) {
    this(snapshot, checkFileSystem, sentinels, checksums, copyOut, copyTo, null);
  }

  /// A request with the device's own sector size.
  public InspectionRequest(
      String snapshot,
      boolean checkFileSystem,
      List<String> sentinels,
      Map<String, String> checksums,
      List<String> copyOut,
      @Nullable Path copyTo,
      @Nullable Path downloadTo) {
    this(snapshot, checkFileSystem, sentinels, checksums, copyOut, copyTo, downloadTo, null);
  }

  /// The same request with the [sector size][OwnTags#sectorSize] that the snapshot's tags record.
  public InspectionRequest withSectorSizeIn(Collection<String> tags) {
    return new InspectionRequest(
        snapshot,
        checkFileSystem,
        sentinels,
        checksums,
        copyOut,
        copyTo,
        downloadTo,
        OwnTags.sectorSizeIn(tags).orElse(null));
  }
}
