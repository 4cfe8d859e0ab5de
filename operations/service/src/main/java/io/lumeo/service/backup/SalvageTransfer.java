package io.lumeo.service.backup;

import io.lumeo.block.StorageException;
import io.lumeo.copies.SalvagedSnapshotView;
import io.lumeo.copies.VerifiedSnapshotView;
import io.lumeo.service.OperationResult;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.snapshot.ResolvedSnapshot;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.DamageMark;
import io.lumeo.storage.content.VolumeDamage;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.VolumeNameResolver;
import java.io.IOException;
import java.util.List;
import java.util.function.Supplier;

/// Runs a copy or a backup, and salvages the snapshot if it turns out to be damaged. An intact one
/// is transferred as usual.
///
/// @param result that of the transfer
/// @param damage the ranges that have zeroes or wrong data in the result; empty if it is exact
record SalvageTransfer<T>(T result, List<VolumeRange> damage) {
  interface Transfer<T> {
    /// Transfers a snapshot.
    ///
    /// @param damage the ranges that have been found damaged so far
    T of(ResolvedSnapshot source, Supplier<List<VolumeRange>> damage) throws IOException;
  }

  /// @param salvages false to fail instead, with the advice to salvage
  static <T> SalvageTransfer<T> run(
      ServiceContext context, ResolvedSnapshot source, boolean salvages, Transfer<T> transfer)
      throws IOException {
    try {
      return new SalvageTransfer<>(transfer.of(source, List::of), List.of());
    } catch (StorageException.CommandFailed | StorageException.Unavailable failure) {
      var snapshot = current(source, failure);
      if (!salvages) {
        if (!VolumeDamage.rangesOf(snapshot).isEmpty()) {
          context.warn(
              "%s is damaged; --salvage transfers the rest of it".formatted(source.name()));
        }
        throw failure;
      }
      context.warn("salvaging after this error: " + failure.problem().detail());
      return VerifiedSnapshotView.salvage(
          source.host().system(),
          source.names().inventory(),
          snapshot,
          context.stateDirectory(source.system()),
          (system, wrong) ->
              salvage(source, new SalvagedSnapshotView(system, snapshot), wrong, transfer));
    }
  }

  private static <T> SalvageTransfer<T> salvage(
      ResolvedSnapshot source,
      SalvagedSnapshotView view,
      Supplier<List<VolumeRange>> wrong,
      Transfer<T> transfer)
      throws IOException {
    Supplier<List<VolumeRange>> damage = () -> VolumeRange.union(view.damage(), wrong.get());
    var result =
        transfer.of(
            new ResolvedSnapshot(
                source.host().with(view),
                source.configuration(),
                new VolumeNameResolver(view.inventory()),
                view.snapshot(),
                source.name()),
            damage);
    return new SalvageTransfer<>(result, damage.get());
  }

  /// One row for each damaged range.
  List<OperationResult> damageResults(ResolvedSnapshot source) {
    return damage.stream()
        .map(range ->
            VolumeRestore.resultOf(
                source.system(),
                source.name(),
                DamageMark.describe(List.of(range)) + " could not be salvaged",
                false))
        .toList();
  }

  private static Volume current(ResolvedSnapshot source, StorageException failure)
      throws StorageException {
    try {
      return source
          .host()
          .system()
          .basicInventory()
          .volume(source.snapshot().uuid())
          .orElse(source.snapshot());
    } catch (StorageException unreachable) {
      failure.addSuppressed(unreachable);
      throw failure;
    }
  }
}
