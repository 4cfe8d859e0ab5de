package io.lumeo.lvm.inventory;

import io.lumeo.lvm.report.DmTargetStatus;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.lvm.report.LvmReport;
import io.lumeo.storage.FileSystemInfo;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The state of one host at one moment: the planner's input.
///
/// @param takenAt the time before the first query
/// @param report LVM's report
/// @param status the kernel status of active volumes, by uuid
/// @param contents the content of the volumes that were probed, by uuid
/// @param warnings the tools' warnings, one line each
public record LvmHostState(
    Instant takenAt,
    LvmConfValues settings,
    LvmReport report,
    Map<String, DmTargetStatus> status,
    Map<String, VolumeContent> contents,
    List<String> warnings) {

  public LvmHostState {
    status = Map.copyOf(status);
    contents = Map.copyOf(contents);
    warnings = List.copyOf(warnings);
  }

  /// Whether report and kernel status are consistent. Their transaction ids differ if a thin volume
  /// was created or removed between the two reads.
  boolean isConsistent() {
    return report
        .volumes()
        .allMatch(pool ->
            !(status.get(pool.uuid()) instanceof DmTargetStatus.ThinPool running)
                || pool.hasTransaction(running.transactionId())
                || isUsedExternally(pool));
  }

  /// Whether the kernel has stopped writing a thin pool's metadata.
  public boolean isReadOnly(LogicalVolumeRow pool) {
    return status.get(pool.uuid()) instanceof DmTargetStatus.ThinPool running
        && running.mode() == DmTargetStatus.ThinPool.Mode.READ_ONLY;
  }

  /// Whether LVM and the kernel disagree about the transaction id of the pool with this uuid.
  public boolean hasTransactionMismatch(String pool) {
    return status.get(pool) instanceof DmTargetStatus.ThinPool running
        && report
            .volume(pool)
            .filter(row -> !row.hasTransaction(running.transactionId()))
            .isPresent();
  }

  /// Whether another program, such as containerd or Docker, creates the thin devices of an active
  /// pool. LVM then only provides the space and keeps its own transaction id at 0. `vgcfgrestore`
  /// can also reset the id to 0, but does not remove the device layer that LVM added with its first
  /// thin volume.
  public boolean isUsedExternally(LogicalVolumeRow pool) {
    return status.get(pool.uuid()) instanceof DmTargetStatus.ThinPool running
        && !running.layered()
        && pool.hasTransaction(0)
        && (running.transactionId() != 0 || running.dataUsedChunks() > 0 || pool.open().isYes());
  }

  /// Whether LVM or the kernel says that a pool's metadata must be checked before any write.
  public boolean needsCheck(LogicalVolumeRow pool) {
    return pool.checkNeeded().isYes()
        || (status.get(pool.uuid()) instanceof DmTargetStatus.ThinPool running
            && running.needsCheck());
  }

  public Optional<VolumeContent> content(String volume) {
    return Optional.ofNullable(contents.get(volume));
  }

  /// The probed content of a volume, and its mounts. For an unlocked encrypted volume, the
  /// decrypted content.
  ///
  /// @param type as `blkid` names it, or empty when it recognized nothing
  /// @param usage `filesystem`, `crypto`, `raid`, `other`, or empty
  /// @param uuid its own, or empty
  /// @param sizeBytes the exact end of the file system on the volume, mounted or not, including any
  ///   LUKS header; null if unknown
  /// @param usedBytes what is used in it; null unless it is mounted
  /// @param availableBytes what an ordinary user may still write; null unless it is mounted
  /// @param mountPoints where it is mounted in the host's own namespace, shortest first
  /// @param mountedReadOnly whether the first of them is read-only
  /// @param failure why the mounted file system has stopped working, or null
  /// @param ambivalent whether the probe saw signatures of several types
  /// @param unlocked the dm-crypt mapping; null if the volume is locked or not encrypted
  public record VolumeContent(
      String type,
      String usage,
      String uuid,
      @Nullable Long sizeBytes,
      @Nullable Long usedBytes,
      @Nullable Long availableBytes,
      List<String> mountPoints,
      boolean mountedReadOnly,
      @Nullable String failure,
      boolean ambivalent,
      @Nullable CryptMapping unlocked) {

    public VolumeContent {
      mountPoints = List.copyOf(mountPoints);
    }

    public boolean mounted() {
      return !mountPoints.isEmpty();
    }

    public boolean isEncrypted() {
      return unlocked != null || isLocked();
    }

    /// Whether it is encrypted and locked.
    public boolean isLocked() {
      return unlocked == null && type.equals(FileSystemInfo.ENCRYPTED);
    }
  }
}
