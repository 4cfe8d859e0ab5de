package io.lumeo.host.share;

import io.lumeo.block.StorageException;
import io.lumeo.common.json.Json;
import io.lumeo.host.records.AttachmentRecordFile;
import io.lumeo.host.records.LockFile;
import io.lumeo.host.share.ShareStatus.Part;
import io.lumeo.host.share.ShareStatus.PartProblem;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/// Publishes and withdraws the shares of this host. Changes require root, are serialized between
/// processes, and can be repeated after a crash: a share's record is written before any server
/// knows it, and is deleted last. Every user can read the records, and a reboot removes them.
public final class ShareManager {
  /// The manager that all commands and the host daemon share.
  public static final ShareManager SYSTEM = ofHost();

  private static final System.Logger LOG = System.getLogger(ShareManager.class.getName());
  private static final String SUFFIX = ".json";

  /// The step that needs a share to be out of the way.
  @FunctionalInterface
  public interface Unmount {
    /// Unmounts the volume.
    void run() throws IOException;
  }

  private final Path directory;
  private final Map<Part, ShareServer> servers;

  ShareManager(Path directory, Map<Part, ShareServer> servers) {
    this.directory = directory;
    this.servers = servers;
  }

  private static ShareManager ofHost() {
    var directory = Path.of("/run/lumeo-shares");
    return new ShareManager(
        directory,
        Map.of(
            Part.SNAPSHOTS, new SnapshotAutomounter(directory),
            Part.SMB, new SambaServer(directory),
            Part.NFS, new KernelNfsServer(Path.of("/etc/exports"))));
  }

  /// Whether any of the servers is installed.
  public static boolean hasServers() {
    return Stream.of("smbd", "exportfs", "automount").anyMatch(ShareTools::isInstalled);
  }

  /// The records of all shares.
  public List<ShareStatus> list() throws IOException {
    var all = new ArrayList<ShareStatus>();
    for (var file : ShareTools.list(directory, "*" + SUFFIX)) {
      AttachmentRecordFile.read(file, ShareStatus.class).ifPresent(all::add);
    }
    return all;
  }

  /// The record of an attachment's share.
  public Optional<ShareStatus> find(String attachment) throws IOException {
    return AttachmentRecordFile.read(recordFile(VolumeShare.keyOf(attachment)), ShareStatus.class);
  }

  /// Whether [#apply] has been called with this share, and no process that it started has ended.
  public boolean isApplied(VolumeShare share) throws IOException {
    var status = find(share.attachment()).orElse(null);
    if (status == null || !status.share().equals(share)) {
      return status == null && share.isEmpty();
    }
    for (var part : Part.values()) {
      if (part.isWantedBy(share)
          && status.problems().stream().noneMatch(problem -> problem.part() == part)
          && server(part).hasStopped(share.key())) {
        return false;
      }
    }
    return true;
  }

  /// Publishes the parts that a share asks for, and withdraws the others. A part that fails does
  /// not affect the others. The caller keeps the volume from being unmounted meanwhile.
  public ShareStatus apply(VolumeShare share) throws IOException {
    if (share.isEmpty()) {
      withdraw(share.attachment());
      return new ShareStatus(share, List.of());
    }
    try (var _ = lock()) {
      if (!isApplied(share)) {
        saveAsChanging(share);
      }
      var problems = new ArrayList<PartProblem>();
      for (var part : Part.values()) {
        try {
          apply(part, share);
        } catch (IOException e) {
          problems.add(new PartProblem(part, String.valueOf(e.getMessage())));
        }
      }
      return save(new ShareStatus(share, problems));
    }
  }

  /// Ends an attachment's share, if it has one.
  ///
  /// @throws IOException if a server may still have it; its record then stays
  public void withdraw(String attachment) throws IOException {
    var key = VolumeShare.keyOf(attachment);
    if (Files.notExists(recordFile(key))) {
      return;
    }
    try (var _ = lock()) {
      var status = find(attachment);
      if (status.isPresent()) {
        saveAsChanging(status.get().share());
      }
      IOException failure = null;
      for (var part : List.of(Part.values()).reversed()) {
        try {
          server(part).withdraw(key);
        } catch (IOException e) {
          failure = e;
        }
      }
      if (failure != null) {
        throw failure;
      }
      Files.deleteIfExists(recordFile(key));
    }
  }

  /// Ends an attachment's share and then unmounts it. If that fails, the share returns.
  ///
  /// @param force unmounts even if a server fails; the record then stays, for the daemon to retry
  public void withdrawFor(String attachment, boolean force, Unmount unmount) throws IOException {
    var share = find(attachment).map(ShareStatus::share).orElse(null);
    try {
      try {
        withdraw(attachment);
        if (share != null
            && share.nfs().isOn()
            && server(Part.NFS) instanceof KernelNfsServer nfs) {
          nfs.releaseFiles(share.mount().path());
        }
      } catch (IOException e) {
        if (!force) {
          throw e;
        }
        LOG.log(Level.WARNING, "cannot end the share: " + e.getMessage());
      }
      unmount.run();
    } catch (IOException e) {
      if (share != null) {
        var _ = apply(share);
      }
      throw e;
    }
  }

  /// Withdraws the NFS exports that a crash of the host has left, before another volume is mounted
  /// in their place.
  public void removeLeftovers() throws IOException {
    if (server(Part.NFS) instanceof KernelNfsServer nfs && !nfs.keys().isEmpty()) {
      try (var _ = lock()) {
        for (var key : nfs.keys()) {
          if (Files.notExists(recordFile(key))) {
            nfs.withdraw(key);
          }
        }
      }
    }
  }

  private void apply(Part part, VolumeShare share) throws IOException {
    if (!part.isWantedBy(share)) {
      server(part).withdraw(share.key());
      return;
    }
    try {
      requireSafe(part, share.mount());
    } catch (IOException e) {
      server(part).withdraw(share.key());
      throw e;
    }
    server(part).publish(share);
  }

  private static void requireSafe(Part part, VolumeShare.Mount mount) throws IOException {
    SharePathValidator.requirePlain(mount.source());
    SharePathValidator.requireProtected(Path.of(SharePathValidator.requirePlain(mount.path())));
    if (part != Part.SNAPSHOTS && !mount.isRestricted()) {
      throw new StorageException.Denied(
          "a client could take over this host with a setuid program or a device file; mount the volume without --suid and --dev");
    }
  }

  /// If the caller is killed, the daemon takes it for a share that does not work, and retries.
  private void saveAsChanging(VolumeShare share) throws IOException {
    var problems = Stream.of(Part.values()).map(it -> new PartProblem(it, "it is being changed"));
    var _ = save(new ShareStatus(share, problems.toList()));
  }

  private ShareStatus save(ShareStatus status) throws IOException {
    var _ = ShareTools.write(recordFile(status.share().key()), Json.writeString(status));
    return status;
  }

  private LockFile lock() throws IOException {
    Files.setPosixFilePermissions(
        Files.createDirectories(directory), PosixFilePermissions.fromString("rwxr-xr-x"));
    return LockFile.acquire(directory.resolve("lock"));
  }

  private ShareServer server(Part part) {
    return Objects.requireNonNull(servers.get(part));
  }

  private Path recordFile(String key) {
    return directory.resolve(key + SUFFIX);
  }
}
