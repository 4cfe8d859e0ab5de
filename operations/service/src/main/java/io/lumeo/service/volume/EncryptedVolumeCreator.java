package io.lumeo.service.volume;

import io.lumeo.agent.runs.SnapshotCopyRun;
import io.lumeo.agent.runs.SnapshotCopyTarget;
import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.filesystem.LuksHeader;
import io.lumeo.filesystem.LuksHeaderEditor;
import io.lumeo.filesystem.LuksKeyFile;
import io.lumeo.filesystem.LuksKeyRegistry;
import io.lumeo.service.ChangeSetResult;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.change.ChangeRunner;
import io.lumeo.service.change.ChangeSet;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.storage.Pool;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.property.VolumeSettings;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeSet;

/// Creates a volume that its clients encrypt. From its first moment, it starts with a LUKS header,
/// or with a [placeholder][LuksHeader#placeholder] if the key comes later.
record EncryptedVolumeCreator(ServiceContext context, Pool pool, VolumeSpec wanted) {
  ChangeSetResult create() throws IOException {
    validate();
    var handle = context.open(wanted.pool().system());
    var tags = new TreeSet<>(wanted.tags());
    tags.add(VolumeTags.encrypted(LuksHeader.DEFAULT_BYTES));
    var settings = VolumeSettings.of(wanted.properties());
    var change =
        new Change.CreateVolume(
            pool.uuid(), wanted.name(), wanted.sizeBytes(), tags, null, null, settings);
    var planned = ChangeRunner.check(context, handle, ChangeSet.of(change));
    var header = header();
    if (context.dryRun()) {
      return planned;
    }

    try (var workspace = context.workspace(handle.configuration())) {
      var changes =
          new SnapshotCopyRun(workspace.changes(), workspace.recorder(), context.author())
              .applier();
      var system = handle.host().system();
      var staging = new StagingCopies(context, changes);
      var copy =
          staging.begin(
              new SnapshotCopyTarget(handle.host(), system.basicInventory(), pool),
              wanted.name(),
              wanted.sizeBytes());
      try {
        var counts = wanted.properties().replicaCounts();
        if (!counts.isEmpty()) {
          changes.applyOrThrow(system, Change.SetProperties.ofVolume(copy, counts));
        }
        try (var start =
            system.data().open(copy, List.of(new VolumeRange(0, header.remaining())), true)) {
          for (int at = 0; at < header.limit(); at += VolumeRangeChannel.MAX_IO_BYTES) {
            start.write(
                at,
                header.slice(at, Math.min(VolumeRangeChannel.MAX_IO_BYTES, header.limit() - at)));
          }
        }
        changes.applyOrThrow(system, new Change.SealCopy(copy));
        changes.applyOrThrow(system, new Change.CompleteCopy(copy));
        var clone = new Change.CreateClone(copy, wanted.name(), true, tags, settings, null);
        return ChangeRunner.finish(context, handle, ChangeSet.of(clone).withSummary(summary()));
      } finally {
        staging.delete(system, copy, StagingCopies.nameFor(wanted.name()));
        context.refresh(handle.host().name());
      }
    }
  }

  private void validate() throws StorageException {
    VolumeTags.checkNoSettings(wanted.tags());
    if (wanted.keyFile() != null && !(context instanceof LocalServiceContext)) {
      throw new StorageException.InvalidArgument(
          "the server must not see the key of '%s'; set 'encrypted' instead of 'keyFile', and give the key at the first mount"
              .formatted(wanted.name()));
    }
    if (wanted.externalOrigin() != null) {
      throw new StorageException.InvalidArgument(
          "an encrypted volume cannot have an external origin; copy the image into the attached volume");
    }
    if (wanted.sizeBytes() <= LuksHeader.DEFAULT_BYTES) {
      throw new StorageException.InvalidArgument(
          "an encrypted volume must be larger than its %s header"
              .formatted(HumanFormat.bytes(LuksHeader.DEFAULT_BYTES)));
    }
  }

  private ByteBuffer header() throws IOException {
    if (wanted.keyFile() == null) {
      return LuksHeader.placeholder();
    }
    try (var key = LuksKeyFile.open(Path.of(wanted.keyFile()))) {
      var header = LuksHeaderEditor.newHeader(wanted.name(), key);
      if (TrustedDirectory.callerIsRoot() && !context.dryRun()) {
        LuksKeyRegistry.SYSTEM.remember(LuksHeader.parse(header).orElseThrow(), key.name());
      }
      return header;
    }
  }

  private String summary() {
    return "encrypted volume '%s' of %s created; %s"
        .formatted(
            wanted.name(),
            HumanFormat.bytes(wanted.sizeBytes()),
            wanted.keyFile() == null
                ? "its first mount sets its key"
                : "keep a copy of its key, which no backup contains");
  }
}
