package io.lumeo.service.mount;

import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.runs.SnapshotCopyRun;
import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.filesystem.Cryptsetup;
import io.lumeo.filesystem.LuksKeyFile;
import io.lumeo.filesystem.LuksKeyRegistry;
import io.lumeo.host.Attachment;
import io.lumeo.host.DeviceAttacher;
import io.lumeo.host.LocalAttachmentController;
import io.lumeo.host.PersistentMounts;
import io.lumeo.host.RemoteVolume;
import io.lumeo.service.StorageSystemHandle;
import io.lumeo.service.VolumeLookup;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.service.volume.VolumeService;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.IncompleteCopyValidator;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Changes the key of an encrypted volume: it adds the new key, records it wherever this host needs
/// it, and then removes the old one. An interrupted change can be repeated.
public record KeyChangeService(LocalServiceContext context) {
  private static final DeviceAttacher DEVICES = DeviceAttacher.SYSTEM;

  private interface KeyChange {
    void run() throws IOException;
  }

  /// Changes a key. The data is not encrypted again, and existing snapshots keep the old key.
  ///
  /// @param oldKey null for a volume that has no key yet
  /// @throws IOException if the volume is not encrypted or is in use elsewhere, or a key is wrong,
  ///   or if a key file is unusable, or the audit log cannot be written
  public void change(StorageAddress address, @Nullable Path oldKey, Path newKey)
      throws IOException {
    var handle = context.open(address.system());
    var names = handle.resolverFactory().apply(handle.host().system().inventory());
    var volume = IncompleteCopyValidator.check(names.volume(address.path()));
    var content = volume.fileSystem();
    boolean isOnHost = content != null && content.isEncrypted();
    if (!isOnHost && !VolumeTags.isEncrypted(volume.tags())) {
      throw new StorageException.Refused(
          "'%s' is not encrypted, or is inactive; check the name".formatted(volume.name()));
    }
    if (!context.dryRun()) {
      audited(
          handle,
          volume,
          isOnHost
              ? () -> changeOnHost(handle.host(), address, volume, oldKey, newKey)
              : () ->
                  changeInClient(
                      new AttachmentResolver(context)
                          .resolve(address, Attachment.Purpose.DEVICE, false),
                      oldKey,
                      newKey));
    }
  }

  /// As [#change], for a [RemoteVolume]. Its server sees only writes, so nothing is audited.
  ///
  /// @throws IOException if the volume is in use, or if the server refuses, or a key is wrong
  public void changeRemote(String address, Path credentials, @Nullable Path oldKey, Path newKey)
      throws IOException {
    var target =
        AttachmentResolver.resolveRemote(
            RemoteVolume.parse(address, credentials, false), Attachment.Purpose.DEVICE, false);
    if (!context.dryRun()) {
      changeInClient(target, oldKey, newKey);
    }
  }

  private void audited(StorageSystemHandle handle, Volume volume, KeyChange change)
      throws IOException {
    var title = "change the key of '%s'".formatted(volume.name());
    try (var workspace = context.workspace(handle.configuration())) {
      new SnapshotCopyRun(workspace.changes(), workspace.recorder(), context.author())
          .recorded(
              "volume.change-key",
              handle.host(),
              volume.uuid(),
              title,
              () -> {
                try {
                  change.run();
                  return title;
                } catch (IOException e) {
                  throw StorageException.from(title, e);
                }
              },
              done -> done);
    }
  }

  private void changeOnHost(
      ManagedHost host, StorageAddress address, Volume volume, @Nullable Path oldKey, Path newKey)
      throws IOException {
    if (host.throughHelper()) {
      throw new StorageException.Denied(
          "the root helper does not change keys; run the command as root");
    }
    if (oldKey == null || !oldKey.isAbsolute()) {
      throw new StorageException.InvalidArgument(
          "specify the old key with --key-file, as an absolute path on the volume's host");
    }
    var _ =
        host.system().plan(new Change.Unlock(volume.uuid(), newKey.toString())); // checks the path
    var cryptsetup =
        new Cryptsetup(
            host.commands(), Objects.requireNonNull(volume.path()).toString(), volume.name());
    cryptsetup.addKey(oldKey.toString(), newKey.toString(), List.of());

    var volumes = new VolumeService(context);
    volumes.unlock(VolumeLookup.volume(address), newKey.toString()); // records it
    if (Objects.requireNonNull(volume.fileSystem()).isLocked()) {
      volumes.lock(VolumeLookup.volume(address));
    }
    cryptsetup.removeKey(oldKey.toString(), newKey.toString());
    context.warn(
        "if /etc/crypttab names %s for this volume, change it to %s".formatted(oldKey, newKey));
  }

  private void changeInClient(
      AttachmentResolver.Target target, @Nullable Path oldKeyFile, Path newKeyFile)
      throws IOException {
    if (!TrustedDirectory.callerIsRoot()) {
      throw new StorageException.Denied(
          "changing a key requires root; run the command again with sudo");
    }
    var attachment = target.withKey(newKeyFile).attachment();
    var volume = target.volume();
    try (var _ = DEVICES.lockSequence(attachment.id());
        var oldKey = oldKeyFile == null ? null : LuksKeyFile.open(oldKeyFile);
        var newKey = LuksKeyFile.open(newKeyFile)) {
      boolean isAttached = requireWritableIfAttached(attachment);
      if (!isAttached && volume != null) {
        new AttachmentService(context, null).requireNoClient(target.address().system(), volume);
      }
      DEVICES.withHeader(
          attachment,
          editor -> {
            if (oldKey == null) {
              editor.setFirstKey(newKey);
            } else if (editor.header().uuid() == null) {
              throw new StorageException.InvalidArgument(
                  "'%s' has no key yet; omit --key-file".formatted(editor.name()));
            } else {
              editor.addKey(oldKey, newKey);
            }
            var header = editor.header();
            LuksKeyRegistry.SYSTEM.remember(header, newKey.name());
            PersistentMounts.SYSTEM.setKeyFile(attachment, newKey.name());
            if (isAttached) {
              DEVICES.encryption(attachment).useKey(header, newKey);
            }
            if (oldKey != null) {
              editor.removeKey(oldKey, newKey);
              // The line of a restored volume has the UUID of its predecessor.
              for (var mountPoint : PersistentMounts.SYSTEM.usingKeyFile(oldKey.name())) {
                context.warn(
                    "/etc/fstab still names the old key for %s; if that is this volume, mount it again with --persistent and the new key"
                        .formatted(mountPoint));
              }
            }
            return header;
          });
    }
  }

  /// Returns whether the volume is attached to this host. A copy of a pool has the same UUIDs.
  private static boolean requireWritableIfAttached(Attachment wanted) throws IOException {
    var status = LocalAttachmentController.SYSTEM.find(wanted.id()).orElse(null);
    if (status != null
        && (!status.attachment().decrypts()
            || status.attachment().source().readOnly()
            || !Objects.equals(status.attachment().directory(), wanted.directory()))) {
      throw new StorageException.Busy(status.description(), status.releaseRemedy());
    }
    return status != null;
  }
}
