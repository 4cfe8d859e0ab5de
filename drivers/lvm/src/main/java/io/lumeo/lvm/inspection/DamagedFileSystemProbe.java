package io.lumeo.lvm.inspection;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.lvm.HostCommandRunner;
import io.lumeo.lvm.inventory.BlkidResult;
import io.lumeo.lvm.plan.LvmPlanStep;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Distinguishes damage from raw data where `blkid` finds no signature, by searching for backup
/// superblocks and partition tables.
record DamagedFileSystemProbe(
    HostCommandRunner host, DiskContentType content, ProgressMonitor progress) {
  /// `xfs_repair` tries the usual locations first and then scans the entire device, which is wasted
  /// on raw data.
  private static final Duration XFS_SEARCH_TIMEOUT = Duration.ofSeconds(30);

  /// Where partitioning tools put the first partition.
  private static final long FIRST_PARTITION_BYTES = 1 << 20;

  /// Returns a description of the damage; empty if there is no evidence of any.
  Optional<String> find() throws StorageException {
    if (content.partition() == null) {
      if (hasBackupGpt()) {
        return Optional.of("its partition table is destroyed; the backup GPT is still there");
      }
      if (hasFirstPartition()) {
        return Optional.of("its partition table is destroyed; a file system begins at 1 MiB");
      }
    }
    // `e2fsck` starts its passes only if it finds a backup superblock.
    if (output(LvmPlanStep.LONG_TIMEOUT, "e2fsck", "-fn").contains("Pass 1")) {
      return Optional.of("it holds an ext file system whose superblock is destroyed");
    }
    return hasBackupXfsSuperblock()
        ? Optional.of("it holds an XFS whose superblock is destroyed")
        : Optional.empty();
  }

  /// Unlike `blkid`, `wipefs` looks for a GPT without its protective MBR.
  private boolean hasBackupGpt() throws StorageException {
    return output(
            LvmPlanStep.SHORT_TIMEOUT, "wipefs", "--no-act", "--noheadings", "--output", "TYPE")
        .lines()
        .anyMatch(type -> type.strip().equals("gpt"));
  }

  private boolean hasFirstPartition() throws StorageException {
    return BlkidResult.probeRange(host, content.device(), FIRST_PARTITION_BYTES, 0)
        .usage()
        .equals("filesystem");
  }

  private boolean hasBackupXfsSuperblock() throws StorageException {
    try {
      return output(XFS_SEARCH_TIMEOUT, "xfs_repair", "-n")
          .contains("verified secondary superblock");
    } catch (StorageException.TimedOut timedOut) {
      return false;
    }
  }

  private String output(Duration deadline, String... program) throws StorageException {
    var arguments = new ArrayList<>(List.of(program));
    arguments.add(content.path());
    try {
      var result = host.run(content.command(arguments).withTimeout(progress.timeLimit(deadline)));
      return result.stdout() + result.stderr();
    } catch (StorageException.CommandFailed notInstalled) {
      // A host without that program has no such evidence.
      return "";
    }
  }
}
