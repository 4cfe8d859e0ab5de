package io.lumeo.service.snapshot;

import io.lumeo.agent.backup.VerifiedTransfer;
import io.lumeo.agent.runs.SnapshotCopyRun;
import io.lumeo.block.StorageException;
import io.lumeo.configuration.Configuration;
import io.lumeo.copies.backup.BackupCatalog;
import io.lumeo.service.ProgressActivity;
import io.lumeo.service.ServiceContext;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.VolumeDamage;
import io.lumeo.storage.naming.VolumeTags;
import java.io.IOException;
import java.util.List;

/// Compares a copy in a pool without checksums with all that were recorded earlier, before it
/// becomes a volume or an image. Nothing could tell its damage from data after that.
public record CopyIntegrityCheck(ServiceContext context) {
  /// Checks a source if it is such a copy. A comparison that is impossible is only a warning,
  /// because the copy may be all that is left.
  ///
  /// @param system its system, as an address names it
  /// @throws StorageException.Damaged if it differs from a checksum
  public void check(String system, Inventory inventory, Volume source) throws IOException {
    if (context.dryRun()
        || VolumeTags.copySourceIn(source.tags()).isEmpty()
        || !source.readOnly()
        || source.isIncompleteCopy()
        || VolumeDamage.returnsWrongData(source)
        || inventory.pool(source.pool()).filter(Pool::lacksChecksums).isEmpty()) {
      return;
    }
    var handle = context.open(system);
    var verified =
        new VerifiedTransfer(
            new BackupCatalog(context.stateDirectory(system), context::warn),
            handle.configuration().map(Configuration::allRepositories).orElse(List.of()),
            context.secrets(),
            context.time());
    try (var workspace = context.workspace(handle.configuration());
        var progress = context.progress(ProgressActivity.TRANSFER)) {
      SnapshotCopyRun.checkReadable(handle.host());
      var run = new SnapshotCopyRun(workspace.changes(), workspace.recorder(), context.author());
      verified.verify(handle.host().system(), inventory, source, run.applier(), progress);
    } catch (StorageException.Damaged | StorageException.Cancelled stop) {
      throw stop;
    } catch (StorageException failure) {
      context.warn(
          "%s was not compared with its earlier checksums: %s"
              .formatted(source.name(), failure.getMessage()));
    }
  }
}
